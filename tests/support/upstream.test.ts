/**
 * Runs `install-upstream.sh` against a mirror on the loopback interface, whose programs only print a version.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { ROOT } from './lab.ts';
import { withoutPrograms } from './upstream.ts';

const RELEASE = `v1.${KUBERNETES_MINOR}.0`;
const PATH = new RegExp(`^/${RELEASE}/bin/linux/\\w+/kube[a-z-]+(\\.sha256)?$`);
const program = (version: string) => `#!/bin/sh\necho Kubernetes ${version}\n`;
const skip = process.platform !== 'linux' && 'the servers are only published for Linux';

/** Returns a folder with etcd and an outdated API server, and a function that installs into it. */
async function setUp(t: TestContext, serve: (path: string) => string | undefined) {
  const temporary = await mkdtempDisposable(join(tmpdir(), 'upstream-'));
  t.after(() => temporary.remove());
  const folder = temporary.path;
  await writeFile(join(folder, 'etcd'), '', { mode: 0o755 });
  await writeFile(join(folder, 'kube-apiserver'), program('v1.34.3'), { mode: 0o755 });

  const server = createServer(({ url = '' }, response) => {
    const body = PATH.test(url) ? serve(url) : undefined;
    response.writeHead(body === undefined ? 404 : 200).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const mirror = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { PATH: process.env.PATH, KUBELAB_KUBECTL_MIRROR: mirror };
  const install = () => promisify(execFile)(join(ROOT, 'scripts/install-upstream.sh'), [folder], { env });
  return { folder, install };
}

const official = (path: string) =>
  path.endsWith('.sha256') ? hash('sha256', program(RELEASE)) : program(RELEASE);

test('programs of another version are rejected, and the script replaces them once', { skip }, async (t) => {
  const { folder, install } = await setUp(t, official);
  assert.throws(() => withoutPrograms(['kube-apiserver'], folder), /is v1\.34\.3, but kubelab implements/);
  await install();
  assert.equal(withoutPrograms(undefined, folder), false);
  assert.equal((await install()).stdout, '');
});

for (const [what, serve, message] of [
  ['a failed download', () => undefined, /the download of .* failed/],
  ['a wrong checksum', (path: string) => (path.endsWith('.sha256') ? official(path) : 'other'), /checksum/],
] as const)
  test(`after ${what}, the comparisons are skipped with a reason`, { skip }, async (t) => {
    const { folder, install } = await setUp(t, serve);
    await assert.rejects(install(), message);
    assert.deepEqual(await readdir(folder), ['etcd']);
    assert.match(String(withoutPrograms(undefined, folder)), /lacks kube-apiserver, .*install-upstream\.sh/);
  });
