import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { silentLogger, startMember } from '@kubelab/component-base';
import { lb } from './member.ts';

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Starts a balancer in front of a backend that responds with this name. */
async function startWith(t: TestContext, name: string) {
  const [backend, placeholder] = [createServer((socket) => socket.end(name)), createServer()];
  t.after(() => backend.close());
  const [backendPort, port] = [await listen(backend), await listen(placeholder)];
  await once(placeholder.close(), 'close');
  const argv = [`--listen=127.0.0.1:${port}`, `--backends=127.0.0.1:${backendPort}`];
  return {
    member: await startMember(lb, argv, { log: silentLogger }),
    ask: () => text(connect(port, '127.0.0.1')),
  };
}

test('two balancers in one process have their own backends, and stop independently', async (t) => {
  const [one, two] = [await startWith(t, 'one'), await startWith(t, 'two')];
  assert.deepEqual([await one.ask(), await two.ask()], ['one', 'two']);
  await one.member.stop();
  await assert.rejects(one.ask(), { code: 'ECONNREFUSED' });
  assert.equal(await two.ask(), 'two');
  await two.member.stop();
});
