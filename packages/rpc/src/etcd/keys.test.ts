import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { prefixEnd } from './keys.ts';

describe('the range end for a prefix', () => {
  const cases: readonly (readonly [string, number[], number[]])[] = [
    ['increments the last byte', [97, 98], [97, 99]],
    ['increments the previous byte if the last one is 0xff', [97, 255, 255], [98]],
    ['is open-ended if all bytes are 0xff', [255, 255], [0]],
    ['is open-ended for an empty prefix', [], [0]],
  ];
  for (const [name, prefix, want] of cases)
    test(name, () => assert.deepEqual([...prefixEnd(Uint8Array.from(prefix))], want));

  test('prefixEnd does not modify its argument, even if it is a Buffer', () => {
    const prefix = Buffer.from('ab');
    prefixEnd(prefix);
    assert.equal(prefix.toString(), 'ab');
  });
});
