import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock, settle } from '@kubelab/component-base/testing';
import { ProcessManager, type RunningProcess } from './process-manager.ts';

/** Creates a spawner of fake processes that exit when they receive a signal. */
function fakeSpawner() {
  const live: (RunningProcess & {
    end(how: string): void;
    readonly signals: string[];
    readonly name: string;
  })[] = [];
  let pid = 100;
  const spawn = (name: string): RunningProcess => {
    const { promise, resolve } = Promise.withResolvers<string>();
    const signals: string[] = [];
    const end = (how: string) => {
      live.splice(live.indexOf(process), 1);
      resolve(how);
    };
    const process = {
      name,
      pid: pid++,
      ended: promise,
      signals,
      end,
      signal: (signal: 'SIGTERM' | 'SIGKILL') => {
        signals.push(signal);
        if (signal === 'SIGKILL') end(signal);
      },
      pause: () => void signals.push('pause'),
      resume: () => void signals.push('resume'),
    };
    live.push(process);
    return process;
  };
  return { live, spawn };
}

const spec = { command: 'x', args: [] };

function setUp() {
  const clock = new FakeClock();
  const { live, spawn } = fakeSpawner();
  return { clock, live, manager: new ProcessManager(spawn, clock, silentLogger) };
}

suite('ProcessManager', () => {
  test('a process that exits repeatedly counts as crashing until it has run for ten seconds, or is restarted on request', async () => {
    const { clock, live, manager } = setUp();
    const crash = () => Promise.resolve(live[0]?.end('exit 1')).then(settle);
    const seen: unknown[] = [];
    const look = () => seen.push(manager.list()[0]?.isCrashing);
    manager.start('a', spec);

    await crash().then(look);
    await clock.advance(1000).then(crash);
    for (const ms of [0, 2000, 10_000]) await clock.advance(ms).then(look);
    await crash().then(look);
    await manager.restart('a').then(look);

    assert.deepEqual(seen, [undefined, true, true, undefined, true, undefined]);
    assert.equal(live.length, 1);
  });

  test('KEEP-1 a process that keeps exiting is restarted with a backoff that doubles from 1 s up to 30 s', async () => {
    const { clock, live, manager } = setUp();
    manager.start('a', spec);
    const delays = [];
    for (let i = 0; i < 7; i++) {
      live[0]?.end('exit 1');
      await settle();
      const endedMs = clock.monotonic();
      while (live.length === 0) await clock.advance(500);
      delays.push((clock.monotonic() - endedMs) / 1000);
    }
    assert.deepEqual(delays, [1, 2, 4, 8, 16, 30, 30]);
    assert.equal(manager.list()[0]?.restarts, 7);
  });

  test('KEEP-1 resets the backoff after a process has run for a long time', async () => {
    const { clock, live, manager } = setUp();
    manager.start('a', spec);
    for (let i = 0; i < 3; i++) {
      live[0]?.end('exit 1');
      await clock.advance(5000);
    }
    await clock.advance(40_000);
    live[0]?.end('exit 1');
    await clock.advance(1000);
    assert.equal(live.length, 1);
  });

  test('KEEP-2 a killed process stays down until it is started', async () => {
    const { clock, live, manager } = setUp();
    manager.start('a', spec);
    await manager.kill('a');
    await clock.advance(60_000);
    assert.deepEqual([live.length, manager.list()[0]?.state], [0, 'down']);
    manager.start('a', spec);
    assert.equal(live.length, 1);
  });

  test('stop sends SIGTERM first, and SIGKILL after the timeout', async () => {
    const { clock, live, manager } = setUp();
    manager.start('a', { ...spec, stopTimeoutMs: 3000 });
    const process = live[0];
    const stopped = manager.stop('a');
    await clock.advance(2999);
    assert.deepEqual(process?.signals, ['SIGTERM']);
    await clock.advance(1);
    await stopped;
    assert.deepEqual(process?.signals, ['SIGTERM', 'SIGKILL']);
  });

  test('KEEP-3 start waits for the previous process to exit', async () => {
    const { live, manager } = setUp();
    manager.start('a', spec);
    const stopped = manager.stop('a');
    manager.start('a', spec);
    assert.equal(live.length, 1);
    live[0]?.end('exit 0');
    await stopped;
    await settle();
    assert.deepEqual([live.length, manager.list()[0]?.state], [1, 'running']);
  });

  test('both start and stop resume a paused process', async () => {
    const { live, manager } = setUp();
    manager.start('a', spec);
    const process = live[0];
    manager.pause('a');
    manager.start('a', spec);
    manager.pause('a');
    const stopped = manager.stop('a');
    process?.end('exit 0');
    await stopped;
    assert.deepEqual(process?.signals, ['pause', 'resume', 'pause', 'resume', 'SIGTERM']);
  });

  test("stopAll stops groups of processes in reverse start order, and each group's processes concurrently", async () => {
    const { live, manager } = setUp();
    for (const name of ['etcd-1', 'etcd-2', 'node-1', 'node-2']) manager.start(name, spec);
    const asked = () => live.filter(({ signals }) => signals.length > 0).map(({ name }) => name);
    const stopped = manager.stopAll((name) => name.split('-')[0] ?? '');
    await settle();
    assert.deepEqual(asked(), ['node-1', 'node-2']);
    for (const process of live.filter(({ name }) => name.startsWith('node'))) process.end('exit 0');
    await settle();
    assert.deepEqual(asked(), ['etcd-1', 'etcd-2']);
    for (const process of [...live]) process.end('exit 0');
    await stopped;
  });
});
