import assert from 'node:assert/strict';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { afterEach, suite, test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { Balancer, parseAddress } from './balancer.ts';

suite('balancer', () => {
  const closers: (() => unknown)[] = [];
  afterEach(() => Promise.all(closers.splice(0).map((close) => close())));

  /** Starts a server that sends its name and then echoes its input. */
  async function backend(name: string): Promise<{ server: Server; port: number }> {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.write(`${name};`);
      socket.pipe(socket);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(() => server.close());
    return { server, port: (server.address() as AddressInfo).port };
  }
  async function balance(ports: readonly number[], log = silentLogger): Promise<number> {
    const backends = ports.map((port) => ({ host: '127.0.0.1', port }));
    const listen = [{ host: '127.0.0.1', port: 0 }];
    const balancer = new Balancer({ listen, backends, connectTimeoutMs: 500, log });
    await balancer.start();
    closers.push(() => balancer.stop());
    return balancer.ports[0] ?? 0;
  }
  const talk = (port: number, text: string) =>
    new Promise<string>((resolve) => {
      let got = '';
      const socket = connect(port, '127.0.0.1', () => socket.end(text));
      socket
        .on('data', (data) => (got += String(data)))
        .on('close', () => resolve(got))
        .on('error', () => undefined);
    });

  test('connections are distributed round-robin, and data and half-close are forwarded in both directions', async () => {
    const port = await balance([(await backend('a')).port, (await backend('b')).port]);
    assert.deepEqual([await talk(port, 'x'), await talk(port, 'y')].sort(), ['a;x', 'b;y']);
  });

  test('LB-1 a dead backend is skipped, and the connection is closed if all are dead', async () => {
    const [a, b] = [await backend('a'), await backend('b')];
    const port = await balance([a.port, b.port]);
    a.server.close();
    for (let i = 0; i < 4; i++) assert.equal(await talk(port, 'z'), 'b;z');
    b.server.close();
    assert.equal(await talk(port, 'z'), '');
  });

  test('each outage of all backends is logged once, and so is its end', async () => {
    const lines: string[] = [];
    const keep = (message: string) => void lines.push(message);
    const only = await backend('a');
    const port = await balance([only.port], { ...silentLogger, info: keep, warn: keep });

    for (let outage = 0; outage < 2; outage++) {
      only.server.close();
      for (let i = 0; i < 3; i++) assert.equal(await talk(port, 'z'), '');
      await new Promise<void>((resolve) => only.server.listen(only.port, '127.0.0.1', resolve));
      for (let i = 0; i < 3; i++) assert.equal(await talk(port, 'z'), 'a;z');
    }

    const outage = ['no backend is reachable', 'a backend is reachable again'];
    assert.deepEqual(lines, [...outage, ...outage]);
  });

  test('addresses are host:port, with IPv6 hosts in brackets', () => {
    assert.deepEqual(parseAddress('[::1]:6443'), { host: '::1', port: 6443 });
    for (const bad of ['a', 'a:b', 'a:99999', ':1']) assert.equal(parseAddress(bad), undefined, bad);
  });
});
