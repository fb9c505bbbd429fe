import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock, settle } from '@kubelab/component-base/testing';
import type { Member } from '@kubelab/inspect/members';
import type { ClusterState } from '@kubelab/inspect/stopwatch';
import { FaultTimer } from './fault-timer.ts';

function cluster(isReady: boolean): ClusterState {
  const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }];
  const taints = isReady ? [] : [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }];
  return {
    nodes: [{ metadata: { name: 'n' }, spec: { taints }, status: { conditions } }],
    pods: [],
    slices: [],
  };
}

/** Starts a timer for a fault of node `n`. The test changes `world`, and lets time pass. */
function start(state: ClusterState | Error | undefined, agoMs?: number) {
  const clock = new FakeClock();
  const world = { state, member: 'running' as Member['state'] };
  const timer = new FaultTimer(
    {
      clock,
      members: () => Promise.resolve([{ name: 'n', kind: 'node', state: world.member, isCut: false }]),
      observe: () => () =>
        world.state instanceof Error ? Promise.reject(world.state) : Promise.resolve(world.state),
      onChange: () => undefined,
    },
    {
      id: 'a',
      member: 'n',
      what: 'paused',
      ...(agoMs !== undefined && { happenedMs: clock.monotonic() - agoMs }),
    },
  );
  const pass = async (ms: number) => {
    for (let passed = 0; passed < ms; passed += 20) {
      await settle();
      await clock.advance(20);
    }
  };
  const inject = () => {
    world.member = 'paused';
    timer.confirm();
  };
  return { timer, world, pass, inject };
}

test('STOPWATCH-2 a fault is timed from the moment at which the state before it was read', async () => {
  const { timer, world, pass, inject } = start(undefined);
  await pass(1000);
  assert.equal(timer.isReady, false);

  world.state = cluster(true);
  await pass(100);
  assert.deepEqual([timer.isReady, timer.timing], [true, undefined]);

  inject();
  await pass(3900);
  world.state = cluster(false);
  await pass(20_000);
  const tookMs = timer.timing?.stages.find(({ id }) => id === 'not-ready')?.tookMs ?? 0;
  assert.ok(Math.abs(tookMs - 4000) <= 80, String(tookMs));
  assert.partialDeepStrictEqual(timer.timing, { isOver: true, note: undefined });
});

test('a fault that is undone stops its stopwatch, even if it was too short to be seen', async () => {
  for (const lastsMs of [0, 1000]) {
    const { timer, world, pass, inject } = start(cluster(true));
    await pass(100);
    inject();
    if (lastsMs > 0) await pass(lastsMs);
    world.member = 'running';
    await pass(4000);
    assert.partialDeepStrictEqual(timer.timing, {
      isOver: true,
      note: 'n is back, so the stopwatch has stopped.',
    });
  }
});

test('a cluster that cannot be read does not delay the fault, and yields no invented times', async () => {
  const { timer, world, pass, inject } = start(new Error('connection refused'));
  await pass(100);
  assert.equal(timer.isReady, true);

  inject();
  await pass(10_000);
  assert.equal(timer.timing?.note, 'The cluster cannot be read: connection refused');

  world.state = cluster(false);
  await pass(100);
  assert.deepEqual([timer.timing?.isOver, timer.timing?.stages], [true, []]);
});

test('a fault that was not announced is timed from when it happened, if the node is still Ready', async () => {
  const heartbeat = { renewTime: 't', leaseSeconds: 4 };
  const { timer, world, pass } = start({ ...cluster(true), heartbeat }, 2500);
  world.member = 'down';
  await pass(1500);
  world.state = cluster(false);
  await pass(100);

  const tookMs = timer.timing?.stages.find(({ id }) => id === 'not-ready')?.tookMs ?? 0;
  assert.ok(Math.abs(tookMs - 4000) <= 80, String(tookMs));
});
