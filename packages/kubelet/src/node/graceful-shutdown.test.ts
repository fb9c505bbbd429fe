import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getCondition, Node, Pod } from '@kubelab/api';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { PodWorkerRegistry } from '../core/pod-worker-registry.ts';
import type { PodObject } from '../core/types.ts';
import { NODE_NAME, startTestKubelet, testFlags, testPod } from '../testing/test-kubelet.ts';
import { endPods, shutdownPeriods } from './graceful-shutdown.ts';

function pod(name: string, priority: number, terminationGracePeriodSeconds = 30): PodObject {
  const metadata = { name, namespace: 'default', uid: name, resourceVersion: '1', creationTimestamp: '' };
  return { metadata, spec: { priority, terminationGracePeriodSeconds, containers: [{ name: 'c' }] } };
}

test('on graceful node shutdown, critical pods terminate last, and grace periods are capped at the time left', async () => {
  let alive = [pod('critical', 2_000_001_000), pod('web', 0), pod('quick', 0, 1)];
  const ended: string[] = [];
  const evict = ({ metadata: { name } }: PodObject, _why: object, graceSeconds: number) => {
    ended.push(`${name} ${graceSeconds}`);
    alive = alive.filter(({ metadata }) => metadata.name !== name);
  };
  const workers = Object.assign(new PodWorkerRegistry(), { admitted: () => alive, evict });
  const options = { clock: realClock, log: silentLogger, workers };
  await endPods(options, { totalMs: 15_000, criticalMs: 5000 });
  assert.deepEqual(ended, ['web 10', 'quick 1', 'critical 5']);
});

test('a node that shuts down is NotReady while its pods terminate, so that it gets no replacements', async (t) => {
  const { client, kubelet, runtime, stop } = await startTestKubelet();
  t.after(stop);
  await client.create(Pod, testPod('web'));
  await eventually('the pod runs', () => client.find(Pod, 'default/web')?.status?.phase === 'Running');
  const mayStop = Promise.withResolvers<void>();
  const stopContainer = runtime.stopContainer.bind(runtime);
  t.mock.method(runtime, 'stopContainer', (id: string) => mayStop.promise.then(() => stopContainer(id, 0)));
  const shutdown = kubelet.shutDown({ totalMs: 60_000, criticalMs: 0 });
  const ready = () => getCondition(client.find(Node, NODE_NAME)?.status?.conditions, 'Ready');
  await eventually('the node is NotReady', () => ready()?.status === 'False').finally(mayStop.resolve);
  assert.match(ready()?.message ?? '', /node is shutting down/);
  await shutdown;
});

test('with periods by priority, each pod terminates with the highest group that it reaches', async () => {
  let alive = [pod('top', 5000), pod('exact', 1000), pod('middle', 999), pod('low', -5)];
  const ended: string[] = [];
  const evict = (one: PodObject, _why: object, graceSeconds: number) => {
    ended.push(`${one.metadata.name} ${graceSeconds}`);
    alive = alive.filter((each) => each !== one);
  };
  const workers = Object.assign(new PodWorkerRegistry(), { admitted: () => alive, evict });
  const flags = testFlags({ 'shutdown-grace-period-by-pod-priority': ['1000=7', '0=3', '100=5'] });
  await endPods({ clock: realClock, log: silentLogger, workers }, shutdownPeriods(flags, true));
  assert.deepEqual(ended, ['low 3', 'middle 5', 'top 7', 'exact 7']);
});
