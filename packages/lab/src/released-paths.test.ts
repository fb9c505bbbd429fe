import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostOf } from './released-paths.ts';

test('hostOf takes the number of control plane nodes', () => {
  assert.deepEqual(
    [0, 2, 3].map((count) => hostOf('etcd', 3, count)),
    [undefined, 'node-1', 'node-3'],
  );
});
