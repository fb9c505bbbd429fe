import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isCriEndpoint } from './create-runtime.ts';

test('runtimes are detected by their socket names', () => {
  const cases = [
    'unix:///run/containerd/containerd.sock',
    'unix:///var/run/crio/crio.sock',
    'unix:///run/docker.sock',
  ];
  assert.deepEqual(cases.map(isCriEndpoint), [true, true, false]);
});
