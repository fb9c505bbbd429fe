import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Toleration } from '../generated/kinds.ts';
import { tolerates, untolerated } from './tolerations.ts';

const gpu = { key: 'gpu', value: 'yes', effect: 'NoSchedule' };

const CASES: readonly (readonly [string, Toleration, boolean])[] = [
  ['no operator means Equal', { key: 'gpu', value: 'yes' }, true],
  ['another value is not equal', { key: 'gpu', operator: 'Equal', value: 'no' }, false],
  ['Exists takes any value', { key: 'gpu', operator: 'Exists' }, true],
  ['Exists without a key takes any taint', { operator: 'Exists' }, true],
  ['another key is not covered', { key: 'disk', operator: 'Exists' }, false],
  ['another effect is not covered', { operator: 'Exists', effect: 'NoExecute' }, false],
  ['an unknown operator covers nothing', { key: 'gpu', operator: 'Like', value: 'yes' }, false],
];

for (const [title, toleration, isCovered] of CASES)
  test(`toleration: ${title}`, () => assert.equal(tolerates(toleration, gpu), isCovered));

test('only taints with the effects that are asked for stand in the way', () => {
  assert.equal(untolerated([gpu], undefined, ['NoSchedule']), gpu);
  assert.equal(untolerated([gpu], undefined, ['NoExecute']), undefined);
  assert.equal(untolerated([gpu], [{ operator: 'Exists' }], ['NoSchedule']), undefined);
});
