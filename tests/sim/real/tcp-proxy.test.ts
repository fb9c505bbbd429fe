import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { platform } from 'node:os';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { type LinkState, TcpProxy, type Way } from './tcp-proxy.ts';
import { holderOf } from './who-connects.ts';

const PASS: LinkState = { type: 'pass' };

describe('the proxy between members', () => {
  let server: Server;
  let proxy: TcpProxy;
  let socket: Socket;
  let received = '';
  const linkStates: Record<Way, LinkState> = { there: PASS, back: PASS };

  beforeEach(async () => {
    Object.assign(linkStates, { there: PASS, back: PASS });
    received = '';
    // An echo server.
    server = createServer((peer) => {
      peer.on('error', () => undefined);
      peer.pipe(peer);
    });
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    assert.ok(address !== null && typeof address !== 'string');
    proxy = await TcpProxy.listen({
      target: `http://127.0.0.1:${address.port}`,
      nameOf: () => Promise.resolve('me'),
      linkStateOf: (_, way) => linkStates[way],
    });
    socket = await open();
  });
  afterEach(() => {
    socket.destroy();
    proxy.close();
    server.close();
  });

  async function open(): Promise<Socket> {
    const { hostname, port } = new URL(proxy.url);
    const opened = connect(Number(port), hostname);
    opened.on('error', () => undefined);
    opened.on('data', (bytes: Buffer) => (received += bytes.toString()));
    await once(opened, 'connect');
    return opened;
  }

  function set(way: Way, linkState: LinkState): void {
    linkStates[way] = linkState;
    proxy.update();
  }

  test('the fault-injection TCP proxy forwards data in both directions when no fault is active', async () => {
    socket.write('hello');
    await eventually('the echo', () => received === 'hello');
  });

  for (const way of ['there', 'back'] as const) {
    test(`buffers data going ${way} while that direction is blackholed, and loses none of it`, async () => {
      socket.write('a');
      await eventually('the echo', () => received === 'a');
      set(way, { type: 'blackhole' });
      socket.write('b');
      await new Promise((resolve) => setTimeout(resolve, 60));
      assert.equal(received, 'a');
      set(way, PASS);
      await eventually('the rest', () => received === 'ab');
    });
  }

  test('data sent after a delay is lifted does not overtake the delayed data', async () => {
    set('there', { type: 'delay', delayMs: 80 });
    const startMs = performance.now();
    socket.write('slow ');
    await new Promise((resolve) => setTimeout(resolve, 20));
    set('there', PASS);
    socket.write('fast');
    await eventually('both', () => received === 'slow fast');
    assert.ok(performance.now() - startMs >= 80);
  });

  test('drops connections and refuses new ones', async () => {
    const closed = once(socket, 'close');
    set('there', { type: 'drop' });
    await closed;
    const second = await open();
    await once(second, 'close');
  });

  const skip = platform() !== 'linux' && 'needs /proc';
  test('holderOf finds the PID of the process that owns a local TCP port', { skip }, async () => {
    assert.equal(await holderOf(socket.localPort ?? 0, [1, process.pid]), process.pid);
    assert.equal(await holderOf(socket.localPort ?? 0, []), undefined);
    assert.equal(await holderOf(1, [process.pid]), undefined);
  });
});
