import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import type { PodObject } from '../core/types.ts';
import { PodWorkers } from '../pods/pod-workers.ts';
import { endPods } from './graceful-shutdown.ts';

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
  const workers = Object.assign(new PodWorkers(), { admitted: () => alive, evict });
  const options = { clock: realClock, log: silentLogger, workers };
  await endPods(options, { totalMs: 15_000, criticalMs: 5000 });
  assert.deepEqual(ended, ['web 10', 'quick 1', 'critical 5']);
});
