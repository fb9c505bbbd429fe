import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, type TestContext, test } from 'node:test';
import { type ComponentContext, type FlagSpecs, realClock } from '@kubelab/component-base';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import { MemberHost } from './member-host.ts';

/**
 * Starts two members in this process. Each runs a timer and an echo server that it never closes, and logs
 * when it stops.
 */
async function twoMembers(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-host-'));
  const seen = new Map<string, { port: number; ticks: number; context: ComponentContext<FlagSpecs> }>();
  const host = new MemberHost(realClock, (name, argv) => {
    async function start(context: ComponentContext<FlagSpecs>) {
      const server = createServer((socket) => socket.on('error', () => undefined).pipe(socket));
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const own = { port: (server.address() as AddressInfo).port, ticks: 0, context };
      const tick = () => context.clock.setTimer(1, () => (own.ticks++, tick()));
      tick();
      context.log.info('started');
      context.onStop(() => context.log.info('stopped'));
      seen.set(name, own);
    }
    return Promise.resolve({ member: { name, summary: '', flags: {}, start }, argv });
  });
  const start = async (name: string) => {
    const files = { logFile: join(folder, `${name}.log`), cutFile: join(folder, `${name}.cut`) };
    const running = host.start({ process: 'both', words: [name], ...files });
    t.after(() => running.signal('SIGKILL'));
    await eventually('the member runs', () => seen.has(name));
    const own = seen.get(name) ?? assert.fail();
    const lines = () => readFileSync(files.logFile, 'utf8').trim().split('\n');
    const messages = () => lines().map((line) => (JSON.parse(line) as { msg: string }).msg);
    return { running, own, messages, cutFile: files.cutFile, open: () => open(own.port) };
  };
  t.after(() => rmSync(folder, { recursive: true }));
  return { host, a: await start('a'), b: await start('b') };
}

/** Opens a connection. Its `echo` resolves to true if a reply arrives before the connection closes. */
function open(port: number) {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  const closed = new Promise<false>((resolve) => socket.once('close', () => resolve(false)));
  const echo = () => {
    socket.write('x');
    return Promise.race([closed, new Promise<true>((resolve) => socket.once('data', () => resolve(true)))]);
  };
  return { echo };
}

async function ticksPass(own: { ticks: number }): Promise<void> {
  const wanted = own.ticks + 5;
  await eventually('five ticks', () => own.ticks > wanted);
}

suite('components that share a process', () => {
  test('SHARE-1 a partitioned component in a shared process loses its connections and refuses new ones', async (t) => {
    const { host, a, b } = await twoMembers(t);
    const [toA, toB] = [a.open(), b.open()];
    assert.deepEqual([await toA.echo(), await toB.echo()], [true, true]);
    writeFileSync(a.cutFile, '');
    host.readCutFiles();
    assert.deepEqual([await toA.echo(), await a.open().echo(), await toB.echo()], [false, false, true]);
    await ticksPass(a.own);
    rmSync(a.cutFile);
    host.readCutFiles();
    assert.equal(await a.open().echo(), true);
  });

  test('SHARE-1 pausing one component in a shared process suspends only its timers and responses, until it resumes', async (t) => {
    const { a, b } = await twoMembers(t);
    a.running.pause();
    const { ticks } = a.own;
    const answer = a.open().echo();
    await ticksPass(b.own);
    assert.equal(await b.open().echo(), true);
    assert.deepEqual([a.own.ticks, await Promise.race([answer, Promise.resolve('none')])], [ticks, 'none']);
    a.running.resume();
    assert.equal(await answer, true);
    await ticksPass(a.own);
  });

  test('SHARE-2 a killed component in a shared process stops logging, and leaves no timers or open ports', async (t) => {
    const { a, b } = await twoMembers(t);
    a.running.signal('SIGKILL');
    assert.equal(await a.running.ended, 'SIGKILL');
    const { ticks } = a.own;
    await ticksPass(b.own);
    assert.deepEqual([a.own.ticks, a.messages(), a.own.context.signal.aborted], [ticks, ['started'], true]);
    const successor = createServer().listen(a.own.port, '127.0.0.1');
    await once(successor, 'listening');
    successor.close();
  });

  test('in a shared process, a fatal error or SIGTERM stops only the affected component', async (t) => {
    const { a, b } = await twoMembers(t);
    a.own.context.fatal('lost the lease');
    assert.equal(await a.running.ended, 'exit 1');
    assert.equal(await b.open().echo(), true);
    b.running.signal('SIGTERM');
    assert.equal(await b.running.ended, 'exit 0');
    assert.deepEqual(a.messages(), ['started', 'lost the lease']);
    assert.deepEqual(b.messages(), ['started', 'stopped']);
  });
});

test('components in a shared process wait for etcd and the API server to start, and can be killed while waiting', async () => {
  const begun: string[] = [];
  const store = Promise.withResolvers<void>();
  const host = new MemberHost(new FakeClock(), (name, argv) => {
    const start = () => (begun.push(name), name === 'etcd-lite' ? store.promise : Promise.resolve());
    return Promise.resolve({ member: { name, summary: '', flags: {}, start }, argv });
  });
  const start = (name: string) => host.start({ process: 'all', words: [name], logFile: '', cutFile: '' });
  for (const name of ['etcd-lite', 'apiserver', 'scheduler']) start(name);
  const killed = start('lb');
  killed.signal('SIGKILL');
  await killed.ended;
  await eventually('etcd has started', () => begun.length > 0);
  assert.deepEqual(begun, ['etcd-lite']);
  store.resolve();
  await eventually('the others have started', () => begun.length > 2);
  assert.deepEqual(begun, ['etcd-lite', 'apiserver', 'scheduler']);
});
