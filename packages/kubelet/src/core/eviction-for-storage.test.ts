import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasStorageLimit, storageProblem } from './eviction-for-storage.ts';

const metadata = { name: 'p', uid: 'u', resourceVersion: '1', creationTimestamp: '' };
const limited = (name: string, limit: string) => ({
  name,
  resources: { limits: { 'ephemeral-storage': limit } },
});
const sidecar = { ...limited('sidecar', '100Mi'), restartPolicy: 'Always' };
const written = (mebibytes: number) => ({
  volumeBytes: new Map([['data', mebibytes * 2 ** 20]]),
  containerBytes: new Map(),
});

test("a sidecar's storage limit adds to the pod's total", () => {
  const pod = { metadata, spec: { initContainers: [sidecar], containers: [limited('main', '2Mi')] } };
  assert.equal(storageProblem(pod, written(102)), undefined);
  assert.match(storageProblem(pod, written(103)) ?? '', /total limit of containers 102Mi\. $/);
});

test('the total applies even if a container has no limit', () => {
  const pod = { metadata, spec: { initContainers: [sidecar], containers: [{ name: 'main' }] } };
  assert.ok(hasStorageLimit(pod));
  assert.match(storageProblem(pod, written(101)) ?? '', /100Mi/);
});
