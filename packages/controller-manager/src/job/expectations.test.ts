import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Job, Pod } from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { podSpec, startHarness } from '../testing/harness.ts';
import { jobController } from './controller.ts';

test('JOB-2 does not create again while a create is unobserved', async (t) => {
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

test('JOB-4 does not run a finished pod again while the watch of Jobs lags', async (t) => {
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
