import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics, silentLogger } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { FakeClock } from '@kubelab/component-base/testing';
import type { ContainerRecord, ExecResult } from '../core/runtime.ts';
import type { ContainerSpec, PodObject } from '../core/types.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { Prober } from './prober.ts';

/**
 * A fake runtime whose exec probes succeed or fail according to `answers`, which is keyed by command name.
 */
class ProbedRuntime extends HollowRuntime {
  override readonly isHollow = false as never; // so that the prober really runs the probes
  readonly answers: Record<string, boolean> = {};
  readonly asked: string[] = [];
  override async execSync(...args: unknown[]): Promise<never> {
    const [name = ''] = args[1] as string[];
    this.asked.push(name);
    const ok = this.answers[name] ?? false;
    const result: ExecResult = { exitCode: ok ? 0 : 1, output: 'no', timedOut: false };
    return result as never; // cast because the hollow runtime's execSync is declared to never return
  }
}

const record: ContainerRecord = {
  id: 'c1',
  pod: { name: 'p', namespace: 'default', uid: 'u' },
  name: 'web',
  attempt: 0,
  sandboxId: 's',
  hash: '',
  state: 'running',
  image: '',
  imageId: '',
  tty: false,
  createdAtMs: Date.UTC(2026, 0, 1),
};

function setUp(container: Omit<ContainerSpec, 'name'>, wasReady = false) {
  const clock = new FakeClock();
  const runtime = new ProbedRuntime({ clock, podCidr: () => undefined });
  const events: string[] = [];
  let changes = 0;
  const prober = new Prober({
    metrics: new Metrics(),
    runtime,
    clock,
    log: silentLogger,
    hostIp: '192.0.2.1',
    gates: new FeatureGates(),
    workers: {
      onProbeResult: () => {
        changes++;
        sync();
      },
    },
    event: (_pod, _type, reason, message) => void events.push(`${reason}: ${message}`),
  });
  const pod: PodObject = {
    metadata: { name: 'p', namespace: 'default', uid: 'u', resourceVersion: '1', creationTimestamp: '' },
    spec: { containers: [{ name: 'web', ...container }] },
    status: wasReady ? { containerStatuses: [{ ...known, containerID: `${runtime.scheme}://c1` }] } : {},
  };
  const sync = (containers = [record]) => prober.sync(pod, { sandboxes: [], containers });
  sync();
  return { clock, runtime, prober, events, sync, changeCount: () => changes };
}

const known = { name: 'web', image: '', imageID: '', restartCount: 0, started: true, ready: true };

const command = (name: string, more: object = {}) => ({
  exec: { command: [name] },
  periodSeconds: 1,
  ...more,
});

test('without probes a running container has started and is ready', () => {
  const { prober } = setUp({});
  assert.deepEqual(
    [prober.startup('c1'), prober.liveness('c1'), prober.isReady('c1')],
    ['passed', 'passed', true],
  );
});

test('PROBE-1 liveness and readiness probes do not run until the startup probe succeeds', async () => {
  const { clock, runtime, prober } = setUp({
    startupProbe: command('startup'),
    livenessProbe: command('live'),
    readinessProbe: command('ready'),
  });
  Object.assign(runtime.answers, { ready: true });
  await clock.advance(3_500);
  assert.deepEqual([...new Set(runtime.asked)], ['startup']);
  assert.equal(prober.startup('c1'), 'failed'); // three failures in a row
  runtime.answers['startup'] = true;
  assert.equal(prober.isReady('c1'), false);
});

test('the readiness probe runs immediately after the startup probe succeeds', async () => {
  const { clock, runtime, prober, changeCount } = setUp({
    startupProbe: command('startup'),
    readinessProbe: command('ready', { periodSeconds: 60 }),
  });
  Object.assign(runtime.answers, { startup: true, ready: true });
  await clock.advance(1_010);
  assert.equal(prober.isReady('c1'), true);
  assert.equal(changeCount(), 2);
});

test("a probe's result changes only after failureThreshold or successThreshold consecutive results", async () => {
  const { clock, runtime, prober, events } = setUp({
    livenessProbe: command('live', { failureThreshold: 3 }),
    readinessProbe: command('ready', { failureThreshold: 1, successThreshold: 2 }),
  });
  Object.assign(runtime.answers, { live: true, ready: true });
  await clock.advance(500);
  assert.equal(prober.isReady('c1'), false); // after one success
  await clock.advance(1_000);
  assert.equal(prober.isReady('c1'), true); // after the second one
  Object.assign(runtime.answers, { live: false, ready: false });
  await clock.advance(1_000);
  assert.deepEqual([prober.isReady('c1'), prober.liveness('c1')], [false, 'passed']);
  await clock.advance(2_000);
  assert.equal(prober.liveness('c1'), 'failed');
  assert.ok(events.includes('Unhealthy: Liveness probe failed: no'));
});

test('a restarted kubelet keeps the previous probe results', async () => {
  const { clock, runtime, prober } = setUp(
    { startupProbe: command('startup'), readinessProbe: command('ready', { initialDelaySeconds: 30 }) },
    true,
  );
  assert.deepEqual([prober.startup('c1'), prober.isReady('c1')], ['passed', true]);
  await clock.advance(29_000);
  assert.deepEqual(runtime.asked, []);
});

for (const probe of ['livenessProbe', 'startupProbe']) {
  test(`PROBE-3 a default ${probe} allows a server 23 seconds to start`, async () => {
    const { clock, runtime, prober } = setUp({ [probe]: { exec: { command: ['up'] } } });
    await clock.advance(23_000);
    assert.equal(runtime.asked.length, 2);
    runtime.answers['up'] = true;
    await clock.advance(7_000);
    assert.deepEqual([prober.startup('c1'), prober.liveness('c1')], ['passed', 'passed']);
  });
}

test('PROBE-3 the period continues across a restart, and the removed container is not probed', async () => {
  const { clock, runtime, sync } = setUp({ livenessProbe: command('live', { periodSeconds: 10 }) });
  await clock.advance(7_000);
  sync([{ ...record, id: 'c2', createdAtMs: clock.now() }]);
  await clock.advance(2_900);
  assert.equal(runtime.asked.length, 0);
  await clock.advance(200);
  assert.equal(runtime.asked.length, 1);
});

test('the initial delay of a readiness probe also applies after a startup probe', async () => {
  const { clock, runtime, prober } = setUp({
    startupProbe: command('up'),
    readinessProbe: command('up', { initialDelaySeconds: 120 }),
  });
  runtime.answers['up'] = true;
  await clock.advance(119_000);
  assert.deepEqual([prober.startup('c1'), prober.isReady('c1')], ['passed', false]);
  await clock.advance(2_000);
  assert.equal(prober.isReady('c1'), true);
});

test('a container that is not ready is probed twice at its start, and then at each sync', async () => {
  const { clock, runtime, prober, sync } = setUp({ readinessProbe: command('up', { periodSeconds: 300 }) });
  await clock.advance(15_000);
  assert.equal(runtime.asked.length, 2);
  runtime.answers['up'] = true;
  sync();
  await clock.advance(10);
  assert.equal(prober.isReady('c1'), true);
  sync();
  await clock.advance(15_000);
  assert.equal(runtime.asked.length, 3);
});

test('PROBE-4 a probe of an unknown port name records an event and changes no result', async () => {
  const probe = { httpGet: { port: 'healthz' }, periodSeconds: 1 };
  const { clock, prober, events } = setUp({ livenessProbe: probe, readinessProbe: probe });
  await clock.advance(10_000);
  assert.deepEqual([prober.liveness('c1'), prober.isReady('c1')], ['passed', false]);
  assert.match(events.join('\n'), /Unhealthy: Liveness probe errored and resulted in unknown state/);
});

test('a stopped pod is no longer probed', async () => {
  const { clock, runtime, prober } = setUp({ livenessProbe: command('live') });
  prober.stopPod('u');
  await clock.advance(5_000);
  assert.deepEqual(runtime.asked, []);
  assert.equal(clock.pendingTimers, 0);
});
