/** While a quota or admission refuses a controller's writes, its status still tells what is there. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ConfigMap,
  CronJob,
  Deployment,
  errors,
  Job,
  Pod,
  ReplicaSet,
  ResourceQuota,
  StatefulSet,
} from '@kubelab/api';
import { failing, type FakeKubeClient } from '@kubelab/client/testing';
import { must, rfc3339 } from '@kubelab/component-base';
import { cronJobController } from './cron-job/controller.ts';
import { deploymentController } from './deployment/controller.ts';
import { jobController } from './job/controller.ts';
import { resourceQuotaController } from './resource-quota/controller.ts';
import { statefulSetController } from './stateful-set/controller.ts';
import { makeReady, podSpec, startHarness } from './testing/harness.ts';

const KEY = 'default/web';
const metadata = { name: 'web', namespace: 'default' };
const labels = { app: 'web' };
const pods = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } };
const refusal = errors.forbidden(Pod, 'web', 'exceeded quota');
const ALWAYS = Number.POSITIVE_INFINITY;

function allowPods(client: FakeKubeClient, count: number): void {
  let left = count;
  client.intercept(({ verb, resource }) =>
    verb === 'create' && resource === 'pods' && left-- <= 0 ? refusal : undefined,
  );
}

for (const room of [0, 2]) {
  test(`a StatefulSet of 3 with room for ${room} pods counts those`, async (t) => {
    const { client, clock, quiet, stop } = await startHarness((deps) => [statefulSetController(deps)], {
      prepare(fake) {
        allowPods(fake, room);
        fake.seed(StatefulSet, { metadata, spec: { ...pods, replicas: 3, serviceName: 'web' } });
      },
    });
    t.after(stop);
    for (let ordinal = 0; ordinal < room; ordinal++) {
      makeReady(client, must(client.find(Pod, `${KEY}-${ordinal}`)), rfc3339(clock.now()));
      await quiet();
    }
    const status = client.find(StatefulSet, KEY)?.status;
    assert.deepEqual([status?.replicas, status?.readyReplicas, status?.observedGeneration], [room, room, 1]);
  });

  test(`a Job of 3 with room for ${room} pods never has more active ones`, async (t) => {
    const { client, pass, stop } = await startHarness((deps) => [jobController(deps)], {
      prepare(fake) {
        allowPods(fake, room);
        fake.seed(Job, { metadata, spec: { ...pods, parallelism: 3 } });
      },
    });
    t.after(stop);
    await pass(1000);
    const written = client
      .writes()
      .filter(({ resource }) => resource === 'jobs')
      .map(({ body }) => (body as Job).status?.active ?? 0);
    assert.deepEqual([Math.max(...written), written.at(-1)], [room, room]);
  });
}

test('a CronJob whose next Job is refused still tells that the last one has ended, and keeps the time due', async (t) => {
  const { client, clock, pass, stop } = await startHarness((deps) => [cronJobController(deps)], {
    prepare: (fake) =>
      fake.seed(CronJob, { metadata, spec: { schedule: '* * * * *', jobTemplate: { spec: pods } } }),
  });
  t.after(stop);
  await pass(60_000);
  const first = rfc3339(clock.now());
  client.intercept(failing({ verb: 'create', resource: 'jobs' }, refusal, ALWAYS));
  await pass(60_000);
  const completionTime = rfc3339(clock.now());
  client.mutate(Job, `default/${client.objects(Job)[0]?.metadata.name}`, (job) => {
    job.status = { completionTime, conditions: [{ type: 'Complete', status: 'True' }] };
  });
  await pass(1000);
  assert.deepEqual(client.find(CronJob, KEY)?.status, {
    lastScheduleTime: first,
    lastSuccessfulTime: completionTime,
  });
});

test('a Deployment whose ReplicaSet may not be scaled still counts its pods', async (t) => {
  const { client, pass, stop } = await startHarness((deps) => [deploymentController(deps)], {
    prepare: (fake) => fake.seed(Deployment, { metadata, spec: { ...pods, replicas: 1 } }),
  });
  t.after(stop);
  assert.equal(
    client.find(Deployment, KEY)?.metadata.annotations?.['deployment.kubernetes.io/revision'],
    '1',
  );
  // Any other write of the annotation would count as a generation.
  assert.ok(
    client
      .writes()
      .every(({ resource, subresource }) => resource !== 'deployments' || subresource === 'status'),
  );
  client.intercept(failing({ verb: 'update', resource: 'replicasets' }, refusal, ALWAYS));
  client.mutate(Deployment, KEY, ({ spec }) => void (spec.replicas = 2));
  await pass(100);
  client.mutate(ReplicaSet, `default/${client.objects(ReplicaSet)[0]?.metadata.name}`, (set) => {
    set.status = { replicas: 1, readyReplicas: 1 };
  });
  await pass(1000);
  assert.equal(client.find(Deployment, KEY)?.status?.readyReplicas, 1);
});

test('a quota keeps the last count of what cannot be listed, and counts the rest', async (t) => {
  const over = new AbortController();
  const { client, pass, stop } = await startHarness((deps) => [resourceQuotaController(deps, over.signal)], {
    prepare(fake) {
      const spec = { hard: { pods: '5', configmaps: '5' } };
      fake.seed(ResourceQuota, { metadata, spec, status: { used: { pods: '4', configmaps: '3' } } });
      fake.seed(Pod, { metadata, spec: podSpec });
      fake.intercept(failing({ verb: 'list', resource: ConfigMap.resource }, undefined, ALWAYS));
    },
  });
  t.after(() => over.abort());
  t.after(stop);
  await pass(1000);
  assert.deepEqual(client.find(ResourceQuota, KEY)?.status?.used, { pods: '1', configmaps: '3' });
});
