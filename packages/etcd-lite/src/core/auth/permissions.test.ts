import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { seededRandom } from '@kubelab/component-base';
import { bytesOf, PermissionType } from '@kubelab/rpc/etcd';
import { isInRange, type KeyRange, keyRange } from '../mvcc/keys.ts';
import { covers, mergePermissions, mergeRanges } from './permissions.ts';

/** Parses `a` as the key a, `a-c` as the range from a to before c, and `a-` as all keys from a on. */
function range(text: string): KeyRange {
  const [key = '', end] = text.split('-');
  return keyRange(bytesOf(key), end === undefined ? undefined : bytesOf(end === '' ? '\0' : end));
}

describe('merged permissions', () => {
  const cases: readonly (readonly [name: string, granted: string[], asked: string, isCovered: boolean])[] = [
    ['a key covers itself', ['b'], 'b', true],
    ['a key does not cover a longer key', ['b'], 'ba', false],
    ['a key does not cover a range', ['b'], 'b-c', false],
    ['a range covers its first key', ['b-d'], 'b', true],
    ['a range does not cover its end', ['b-d'], 'd', false],
    ['a range covers itself', ['b-d'], 'b-d', true],
    ['a range covers a subrange', ['b-d'], 'ba-c', true],
    ['a range does not cover one that ends later', ['b-d'], 'b-e', false],
    ['a range does not cover one that starts earlier', ['b-d'], 'a-d', false],
    ['adjacent ranges are merged', ['b-c', 'c-d'], 'b-d', true],
    ['overlapping ranges are merged', ['b-cc', 'c-d'], 'b-d', true],
    ['ranges with one key between them are not merged', ['b-c', 'c\0-d'], 'b-d', false],
    ['a key may close the gap', ['b-c', 'c\0-d', 'c'], 'b-d', true],
    ['an open-ended range covers an open-ended range', ['b-'], 'c-', true],
    ['an open-ended range covers a bounded range', ['b-'], 'c-\xff\xff', true],
    ['a bounded range never covers an open-ended range', ['b-\xff\xff'], 'c-', false],
    ['a single key does not cover an open-ended range', ['b'], 'b-', false],
    ['an open-ended range covers nothing before its start', ['b-'], 'a', false],
    ['no permissions cover nothing', [], 'a', false],
    ['an empty range inside the granted range is covered', ['b-d'], 'c-b', true],
    ['an empty range outside the granted range is not covered', ['b-d'], 'e-a', false],
  ];
  for (const [name, granted, asked, isCovered] of cases)
    test(`${name}: ${granted.join(' ')} ${isCovered ? 'cover' : 'do not cover'} ${asked}`, () => {
      assert.equal(covers(mergeRanges(granted.map(range)), range(asked)), isCovered);
    });

  test('a requested range is covered if and only if each of its keys is in a granted range', () => {
    const random = seededRandom(7);
    const letters = ['a', 'b', 'c', 'd', 'e', 'f'];
    const letter = (): string => letters[random.int(letters.length)] ?? 'a';
    const some = (): KeyRange => range(random.int(3) === 0 ? letter() : `${letter()}-${letter()}`);
    // All ranges begin and end at letters, so these keys are enough to detect any difference between two
    // ranges.
    const keys = letters.flatMap((each) => [each, `${each}\0`, `${each}x`]);
    for (let i = 0; i < 2000; i++) {
      const granted = Array.from({ length: random.int(5) }, some);
      const asked = some();
      if (asked.end !== undefined && asked.start >= asked.end) continue;
      const isCovered = keys
        .filter((key) => isInRange(asked, key))
        .every((key) => granted.some((each) => isInRange(each, key)));
      assert.equal(covers(mergeRanges(granted), asked), isCovered, JSON.stringify({ i, granted, asked }));
    }
  });

  test('read and write permissions are separate, and READWRITE grants both', () => {
    const on = (permType: number, key: string) => ({
      permType,
      key: bytesOf(key),
      rangeEnd: new Uint8Array(),
    });
    const { read, write } = mergePermissions([
      { name: 'one', permissions: [on(PermissionType.READ, 'r'), on(PermissionType.WRITE, 'w')] },
      { name: 'two', permissions: [on(PermissionType.READWRITE, 'b')] },
    ]);
    const starts = (ranges: readonly { start: string }[]): string[] => ranges.map(({ start }) => start);
    assert.deepEqual(
      [starts(read), starts(write)],
      [
        ['b', 'r'],
        ['b', 'w'],
      ],
    );
  });
});
