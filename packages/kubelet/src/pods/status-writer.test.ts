import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { Metrics, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { StatusWriter } from './status-writer.ts';

function setUp() {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const [pod] = client.seed(Pod, { metadata: { name: 'p', namespace: 'default' }, spec: { containers: [] } });
  assert.ok(pod !== undefined);
  const writer = new StatusWriter({ client, clock, log: silentLogger, metrics: new Metrics() });
  const status = () => client.find(Pod, 'default/p')?.status;
  return { clock, client, pod, writer, status };
}

test('STATUS-3 writes include the uid, and only the newest of several pending statuses is written', async () => {
  const { client, pod, writer, status } = setUp();
  for (const message of ['1', '2', '3']) writer.set(pod, { phase: 'Running', message });
  await writer.flush(pod.metadata.uid);
  assert.equal(status()?.message, '3');
  const writes = client.writes();
  assert.ok(writes.length <= 2, `${writes.length} writes`);
  for (const { body } of writes) {
    assert.equal((body as { metadata: { uid: string } }).metadata.uid, pod.metadata.uid);
  }
});

test('fields missing from a later status are cleared, and an unchanged status is written once', async () => {
  const { client, pod, writer, status } = setUp();
  writer.set(pod, { phase: 'Pending', reason: 'Why', podIP: '10.0.0.2' });
  await writer.flush(pod.metadata.uid);
  writer.set(pod, { phase: 'Running' });
  await writer.flush(pod.metadata.uid);
  assert.deepEqual([status()?.phase, status()?.reason, status()?.podIP], ['Running', undefined, undefined]);
  client.clearActions();
  writer.set(pod, { phase: 'Running' });
  await writer.flush(pod.metadata.uid);
  assert.deepEqual(client.writes(), []);
});

test('a failed write is retried with the newest status', async () => {
  const { clock, client, pod, writer, status } = setUp();
  let failures = 2;
  client.intercept(({ verb }) => (verb === 'patch' && failures-- > 0 ? new Error('no server') : undefined));
  writer.set(pod, { phase: 'Pending' });
  writer.set(pod, { phase: 'Running' });
  await clock.advance(3_000);
  await writer.flush(pod.metadata.uid);
  assert.equal(status()?.phase, 'Running');
});

test('retries stop when the pod is deleted', async () => {
  const { client, pod, writer } = setUp();
  client.removeNow(Pod, 'default/p');
  writer.set(pod, { phase: 'Running' });
  await writer.flush(pod.metadata.uid);
});

test('if a mirror pod is replaced during a write, the status is written to the new mirror pod', async () => {
  const { clock, client, pod, status } = setUp();
  let mirror = pod;
  const writer = new StatusWriter({ client, clock, log: silentLogger, metrics: new Metrics() }, () => mirror);
  client.removeNow(Pod, 'default/p');
  writer.set(pod, { phase: 'Running' });

  client.seed(Pod, { metadata: { name: 'p', namespace: 'default' }, spec: { containers: [] } });
  mirror = client.find(Pod, 'default/p') ?? assert.fail();
  writer.rewrite(pod.metadata.uid);
  writer.set(pod, { phase: 'Running' });
  await writer.flush(pod.metadata.uid);
  assert.equal(status()?.phase, 'Running');
});

test('STATUS-4 the kubelet restores an overwritten Ready condition exactly once, even if its cache is stale', async () => {
  const { client, pod, writer, status } = setUp();
  const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  writer.set(pod, ready);
  await writer.flush(pod.metadata.uid);
  client.mutate(Pod, 'default/p', (object) => {
    object.status = { ...object.status, conditions: [{ type: 'Ready', status: 'False' }] };
  });
  const overruled = client.find(Pod, 'default/p');
  assert.ok(overruled !== undefined);
  writer.set(overruled, ready);
  await writer.flush(pod.metadata.uid);
  assert.equal(status()?.conditions?.[0]?.status, 'True');
  client.clearActions();
  writer.set(overruled, ready);
  await writer.flush(pod.metadata.uid);
  assert.deepEqual(client.writes(), []);
});

test('STATUS-4 a Ready condition is restored if it was overwritten before the response to its write arrived', async () => {
  const { client, pod, writer, status } = setUp();
  const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  const patch = client.patch.bind(client);
  client.patch = async (...args) => {
    client.patch = patch;
    const response = await patch(...args);
    client.mutate(Pod, 'default/p', (object) => {
      object.status = { ...object.status, conditions: [{ type: 'Ready', status: 'False' }] };
    });
    writer.set(client.find(Pod, 'default/p') ?? assert.fail(), ready);
    return response;
  };

  writer.set(pod, ready);
  await writer.flush(pod.metadata.uid);
  assert.equal(status()?.conditions?.[0]?.status, 'True');
});

const DISRUPTION = { type: 'DisruptionTarget', status: 'True', reason: 'EvictionByEvictionAPI' };
const READY = { type: 'Ready', status: 'True' };

test('STATUS-5 a condition set by another client is preserved, even if the kubelet has not seen it yet', async () => {
  const { client, pod, writer, status } = setUp();
  client.mutate(Pod, 'default/p', (object) => {
    object.status = { conditions: [DISRUPTION] };
  });
  writer.set(pod, { phase: 'Running', conditions: [READY] });
  await writer.flush(pod.metadata.uid);
  assert.deepEqual(status(), { phase: 'Running', conditions: [READY, DISRUPTION] });
});

test('STATUS-5 a condition that another client has changed or removed is not reverted', async () => {
  const { client, pod, writer, status } = setUp();
  const withdrawn = { type: 'DisruptionTarget', status: 'False' };
  client.mutate(Pod, 'default/p', (object) => {
    object.status = { conditions: [withdrawn] };
  });
  const gate = { type: 'example.com/gate', status: 'True' };
  writer.set(pod, { phase: 'Running', conditions: [READY, DISRUPTION, gate] });
  await writer.flush(pod.metadata.uid);
  assert.deepEqual(status()?.conditions, [READY, withdrawn]);
});

test('a kubelet eviction changes the reason of an existing DisruptionTarget condition without an extra request', async () => {
  const { client, writer, status } = setUp();
  client.mutate(Pod, 'default/p', (object) => {
    object.status = { conditions: [DISRUPTION] };
  });
  const pod = client.find(Pod, 'default/p') ?? assert.fail('the pod exists');
  const evicted = { ...DISRUPTION, reason: 'TerminationByKubelet' };
  let requests = 0;
  client.intercept(() => void requests++);
  for (const phase of ['Running', 'Failed']) {
    writer.set(pod, { phase, conditions: [evicted] });
    await writer.flush(pod.metadata.uid);
  }
  assert.deepEqual([status()?.conditions, requests], [[evicted], 2]);
});

test("STATUS-3 a deleted pod's status is not written to a new pod with the same name", async () => {
  const { client, pod, writer, status } = setUp();
  client.removeNow(Pod, 'default/p');
  client.seed(Pod, { metadata: { name: 'p', namespace: 'default' }, spec: { containers: [] } });
  writer.set(pod, { phase: 'Failed' });
  await writer.flush(pod.metadata.uid);
  assert.notEqual(status()?.phase, 'Failed');
});
