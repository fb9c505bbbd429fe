import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import type { ContainerRecord, Runtime } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';
import type { PodDeps } from './deps.ts';
import { stopContainers } from './stop-pod.ts';

const identity = { name: 'p', namespace: 'default', uid: 'u' };

/**
 * Sets up a pod with two sidecars and an app container. `endsAfterMs` is how long each container takes to
 * stop.
 */
function setUp(endsAfterMs: Record<string, number>) {
  const clock = new FakeClock();
  const startMs = clock.monotonic();
  const stops: string[] = [];
  const runtime = {
    isHollow: true,
    async stopContainer(id: string, graceSeconds: number) {
      stops.push(`${id} after ${Math.round((clock.monotonic() - startMs) / 1000)} s with ${graceSeconds} s`);
      await clock.sleep(Math.min(endsAfterMs[id] ?? 0, graceSeconds * 1000));
    },
  } as Partial<Runtime> as Runtime;
  const deps = { clock, runtime, log: silentLogger, event: () => undefined } as Partial<PodDeps> as PodDeps;
  const pod: PodObject = {
    metadata: { ...identity, resourceVersion: '1', creationTimestamp: '' },
    spec: {
      initContainers: [
        { name: 'proxy', restartPolicy: 'Always' },
        { name: 'logs', restartPolicy: 'Always' },
      ],
      containers: [{ name: 'app' }],
    },
  };
  const containers = ['proxy', 'logs', 'app'].map(
    (name): ContainerRecord => ({
      id: name,
      pod: identity,
      name,
      attempt: 0,
      sandboxId: 's',
      hash: '',
      state: 'running',
      image: '',
      imageId: '',
      tty: false,
      createdAtMs: 0,
    }),
  );
  const stop = (graceSeconds: number) =>
    stopContainers(deps, pod, { sandboxes: [], containers }, graceSeconds);
  return { clock, stops, stop };
}

test('sidecars stop after the app in reverse order, within the remaining grace period', async () => {
  const { clock, stops, stop } = setUp({ app: 3_000 });
  const { done } = stop(30);
  await clock.advance(10_000);
  await done;
  assert.deepEqual(stops, [
    'app after 0 s with 30 s',
    'logs after 3 s with 27 s',
    'proxy after 3 s with 27 s',
  ]);
});

test('sidecars still get two seconds to stop if the app uses up the grace period', async () => {
  const { clock, stops, stop } = setUp({ app: 99_000 });
  const { done } = stop(10);
  await clock.advance(20_000);
  await done;
  assert.deepEqual(stops.slice(0, 1), ['app after 0 s with 10 s']);
  assert.deepEqual(stops.slice(1).toSorted(), ['logs after 10 s with 2 s', 'proxy after 10 s with 2 s']);
});

test('a second deletion with a shorter grace period shortens the wait', async () => {
  const { clock, stops, stop } = setUp({ app: 99_000 });
  const stopping = stop(1_000);
  await clock.advance(5_000);
  stopping.hurry(1);
  await clock.advance(5_000);
  assert.ok(stops.includes('app after 5 s with 1 s'));
  assert.ok(
    stops.some((line) => line.startsWith('proxy after 6 s')),
    stops.join(),
  );
});
