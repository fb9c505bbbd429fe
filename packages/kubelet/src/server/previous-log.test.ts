import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import type { ContainerRecord } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { runForLog } from './logs.ts';

const identity = { name: 'web', namespace: 'default', uid: 'u1' };

function run(attempt: number, state: 'running' | 'exited'): ContainerRecord {
  return {
    id: `run-${attempt}`,
    pod: identity,
    name: 'app',
    attempt,
    sandboxId: 's',
    hash: '',
    state,
    image: 'i',
    imageId: 'i',
    tty: false,
    createdAtMs: attempt,
    startedAtMs: attempt,
  };
}

/**
 * Returns the container that `logs --previous` selects. The parameter `told` is the container ID in the
 * status's `lastState`, and `ended` is the container ID in its `state`.
 */
async function previousRun(
  runs: readonly ContainerRecord[],
  told: string | undefined,
  ended?: string,
): Promise<string> {
  const runtime = new HollowRuntime({ clock: new FakeClock(), podCidr: () => undefined });
  runtime.listPods = async () => ({ sandboxes: [], containers: runs });
  const stateOf = (id: string | undefined) =>
    id === undefined ? {} : { terminated: { exitCode: 1, containerID: `hollow://${id}` } };
  const status = {
    name: 'app',
    state: stateOf(ended),
    lastState: stateOf(told),
    ready: false,
    restartCount: 1,
    image: 'i',
    imageID: 'i',
  };
  const pod = {
    metadata: { ...identity, resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'app' }] },
    status: { containerStatuses: [status] },
  } as unknown as PodObject;
  return (await runForLog(runtime, pod, 'app', true)).id;
}

test('the previous log comes from the container instance in lastState', async () => {
  assert.equal(
    await previousRun([run(2, 'exited'), run(1, 'exited')], 'run-2'),
    'run-2',
    'in CrashLoopBackOff',
  );
  assert.equal(await previousRun([run(3, 'running'), run(2, 'exited')], 'run-2'), 'run-2', 'running again');
  assert.equal(await previousRun([run(1, 'exited'), run(0, 'exited')], 'run-0'), 'run-0', 'ended for good');
  assert.equal(await previousRun([run(1, 'running'), run(0, 'exited')], undefined), 'run-0', 'not told yet');
});

test('a container that exited and was never restarted has no previous log', () =>
  assert.rejects(
    previousRun([run(1, 'exited')], undefined, 'run-1'),
    /previous terminated container "app" in pod "web" not found/,
  ));

test('a container that failed to start has a log, and one without an image explains why it has none', async () => {
  const runtime = new HollowRuntime({ clock: new FakeClock(), podCidr: () => undefined });
  const { startedAtMs: _, ...failed } = run(0, 'exited');
  const state = { waiting: { reason: 'ImagePullBackOff' } };
  const pod: PodObject = {
    metadata: { ...identity, resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'app' }] },
    status: {
      containerStatuses: [{ name: 'app', state, ready: false, restartCount: 0, image: 'i', imageID: '' }],
    },
  };
  await assert.rejects(
    runForLog(runtime, pod, 'app', false),
    /waiting to start: trying and failing to pull image$/,
  );
  runtime.listPods = async () => ({ sandboxes: [], containers: [failed] });
  assert.equal((await runForLog(runtime, pod, 'app', false)).id, 'run-0');
});

test('a finished pod without a log does not claim to be starting', async () => {
  const runtime = new HollowRuntime({ clock: new FakeClock(), podCidr: () => undefined });
  const app = { name: 'app', ready: false, restartCount: 0, image: 'i', imageID: '' };
  for (const [containerStatuses, message] of [
    [[], /is not available$/],
    [[{ ...app, state: { terminated: { exitCode: 137 } } }], /is terminated$/],
    [[{ ...app, state: { terminated: { exitCode: 1, containerID: 'hollow://1' } } }], /logs for hollow:..1$/],
  ] as const) {
    const metadata = { ...identity, resourceVersion: '1', creationTimestamp: '' };
    const pod = {
      metadata,
      spec: { containers: [{ name: 'app' }] },
      status: { phase: 'Failed', containerStatuses },
    };
    await assert.rejects(runForLog(runtime, pod, 'app', false), message);
  }
});
