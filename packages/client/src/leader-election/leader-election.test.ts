import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, Lease } from '@kubelab/api';
import { rfc3339Micro, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { FakeKubeClient } from '../testing/index.ts';
import { TransportError } from '../transport/transport.ts';
import type { KubeClient } from '../types.ts';
import { runLeaderElection } from './leader-election.ts';

const KEY = 'kube-system/kube-scheduler';

function setUp() {
  const clock = new FakeClock();
  const server = new FakeKubeClient({ clock });
  const story: string[] = [];
  const leaders = new Set<string>();
  const run = (identity: string, client: KubeClient = server) => {
    const stop = new AbortController();
    const ended = runLeaderElection(
      {
        client,
        namespace: 'kube-system',
        name: 'kube-scheduler',
        identity,
        leaseDurationMs: 4000,
        renewDeadlineMs: 3000,
        retryPeriodMs: 1000,
        clock,
        random: seededRandom(identity.length),
        log: silentLogger,
        onStartedLeading(signal) {
          story.push(`${identity} leads`);
          leaders.add(identity);
          signal.addEventListener('abort', () => leaders.delete(identity));
        },
        onStoppedLeading: () => story.push(`${identity} lost`),
      },
      stop.signal,
    );
    return { stop, ended };
  };
  const lease = () => server.find(Lease, KEY)?.spec;
  return { clock, server, story, leaders, run, lease };
}

/**
 * Wraps the fake API client in a simulated connection. The connection can drop requests, or deliver them and
 * drop the responses.
 */
function behindLine(server: FakeKubeClient, clock: FakeClock) {
  const line = { isCut: false, losesAnswers: false };
  const lost = () => new TransportError('x', 'timed out', { maybeSent: true, timedOut: true });
  const over = async <R>(timeoutMs: number | undefined, request: () => Promise<R>): Promise<R> => {
    const { isCut, losesAnswers } = line;
    const answer = isCut ? undefined : await request();
    if (answer !== undefined && !losesAnswers) return answer;
    await clock.sleep(timeoutMs ?? 10_000);
    throw lost();
  };
  const client: KubeClient = Object.create(server, {
    get: { value: (...a: Parameters<KubeClient['get']>) => over(a[2]?.timeoutMs, () => server.get(...a)) },
    update: {
      value: (...a: Parameters<KubeClient['update']>) => over(a[2]?.timeoutMs, () => server.update(...a)),
    },
    create: {
      value: (...a: Parameters<KubeClient['create']>) => over(a[2]?.timeoutMs, () => server.create(...a)),
    },
  }) as KubeClient;
  return { line, client };
}

test("the first candidate acquires the lease in upstream's format, and the second waits", async () => {
  const { clock, story, run, lease } = setUp();
  const a = run('a');
  await clock.advance(500);
  const b = run('b');
  await clock.advance(20_000);
  assert.deepEqual(story, ['a leads']);
  assert.equal(lease()?.holderIdentity, 'a');
  assert.equal(lease()?.leaseDurationSeconds, 4);
  assert.equal(lease()?.leaseTransitions, 0);
  assert.equal(lease()?.acquireTime, rfc3339Micro(Date.UTC(2026, 0, 1)));
  a.stop.abort();
  b.stop.abort();
  await Promise.all([a.ended, b.ended]);
});

test('a leader releases the lease on shutdown, and the other candidate takes over within a retry period', async () => {
  const { clock, story, leaders, run, lease } = setUp();
  const a = run('a');
  await clock.advance(500);
  const b = run('b');
  await clock.advance(2000);
  a.stop.abort();
  await a.ended;
  await clock.advance(1200);
  assert.deepEqual(story, ['a leads', 'b leads']);
  assert.deepEqual([...leaders], ['b']);
  assert.equal(lease()?.leaseTransitions, 1);
  b.stop.abort();
  await b.ended;
});

test('LE-3 a partitioned leader steps down first, and the other candidate takes over within 4 s plus one retry period', async () => {
  const { clock, server, story, leaders, run } = setUp();
  const { line, client } = behindLine(server, clock);
  const a = run('a', client);
  await clock.advance(500);
  const b = run('b');
  await clock.advance(5000);
  line.isCut = true;
  const cutMs = clock.monotonic();
  while (story.length < 3 && clock.monotonic() < cutMs + 10_000) {
    await clock.advance(50);
    assert.ok(leaders.size <= 1, 'two leaders at once');
  }
  assert.deepEqual(story, ['a leads', 'a lost', 'b leads']);
  assert.ok(clock.monotonic() - cutMs <= 4000 + 1200 + 50, `took ${clock.monotonic() - cutMs} ms`);
  await a.ended;
  b.stop.abort();
  await b.ended;
});

test("LE-1 a lease's expiry is timed from when its last change was observed locally, not from its timestamps", async () => {
  const { clock, server, story, run } = setUp();
  const old = rfc3339Micro(0);
  const spec = {
    holderIdentity: 'z',
    leaseDurationSeconds: 4,
    acquireTime: old,
    renewTime: old,
    leaseTransitions: 3,
  };
  server.seed(Lease, { metadata: { name: 'kube-scheduler', namespace: 'kube-system' }, spec });
  const a = run('a');
  await clock.advance(3900);
  assert.deepEqual(story, [], 'its time is ancient, but we only just saw it');
  server.mutate(Lease, KEY, (lease) => (lease.spec.renewTime = rfc3339Micro(1000)));
  await clock.advance(3000);
  assert.deepEqual(story, [], 'it changed meanwhile');
  await clock.advance(3500);
  assert.deepEqual(story, ['a leads']);
  assert.equal(server.find(Lease, KEY)?.spec.leaseTransitions, 4);
  a.stop.abort();
  await a.ended;
});

test('LE-2 only one of two candidates wins a race for a free lease', async () => {
  for (let seed = 0; seed < 20; seed++) {
    const { clock, leaders, run, server } = setUp();
    const spec = { holderIdentity: '', leaseDurationSeconds: 1 };
    if (seed % 2 === 0)
      server.seed(Lease, { metadata: { name: 'kube-scheduler', namespace: 'kube-system' }, spec });
    const electors = [run('a'), run('b'), run('c')];
    await clock.advance(5000);
    assert.equal(leaders.size, 1);
    for (const { stop } of electors) stop.abort();
    await Promise.all(electors.map(({ ended }) => ended));
  }
});

test('LE-3 a lost renewal response makes the leader read the lease again instead of stepping down', async () => {
  const { clock, server, story, run } = setUp();
  const { line, client } = behindLine(server, clock);
  const a = run('a', client);
  await clock.advance(1500);
  line.losesAnswers = true;
  await clock.advance(1000);
  line.losesAnswers = false;
  await clock.advance(10_000);
  assert.deepEqual(story, ['a leads']);
  a.stop.abort();
  await a.ended;
});

test('a leader that was paused beyond its lease steps down as soon as it resumes', async () => {
  const { clock, server, story, leaders, run } = setUp();
  const { line, client } = behindLine(server, clock);
  const a = run('a', client);
  await clock.advance(1000);
  // Another instance has taken over while this process was paused.
  server.mutate(Lease, KEY, (lease) =>
    Object.assign(lease.spec, { holderIdentity: 'b', leaseTransitions: 1 }),
  );
  line.isCut = false;
  await clock.advance(1000);
  assert.deepEqual(story, ['a leads', 'a lost']);
  assert.equal(leaders.size, 0);
  await a.ended;
});

test('the leader renews its lease with a single update request per retry period', async () => {
  const { clock, server, run } = setUp();
  const a = run('a');
  await clock.advance(1000);
  server.clearActions();
  await clock.advance(10_000);
  assert.equal(server.actions.length, 10);
  assert.ok(server.actions.every(({ verb }) => verb === 'update'));
  a.stop.abort();
  await a.ended;
});

test('a candidate retries while the server is unavailable, and then becomes the leader', async () => {
  const { clock, server, story, run } = setUp();
  let isDown = true;
  server.intercept(() => (isDown ? errors.serviceUnavailable('starting') : undefined));
  const a = run('a');
  await clock.advance(5000);
  assert.deepEqual(story, []);
  isDown = false;
  await clock.advance(1200);
  assert.deepEqual(story, ['a leads']);
  a.stop.abort();
  await a.ended;
});

test('the leader keeps its lease even if a read and a write together exceed the renew deadline', async () => {
  const { clock, server, story, run } = setUp();
  const slow =
    <A extends unknown[], R>(request: (...a: A) => Promise<R>) =>
    async (...a: A): Promise<R> => {
      await clock.sleep(1600);
      return request(...a);
    };
  const client: KubeClient = Object.create(server, {
    get: { value: slow(server.get.bind(server)) },
    create: { value: slow(server.create.bind(server)) },
    update: { value: slow(server.update.bind(server)) },
  }) as KubeClient;
  const a = run('a', client);
  await clock.advance(20_000);
  assert.deepEqual(story, ['a leads']);
  a.stop.abort();
  await clock.advance(5000);
  await a.ended;
});

/** Wraps the API so that each request takes `machine.requestMs`. */
function onSlowMachine(server: FakeKubeClient, clock: FakeClock, machine: { requestMs: number }): KubeClient {
  const slow = (verb: 'get' | 'create' | 'update') => ({
    value: async (...a: unknown[]) => {
      await clock.sleep(machine.requestMs);
      return Reflect.apply(server[verb], server, a);
    },
  });
  return Object.create(server, { get: slow('get'), create: slow('create'), update: slow('update') });
}

test('LE-4 the lease duration grows while the machine is slow, so the leader survives a 6 s stall', async () => {
  const { clock, server, story, run, lease } = setUp();
  const machine = { requestMs: 300 };
  const a = run('a', onSlowMachine(server, clock, machine));
  await clock.advance(5000);
  const b = run('b');
  assert.equal(lease()?.leaseDurationSeconds, 15);
  machine.requestMs = 6000;
  await clock.advance(2000);
  machine.requestMs = 1;
  await clock.advance(15_000);
  assert.deepEqual(story, ['a leads']);
  assert.equal(lease()?.leaseDurationSeconds, 4);
  a.stop.abort();
  b.stop.abort();
  await clock.advance(100);
  await Promise.all([a.ended, b.ended]);
});

test('LE-4 a single slow renewal does not increase the lease duration', async () => {
  const { clock, server, run, lease } = setUp();
  const machine = { requestMs: 1 };
  const a = run('a', onSlowMachine(server, clock, machine));
  await clock.advance(5500);
  machine.requestMs = 1200;
  await clock.advance(1000);
  machine.requestMs = 1;
  for (let second = 0; second < 6; second++) {
    await clock.advance(1000);
    assert.equal(lease()?.leaseDurationSeconds, 4);
  }
  a.stop.abort();
  await clock.advance(100);
  await a.ended;
});

test("LE-3 LE-4 there are never two leaders while the machine's speed changes and connections fail", async () => {
  for (let seed = 0; seed < 20; seed++) {
    const { clock, server, leaders, run } = setUp();
    const random = seededRandom(seed);
    const machine = { requestMs: 1 };
    const { line, client } = behindLine(onSlowMachine(server, clock, machine) as FakeKubeClient, clock);
    const a = run('a', client);
    await clock.advance(100);
    const b = run('b');
    for (let step = 0; step < 300; step++) {
      if (step % 25 === 0) machine.requestMs = random.float() < 0.5 ? 1 : 400;
      if (step % 5 === 0) line.losesAnswers = random.float() < 0.15;
      line.isCut = step > 100 + 5 * seed;
      await clock.advance(200);
      assert.ok(leaders.size <= 1, `two leaders with seed ${seed}`);
    }
    a.stop.abort();
    b.stop.abort();
    await clock.advance(20_000);
    await Promise.all([a.ended, b.ended]);
  }
});
