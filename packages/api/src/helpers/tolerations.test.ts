import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Toleration } from '../generated/kinds.ts';
import { tolerates, untolerated } from './tolerations.ts';

const gpu = { key: 'gpu', value: 'yes', effect: 'NoSchedule' };

const CASES: readonly (readonly [string, Toleration, boolean])[] = [
  ['no operator means Equal', { key: 'gpu', value: 'yes' }, true],
  ['a different value does not match', { key: 'gpu', operator: 'Equal', value: 'no' }, false],
  ['Exists matches any value', { key: 'gpu', operator: 'Exists' }, true],
  ['Exists without a key matches any taint', { operator: 'Exists' }, true],
  ['another key is not covered', { key: 'disk', operator: 'Exists' }, false],
  ['another effect is not covered', { operator: 'Exists', effect: 'NoExecute' }, false],
  ['an unknown operator covers nothing', { key: 'gpu', operator: 'Like', value: 'yes' }, false],
];

for (const [title, toleration, isCovered] of CASES)
  test(`toleration: ${title}`, () => assert.equal(tolerates(toleration, gpu), isCovered));

test('untolerated() considers only taints with one of the given effects', () => {
  assert.equal(untolerated([gpu], undefined, ['NoSchedule']), gpu);
  assert.equal(untolerated([gpu], undefined, ['NoExecute']), undefined);
  assert.equal(untolerated([gpu], [{ operator: 'Exists' }], ['NoSchedule']), undefined);
});
