import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { silentLogger, startMember } from '@kubelab/component-base';
import { freePort } from '@kubelab/lab/folder';
import { createAuthority } from '@kubelab/pki';
import { images } from './member.ts';

async function start(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-images-'));
  const [cert, key] = [join(folder, 'tls.crt'), join(folder, 'tls.key')];
  const pair = await createAuthority('images', Date.now());
  await Promise.all([writeFile(cert, pair.cert), writeFile(key, pair.key)]);
  const registry = `127.0.0.1:${await freePort()}`;
  const ports = [`--listen=127.0.0.1:${await freePort()}`, `--registry-listen=${registry}`];
  const tls = [`--client-ca-file=${cert}`, `--tls-cert-file=${cert}`, `--tls-private-key-file=${key}`];
  const running = await startMember(images, [`--images-dir=${folder}`, ...ports, ...tls], {
    log: silentLogger,
  });
  t.after(() => running.stop().then(() => rm(folder, { recursive: true })));
  const password = (await readFile(join(folder, 'registry-password'), 'utf8')).trim();
  return {
    running,
    headers: { authorization: `Bearer ${password}` },
    blobs: `http://${registry}/v2/web/blobs`,
  };
}

test('two image servers in one process have separate registries, and stop independently', async (t) => {
  const [a, b] = [await start(t), await start(t)];
  const digest = `sha256:${createHash('sha256').update('layer').digest('hex')}`;
  const statusAt = async ({ blobs, headers }: typeof a) =>
    (await fetch(`${blobs}/${digest}`, { method: 'HEAD', headers })).status;
  const pushed = await fetch(`${a.blobs}/uploads/?digest=${digest}`, {
    method: 'POST',
    body: 'layer',
    headers: a.headers,
  });
  assert.deepEqual([pushed.status, await statusAt(a), await statusAt(b)], [201, 200, 404]);
  await a.running.stop();
  await assert.rejects(statusAt(a));
  assert.equal(await statusAt(b), 404);
});

test('main.ts --help lists --images-dir, --member-pods-server and --host-routes', () => {
  const help = execFileSync(process.execPath, [join(import.meta.dirname, 'main.ts'), '--help']).toString();
  for (const flag of ['--images-dir', '--member-pods-server', '--host-routes'])
    assert.ok(help.includes(flag), flag);
});
