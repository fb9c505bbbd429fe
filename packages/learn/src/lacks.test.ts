import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net';
import { suite, test, type TestContext } from 'node:test';
import { createServer as createTlsServer } from 'node:tls';
import { createAuthority } from '@kubelab/pki';
import { hostAnswers, registryAnswers } from './lacks.ts';
import type { Machine } from './machine.ts';

/** A fake node. It ignores the user's proxies, and has timeouts that are long enough for a busy machine. */
const here: Pick<Machine, 'run'> = {
  run: ([program = '', ...args], input) =>
    new Promise((resolve) => {
      const child = execFile(
        program,
        [...args, '--max-time', '60'],
        { env: { PATH: process.env.PATH } },
        (_, stdout, stderr) => resolve({ code: child.exitCode ?? 1, stdout, stderr }),
      );
      child.stdin?.on('error', () => undefined).end(input);
    }),
};

async function listening(t: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

suite('hosts and registries', {
  skip: spawnSync('curl', ['--version']).status !== 0 && 'no curl on PATH',
}, () => {
  test('a host with an untrusted certificate counts as reachable, and one that closes the connection does not', async (t) => {
    const open = await listening(t, createTlsServer(await createAuthority('nobody', Date.now())));
    const shut = await listening(
      t,
      createTcpServer((socket) => socket.destroy()),
    );
    assert.deepEqual([await hostAnswers(open, here), await hostAnswers(shut, here)], [true, false]);
    assert.deepEqual(
      [await registryAnswers(open, {}, here), await registryAnswers(shut, {}, here)],
      [true, false],
    );
    assert.ok(await registryAnswers(shut, { insecureRegistries: [shut] }, here));
  });

  test("the registry check authenticates with the engine's proxy, and succeeds if a mirror is reachable", async (t) => {
    const logins: string[] = [];
    const refusing = createServer().on('connect', ({ headers }, socket) => {
      logins.push(atob(headers['proxy-authorization']?.replace('Basic ', '') ?? ''));
      socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    });
    const env = { HTTPS_PROXY: `http://a:b%22c@${await listening(t, refusing)}`, NO_PROXY: '127.0.0.1' };
    assert.equal(await registryAnswers('docker.io', { env }, here), false);
    assert.deepEqual(logins, ['a:b"c']);
    const mirror = await listening(
      t,
      createServer((_, response) => response.writeHead(401).end()),
    );
    const settings = { env, registryMirrors: [`http://${mirror}`] };
    assert.equal(await registryAnswers('docker.io', settings, here), true);
    assert.equal(await registryAnswers('registry.example', settings, here), false);
  });
});
