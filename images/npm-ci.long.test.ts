import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFile, mkdtempDisposable } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAuthority } from '@kubelab/pki';
import { execute, ROOT } from '../tests/support/lab.ts';

/** Runs the script in an empty project, with only the given npm settings. */
async function install(...settings: string[]) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-npm-'));
  await copyFile(join(ROOT, 'package.json'), join(folder.path, 'package.json'));

  const environment = [`PATH=${process.env.PATH}`, `HOME=${folder.path}`, ...settings];
  const script = ['sh', '-c', 'cd "$HOME" && exec sh "$0"', join(import.meta.dirname, 'npm-ci.sh')];
  return await execute('env', ['-i', ...environment, ...script]);
}

test('a wrong proxy password fails the installation after one request, and is not printed', async (t) => {
  let requests = 0;
  const proxy = createServer().on('connect', (_, socket) => {
    requests++;
    socket.on('error', () => undefined).end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());

  const { code, stderr } = await install(
    `npm_config_https_proxy=http://ada:wr0ng@127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    'npm_config_registry=https://registry.invalid/',
  );

  assert.deepEqual({ code, requests }, { code: 1, requests: 1 });
  assert.match(stderr, /407[^]*check the proxy and its password/);
  assert.doesNotMatch(stderr, /wr0ng/);
});

test('an untrusted certificate fails the installation with advice to add the CA', async (t) => {
  const { cert, key } = await createAuthority('private CA', Date.now());
  const registry = createTlsServer({ cert, key });
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  t.after(() => registry.close());

  const { code, stderr } = await install(
    `npm_config_registry=https://127.0.0.1:${(registry.address() as AddressInfo).port}/`,
    'npm_config_fetch_retries=0',
  );

  assert.equal(code, 1);
  assert.match(stderr, /not trusted; copy your network's CA certificate to images\/certs/);
  assert.doesNotMatch(stderr, /password/);
});
