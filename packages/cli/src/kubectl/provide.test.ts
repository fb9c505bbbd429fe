import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { OpenLab } from '@kubelab/lab';
import { keptKubectl, provideKubectl } from './provide.ts';
import { RELEASE } from './releases.ts';

const program = (version: string) => `#!/bin/sh\necho "Client Version: ${version}"\n`;
const status = () => Promise.resolve(new Map([['node-1', { container: 'node-1' }]]));
const lab = { plan: { driver: 'docker' }, driver: { status } } as unknown as OpenLab;
const onLinux = { skip: process.platform !== 'linux' && "the image's kubectl only runs on Linux" };

/**
 * Sets up an empty cache, a fake download server for kubectl, and a fake `docker` command whose image
 * contains kubectl 1.32.
 */
async function machine(t: TestContext) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-kubectl-'));
  const state = { folder, isOnline: true, requests: 0 };
  const site = createServer(({ url = '' }, response) => {
    state.requests++;
    const bytes = program(RELEASE);
    response.statusCode = state.isOnline ? 200 : 503;
    response.end(url.endsWith('.sha256') ? createHash('sha256').update(bytes).digest('hex') : bytes);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  t.after(() => (site.close(), rm(folder, { recursive: true })));
  await writeFile(join(folder, 'old'), program('v1.32.3'), { mode: 0o755 });
  await writeFile(join(folder, 'docker'), `#!/bin/sh\ncp '${folder}/old' "$4"\n`, { mode: 0o755 });
  Object.assign(process.env, {
    PATH: `${folder}:${process.env.PATH}`,
    XDG_CACHE_HOME: folder,
    KUBELAB_KUBECTL_MIRROR: `http://127.0.0.1:${(site.address() as AddressInfo).port}`,
    NO_PROXY: '127.0.0.1',
    no_proxy: '127.0.0.1',
  });
  t.mock.method(process.stderr, 'write', () => true);
  return state;
}

async function assertVersion(path: string, version: string): Promise<void> {
  assert.ok(path.includes(`/kubectl-${version}-`), path);
  assert.equal(await readFile(path, 'utf8'), program(version));
}

test(
  'the kubectl from the image is used until the user agrees to download the matching release',
  onLinux,
  async (t) => {
    const state = await machine(t);
    await assertVersion(await provideKubectl(lab, false), 'v1.32.3');
    assert.equal(state.requests, 0);
    await assertVersion(await provideKubectl(lab, true), RELEASE);
    await assertVersion(await provideKubectl(lab, false), RELEASE);
    await assertVersion(keptKubectl(), RELEASE);
    assert.equal(state.requests, 2);
  },
);

test("if the download fails, the image's kubectl is used", onLinux, async (t) => {
  (await machine(t)).isOnline = false;
  await assertVersion(await provideKubectl(lab, true), 'v1.32.3');
});
