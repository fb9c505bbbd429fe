import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { run } from '@kubelab/lab/processes';
import { pack } from 'tar-stream';
import { installOnNodes, NODE_PATH } from './on-nodes.ts';

const NODES = ['node-1', 'node-2'];
const HELM = '/helm-v4.2.4-linux-s390x.tar.gz';
const program = (line: string) => `#!/bin/sh\n${line}\n`;
const onLinux = { skip: process.platform !== 'linux' && "the host's programs only run on a Linux node" };

function archive(files: Readonly<Record<string, string>>): Promise<Buffer> {
  const tar = pack();
  for (const [name, text] of Object.entries(files)) tar.entry({ name }, text);
  tar.finalize();
  return buffer(tar).then((bytes) => gzipSync(bytes));
}

/**
 * Sets up a host that lacks the tools, a mirror that serves these files, and two fake nodes of this
 * architecture. A local folder stands in for the nodes' `/usr/local/bin`.
 */
async function machine(t: TestContext, architecture: string, served: Readonly<Record<string, Buffer>>) {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-tools-'));
  const bin = join(folder, 'bin');
  const requests: string[] = [];
  const site = createServer(({ url = '' }, response) => {
    requests.push(url);
    const bytes = served[url.replace(/\.sha256$/, '')];
    if (bytes === undefined) response.writeHead(404).end();
    else response.end(url.endsWith('.sha256') ? `${hash('sha256', bytes)}\n` : bytes);
  });
  await once(site.listen(0, '127.0.0.1'), 'listening');
  const before = { ...process.env };
  t.after(() => (Object.assign(process.env, before), site.close(), rm(folder, { recursive: true })));
  const basics = join(folder, 'basics');
  for (const name of [bin, basics]) await mkdir(name);
  const link = 'for name in sh mkdir mktemp rm cat chmod mv; do ln -s "$(command -v $name)" "$0"; done';
  await run(['sh', '-c', link, basics]);
  await writeFile(join(basics, 'uname'), program(`echo ${architecture}`), { mode: 0o755 });
  const mirror = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
  Object.assign(process.env, {
    PATH: bin,
    XDG_CACHE_HOME: folder,
    KUBELAB_CRICTL_MIRROR: mirror,
    KUBELAB_HELM_MIRROR: mirror,
    no_proxy: '127.0.0.1',
  });
  t.mock.method(process.stderr, 'write', () => true);
  const driver = {
    status: async () => new Map(NODES.map((name) => [name, { state: 'running' }])),
    shellCommand: async (_lab: unknown, { name }: { name: string }, [, ...words]: string[]) => [
      '/usr/bin/env',
      ...words.map((word) =>
        word
          .replace(NODE_PATH, `PATH=/usr/local/bin:${basics}`)
          .replaceAll('/usr/local/bin', join(folder, name)),
      ),
    ],
  };
  const members = NODES.map((name) => ({ name, kind: 'node' }));
  const lab = { plan: { name: 'lab', driver: 'docker', members }, driver } as unknown as OpenLab;
  return { lab, folder, bin, requests };
}

test("Helm is downloaded for the nodes' architecture only once, and only with the user's consent", async (t) => {
  const files = {
    'linux-s390x/LICENSE': 'text',
    'linux-s390x/helm': program('echo version.BuildInfo released'),
  };
  const { lab, folder, bin, requests } = await machine(t, 's390x', { [HELM]: await archive(files) });
  await writeFile(join(bin, 'helm'), program('echo of another architecture'), { mode: 0o755 });
  const refused = await installOnNodes(lab, ['helm'], { consent: 'no' });
  assert.match(
    refused.join('\n'),
    /^helm is not installed on node-1: add "--yes" to download v[\d.]+ from http.*$/,
  );
  assert.deepEqual(requests, []);
  assert.deepEqual(await installOnNodes(lab, ['helm'], { consent: 'yes' }), []);
  for (const node of NODES) assert.match(await run([join(folder, node, 'helm')]), /released/);
  await rm(join(folder, 'node-2'), { recursive: true });
  assert.deepEqual(await installOnNodes(lab, ['helm'], { consent: 'no' }), []);
  assert.match(await run([join(folder, 'node-2/helm')]), /released/);
  assert.deepEqual(requests, [`${HELM}.sha256`, HELM]);
});

test('a tool installed on the host is copied to a node only if it can run there', onLinux, async (t) => {
  const { lab, folder, bin, requests } = await machine(t, process.arch, {});
  await writeFile(join(bin, 'crictl'), program(`echo crictl version v1.${KUBERNETES_MINOR}.0`), {
    mode: 0o755,
  });
  await writeFile(join(bin, 'helm'), program('exec a-version-manager helm'), { mode: 0o755 });
  const problems = await installOnNodes(lab, ['crictl', 'helm'], { consent: 'yes' });
  assert.match(problems.join('\n'), /^helm is not installed on node-1: cannot download .* returned 404$/);
  for (const node of NODES) assert.deepEqual(await readdir(join(folder, node)), ['crictl']);
  assert.equal(requests.length, 1);
});

test(
  'a launcher that only has the name helm is not copied, and is replaced on a node',
  onLinux,
  async (t) => {
    const target = `linux-${process.arch === 'x64' ? 'amd64' : process.arch}`;
    const release = await archive({ [`${target}/helm`]: program('echo version.BuildInfo released') });
    const served = { [HELM.replace('linux-s390x', target)]: release };
    const { lab, folder, bin } = await machine(t, process.arch, served);
    await mkdir(join(folder, 'node-2'));
    for (const place of [bin, join(folder, 'node-2')])
      await writeFile(join(place, 'helm'), program('echo snap 2.68'), { mode: 0o755 });
    assert.deepEqual(await installOnNodes(lab, ['helm'], { consent: 'yes' }), []);
    for (const node of NODES) assert.match(await run([join(folder, node, 'helm')]), /released/);
  },
);

test('an archive without the program is rejected, and nothing is cached', async (t) => {
  const { lab, folder } = await machine(t, 's390x', { [HELM]: await archive({ helm: program('true') }) });
  const problems = await installOnNodes(lab, ['helm'], { consent: 'yes' });
  assert.match(problems.join('\n'), /does not contain linux-s390x\/helm$/);
  assert.deepEqual(await readdir(join(folder, 'kubelab')), []);
});

test("the host's kubectl is copied only if the API server supports its version", onLinux, async (t) => {
  const { lab, folder, bin } = await machine(t, process.arch, {});
  const install = async (minor: number) => {
    await writeFile(join(bin, 'kubectl'), program(`echo Client Version: v1.${minor}.2`), { mode: 0o755 });
    return installOnNodes(lab, ['kubectl'], { consent: 'no' });
  };
  const own = Number(KUBERNETES_MINOR);
  assert.match((await install(own - 2)).join(), /^kubectl has an unsupported version on node-1: add "--yes"/);
  assert.deepEqual(await install(own - 1), []);
  for (const node of NODES) assert.deepEqual(await readdir(join(folder, node)), ['kubectl']);
});
