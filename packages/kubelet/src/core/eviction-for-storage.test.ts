import assert from 'node:assert/strict';
import { test } from 'node:test';
import { samplePod } from '../testing/sample-objects.ts';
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

const MiB = 2 ** 20;

test('ephemeral storage is checked against the volume, container and pod limits', () => {
  const limits = { resources: { limits: { 'ephemeral-storage': '20Mi' } } };
  const writer = samplePod({
    containers: [{ name: 'app', ...limits }],
    volumes: [{ name: 'scratch', emptyDir: { sizeLimit: '10Mi' } }],
  });
  const problem = (volume: number, container: number) =>
    storageProblem(writer, {
      volumeBytes: new Map([['scratch', volume * MiB]]),
      containerBytes: new Map([['app', container * MiB]]),
    });
  assert.equal(problem(9, 9), undefined);
  assert.equal(problem(11, 0), 'Usage of EmptyDir volume "scratch" exceeds the limit "10Mi". ');
  assert.equal(
    problem(9, 12),
    'Pod ephemeral local storage usage exceeds the total limit of containers 20Mi. ',
  );
});
