/**
 * Tests what happens while a quota or admission rejects a controller's writes. The status of the reconciled
 * object must stay accurate, and a Warning event must give the reason.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ConfigMap,
  CronJob,
  Deployment,
  errors,
  Job,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ReplicaSet,
  ResourceQuota,
  Service,
  StatefulSet,
  StorageClass,
  VolumeAttachment,
} from '@kubelab/api';
import { failing, type FakeKubeClient } from '@kubelab/client/testing';
import { must, rfc3339 } from '@kubelab/component-base';
import { cronJobController } from './cron-job/controller.ts';
import { deploymentController } from './deployment/controller.ts';
import { endpointSliceController } from './endpoint-slice/controller.ts';
import { jobController } from './job/controller.ts';
import { attachDetachController } from './optional/csi/attach-detach/controller.ts';
import { persistentVolumeBinder } from './persistent-volume/controller.ts';
import { classes } from './persistent-volume/provisioner.ts';
import { resourceQuotaController } from './resource-quota/controller.ts';
import { serviceLoadBalancerController } from './service-load-balancer/controller.ts';
import { statefulSetController } from './stateful-set/controller.ts';
import { type Harness, makeReady, podSpec, startHarness } from './testing/harness.ts';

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
  test(`a StatefulSet's status counts the existing pods when the quota allows only ${room} of its 3 replicas`, async (t) => {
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

  test(`a Job with parallelism 3 and quota for ${room} pods never reports more active pods than the quota allows`, async (t) => {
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

test('a CronJob records that its last Job finished even if creating the next Job is rejected and must be retried', async (t) => {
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

test("a Deployment's status.readyReplicas is still updated while updates to its ReplicaSet are rejected", async (t) => {
  const { client, pass, stop } = await startHarness((deps) => [deploymentController(deps)], {
    prepare: (fake) => fake.seed(Deployment, { metadata, spec: { ...pods, replicas: 1 } }),
  });
  t.after(stop);
  assert.equal(
    client.find(Deployment, KEY)?.metadata.annotations?.['deployment.kubernetes.io/revision'],
    '1',
  );
  // The annotation must only be written through the status subresource, because a normal update would
  // increment the generation.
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

test('if listing one resource fails, a ResourceQuota keeps its previous usage for it and updates the others', async (t) => {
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

const warnings = ({ events }: Harness) => [
  ...new Set(
    events.filter(({ type }) => type === 'Warning').map(({ reason, message }) => `${reason}: ${message}`),
  ),
];

test('a StatefulSet warns about a claim that is being deleted, and about a pod that it cannot delete', async (t) => {
  const harness = await startHarness((deps) => [statefulSetController(deps)], {
    prepare(fake) {
      const leaving = { ...metadata, name: 'd-web-0', deletionTimestamp: '2026-01-01T00:00:00Z' };
      fake.seed(PersistentVolumeClaim, { metadata: leaving, spec: {} });
      const volumeClaimTemplates = [{ metadata: { name: 'd' }, spec: {} }];
      fake.seed(StatefulSet, {
        metadata,
        spec: { ...pods, replicas: 1, serviceName: 'web', volumeClaimTemplates },
      });
    },
  });
  const { client, pass, stop } = harness;
  t.after(stop);
  assert.deepEqual(warnings(harness), [
    'FailedCreate: Create Pod web-0 in StatefulSet web failed error: pvc d-web-0 is being deleted',
  ]);
  client.removeNow(PersistentVolumeClaim, 'default/d-web-0');
  await pass(1000);
  client.intercept(failing({ verb: 'delete', resource: 'pods' }, refusal, ALWAYS));
  client.mutate(StatefulSet, KEY, ({ spec }) => void (spec.replicas = 0));
  await pass(1000);
  assert.match(warnings(harness)[1] ?? '', /^FailedDelete: Delete Pod web-0 .* exceeded quota/);
});

test('a CronJob warns about a Job that it cannot replace', async (t) => {
  const spec = { schedule: '* * * * *', concurrencyPolicy: 'Replace' as const, jobTemplate: { spec: pods } };
  const harness = await startHarness((deps) => [cronJobController(deps)], {
    prepare: (fake) => fake.seed(CronJob, { metadata, spec }),
  });
  t.after(harness.stop);
  await harness.pass(60_000);
  harness.client.intercept(failing({ verb: 'delete', resource: 'jobs' }, refusal, ALWAYS));
  await harness.pass(60_000);
  assert.match(warnings(harness).join(), /^FailedDelete: .*exceeded quota/);
});

test('a Service gets a Warning event when its EndpointSlices are rejected', async (t) => {
  const harness = await startHarness((deps) => [endpointSliceController(deps)], {
    prepare(fake) {
      fake.intercept(failing({ verb: 'create', resource: 'endpointslices' }, refusal, ALWAYS));
      fake.seed(Service, { metadata, spec: { selector: labels, ports: [{ port: 80 }] } });
    },
  });
  t.after(harness.stop);
  assert.match(warnings(harness).join(), /^FailedToUpdateEndpointSlices: .* default\/web: .*exceeded quota/);
});

const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const volumeSpec = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } };

/** Rejects requests with this verb and resource until the returned function is called. */
function reject(client: FakeKubeClient, verb: string, resource: string): () => void {
  let isRejected = true;
  client.intercept((request) =>
    isRejected && request.verb === verb && request.resource === resource ? refusal : undefined,
  );
  return () => void (isRejected = false);
}

test('a provisioned volume that cannot be created or deleted causes a warning, and is retried', async (t) => {
  const harness = await startHarness((deps) => [persistentVolumeBinder(deps)], {
    prepare: (fake) => fake.seed(StorageClass, ...classes),
  });
  const { client, pass, stop } = harness;
  t.after(stop);
  const allowCreation = reject(client, 'create', 'persistentvolumes');
  const allowDeletion = reject(client, 'delete', 'persistentvolumes');
  client.seed(PersistentVolumeClaim, { metadata, spec: { ...claimSpec, storageClassName: 'shared' } });
  await pass(1000);
  assert.match(warnings(harness).join(), /^ProvisioningFailed: .* claim default\/web: .*exceeded quota/);
  allowCreation();
  await pass(60_000);
  assert.equal(client.find(PersistentVolumeClaim, KEY)?.status?.phase, 'Bound');
  client.removeNow(PersistentVolumeClaim, KEY);
  await pass(1000);
  assert.match(warnings(harness)[1] ?? '', /^VolumeFailedDelete: .*exceeded quota/);
  allowDeletion();
  await pass(60_000);
  assert.deepEqual(client.objects(PersistentVolume), []);
});

test('a volume gets a Warning event when its recycler pod is rejected', async (t) => {
  const harness = await startHarness((deps) => [persistentVolumeBinder(deps)], {
    prepare(fake) {
      const spec = { ...volumeSpec, persistentVolumeReclaimPolicy: 'Recycle', hostPath: { path: '/data' } };
      fake.seed(PersistentVolume, { metadata: { name: 'disk' }, spec, status: { phase: 'Available' } });
      fake.seed(PersistentVolumeClaim, { metadata, spec: { ...claimSpec, storageClassName: '' } });
    },
  });
  t.after(harness.stop);
  reject(harness.client, 'create', 'pods');
  harness.client.removeNow(PersistentVolumeClaim, KEY);
  await harness.pass(1000);
  assert.match(warnings(harness).join(), /^VolumeFailedRecycle: .*exceeded quota/);
});

test('a pod gets a Warning event while the API server rejects the creation of its VolumeAttachment', async (t) => {
  const harness = await startHarness((deps) => [attachDetachController(deps)], {
    prepare(fake) {
      const csi = { driver: 'disks.example.org', volumeHandle: 'disk' };
      fake.seed(PersistentVolume, { metadata: { name: 'disk' }, spec: { ...volumeSpec, csi } });
      fake.seed(PersistentVolumeClaim, {
        metadata,
        spec: { volumeName: 'disk' },
        status: { phase: 'Bound' },
      });
    },
  });
  const { client, pass, stop } = harness;
  t.after(stop);
  const allow = reject(client, 'create', 'volumeattachments');
  const volumes = [{ name: 'd', persistentVolumeClaim: { claimName: 'web' } }];
  client.seed(Pod, { metadata, spec: { ...podSpec, nodeName: 'node-1', volumes } });
  await pass(1000);
  assert.match(warnings(harness).join(), /^FailedAttachVolume: .* volume "disk" : .*exceeded quota/);
  allow();
  await pass(60_000);
  assert.equal(client.objects(VolumeAttachment).length, 1);
});

test('a LoadBalancer Service gets a Warning event while its status update is rejected', async (t) => {
  const range = '10.89.1.201-10.89.1.201';
  const harness = await startHarness((deps) => [serviceLoadBalancerController(deps, { range })]);
  const { client, pass, stop } = harness;
  t.after(stop);
  const allow = reject(client, 'patch', 'services');
  client.seed(Service, { metadata, spec: { type: 'LoadBalancer', ports: [{ port: 80 }] } });
  await pass(1000);
  assert.match(warnings(harness).join(), /^SyncLoadBalancerFailed: .* status: .*exceeded quota/);
  allow();
  await pass(60_000);
  assert.equal(client.find(Service, KEY)?.status?.loadBalancer?.ingress?.[0]?.ip, '10.89.1.201');
});
