import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pod, ResourceClaim, ResourceClaimTemplate } from '@kubelab/api';
import { podSpec, startHarness } from '../../../testing/harness.ts';
import { resourceClaimController } from './controller.ts';
import { baseName } from './pod-claims.ts';

test('RCL-1 RCL-2 a pod gets a claim from its template, and its devices are released when it terminates', async (t) => {
  const { client, quiet, stop } = await startHarness((deps) => [resourceClaimController(deps)], {
    prepare: (fake) => {
      fake.seed(ResourceClaimTemplate, {
        metadata: { name: 'gpu', namespace: 'default' },
        spec: { spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'gpu' } }] } } },
      });
      fake.seed(Pod, {
        metadata: { name: 'p', namespace: 'default' },
        spec: { ...podSpec, resourceClaims: [{ name: 'dev', resourceClaimTemplateName: 'gpu' }] },
      });
    },
  });
  t.after(stop);
  const [claim] = client.objects(ResourceClaim);
  assert.equal(client.objects(ResourceClaim).length, 1);
  assert.equal(claim?.metadata.ownerReferences?.[0]?.name, 'p');
  const pod = client.find(Pod, 'default/p');
  assert.deepEqual(pod?.status?.resourceClaimStatuses, [
    { name: 'dev', resourceClaimName: claim.metadata.name },
  ]);

  const key = `default/${claim.metadata.name}`;
  client.mutate(ResourceClaim, key, (object) => {
    object.status = { allocation: {}, reservedFor: [{ resource: 'pods', name: 'p', uid: pod.metadata.uid }] };
  });
  await quiet();
  assert.ok(client.find(ResourceClaim, key)?.status?.allocation);
  client.mutate(Pod, 'default/p', (object) => {
    object.status = { ...object.status, phase: 'Succeeded' };
  });
  await quiet();
  assert.equal(client.find(ResourceClaim, key)?.status?.allocation, undefined);
});

const devices = { requests: [{ name: 'r', exactly: { deviceClassName: 'gpu' } }] };
const FINALIZER = 'resource.kubernetes.io/delete-protection';
const allocated = { allocation: { devices: { results: [] } } };

test("a pod's deleted ResourceClaim is recreated, and long pod and claim names are truncated in generated names", async (t) => {
  const { client, quiet, stop } = await startHarness((deps) => [resourceClaimController(deps)], {
    prepare: (fake) => {
      fake.seed(ResourceClaimTemplate, {
        metadata: { name: 'gpu', namespace: 'default' },
        spec: { spec: { devices } },
      });
      fake.seed(Pod, {
        metadata: { name: 'p', namespace: 'default' },
        spec: { ...podSpec, resourceClaims: [{ name: 'dev', resourceClaimTemplateName: 'gpu' }] },
      });
    },
  });
  t.after(stop);
  const [first] = client.objects(ResourceClaim);
  await client.delete(ResourceClaim, { namespace: 'default', name: first?.metadata.name ?? '' });
  await quiet();
  const [second, ...others] = client.objects(ResourceClaim);
  assert.deepEqual(others, []);
  assert.notEqual(second?.metadata.uid, first?.metadata.uid);
  assert.deepEqual(client.find(Pod, 'default/p')?.status?.resourceClaimStatuses, [
    { name: 'dev', resourceClaimName: second?.metadata.name },
  ]);
  assert.equal(baseName('web', 'gpu'), 'web-gpu-');
  assert.match(baseName('w'.repeat(100), 'g'.repeat(50)), /^w{37}-g{18}$/);
});

test('RCL-2 a claim is deallocated and loses its finalizer when its pod is gone, unless it was never reserved', async (t) => {
  const claim = (name: string, uid?: string) => ({
    metadata: { name, namespace: 'default', finalizers: [FINALIZER] },
    spec: { devices },
    status: {
      ...allocated,
      ...(uid === undefined ? {} : { reservedFor: [{ resource: 'pods', name: 'gone', uid }] }),
    },
  });
  const { client, stop } = await startHarness((deps) => [resourceClaimController(deps)], {
    prepare: (fake) => fake.seed(ResourceClaim, claim('used', 'u1'), claim('early')),
  });
  t.after(stop);
  const used = client.find(ResourceClaim, 'default/used');
  assert.deepEqual([used?.status, used?.metadata.finalizers ?? []], [{}, []]);
  assert.deepEqual(client.find(ResourceClaim, 'default/early')?.status, allocated);
});

test('an allocated claim is reserved for a pod that bypassed the scheduler', async (t) => {
  const { client, stop } = await startHarness((deps) => [resourceClaimController(deps)], {
    prepare: (fake) => {
      fake.seed(ResourceClaim, {
        metadata: { name: 'c', namespace: 'default' },
        spec: { devices },
        status: allocated,
      });
      fake.seed(Pod, {
        metadata: { name: 'p', namespace: 'default' },
        spec: { ...podSpec, nodeName: 'n', resourceClaims: [{ name: 'dev', resourceClaimName: 'c' }] },
      });
    },
  });
  t.after(stop);
  const reserved = client.find(ResourceClaim, 'default/c')?.status?.reservedFor;
  assert.deepEqual(
    reserved?.map(({ name }) => name),
    ['p'],
  );
});
