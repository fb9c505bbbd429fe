import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Job, Pod } from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { podSpec, startHarness } from '../testing/harness.ts';
import { jobController } from './controller.ts';

test('JOB-2 no duplicate pods are created while the pod cache has not seen the earlier creations', async (t) => {
  const labels = { 'batch.kubernetes.io/job-name': 'sum' };
  const { client, pass, stop } = await startHarness((deps) => [jobController(deps)], {
    prepare(fake) {
      fake.seed(Job, {
        metadata: { name: 'sum', namespace: 'default' },
        spec: {
          completions: 2,
          parallelism: 2,
          suspend: true,
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { ...podSpec, restartPolicy: 'Never' } },
        },
      });
    },
  });
  t.after(stop);
  // Only the pod watch fails; the Job watch continues.
  for (const verb of ['watch', 'list'] as const)
    client.intercept(failing({ verb, resource: 'pods' }, undefined, 1000));
  client.dropWatches();
  await pass(5_000);
  client.mutate(Job, 'default/sum', ({ spec }) => {
    spec.suspend = false;
  });
  await pass(5_000);
  client.mutate(Job, 'default/sum', ({ metadata }) => {
    metadata.annotations = { again: 'yes' };
  });
  await pass(5_000);
  const creates = client.writes().filter(({ verb, resource }) => verb === 'create' && resource === 'pods');
  assert.equal(creates.length, 2);
});

test('JOB-4 a finished pod is not replaced while the Job cache is out of date', async (t) => {
  const labels = { 'batch.kubernetes.io/job-name': 'sum' };
  const { client, pass, stop } = await startHarness((deps) => [jobController(deps)], {
    prepare(fake) {
      fake.seed(Job, {
        metadata: { name: 'sum', namespace: 'default' },
        spec: {
          completions: 1,
          parallelism: 1,
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { ...podSpec, restartPolicy: 'Never' } },
        },
      });
    },
  });
  t.after(stop);
  for (const verb of ['watch', 'list'] as const)
    client.intercept(failing({ verb, resource: 'jobs' }, undefined, 1000));
  client.dropWatches();
  await pass(5_000);
  for (const { metadata } of (await client.list(Pod)).items)
    client.mutate(Pod, `default/${metadata.name}`, (pod) => {
      pod.status = { phase: 'Succeeded' };
    });
  await pass(5_000);
  const { items } = await client.list(Pod);
  assert.deepEqual(
    items.map(({ metadata }) => metadata.finalizers ?? []),
    [[]],
  );
});
