/**
 * The cases that `host-images.long.test.ts` runs in its sandbox. Arguments: Docker's prefix, then flags for
 * `up`.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { eventually } from '@kubelab/component-base/testing';
import { execute, must, TestLab } from './lab.ts';
import { configOf, findBusybox, layerOf, sha256 } from './test-image.ts';

const OCI = 'application/vnd.oci.image';
const REGISTRY = 'localhost:5000';
const [NATIVE, COMPATIBLE] = process.arch === 'arm64' ? ['arm64', 'arm'] : ['amd64', '386'];
const WAIT_MS = 180_000;
const FROM_HOST = /Source: the host's container engine\.$/;
const FROM_REGISTRY = /Source: the registry localhost:5000\.$/;

const lab = new TestLab('imgs');
process.chdir(lab.home);
process.env.DOCKER_HOST = `unix://${lab.home}/docker.sock`;
for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];
// The node keeps the machine's own containerd.
const env = { PATH: `${process.argv[2]}/bin:${process.argv[2]}/sbin:${process.env.PATH}` };
const docker = async (...words: string[]) => must('docker', await execute('docker', words, { env }));
const SMALL = ['--driver=netns', '--nodes=1', '--etcd=1', '--apiservers=1', '--timings=kubernetes'];
const up = (...words: string[]) => lab.ok(['up', ...SMALL, ...words], { timeoutMs: 400_000 });
const load = (...words: string[]) => lab.ok(['load', ...words]);

/** Pushes `:latest` for three platforms to the lab's registry, as a CI job would. Returns its digest. */
async function publish(repository: string, version: string, packing = 'gzip'): Promise<string> {
  const put = async (type: string, content: Buffer | string, tag?: string) => {
    const [mediaType, body, digest] = [`${OCI}.${type}`, Buffer.from(content), `sha256:${sha256(content)}`];
    const isBlob = /^(config|layer)/.test(type);
    const path = isBlob ? `blobs/uploads/?digest=${digest}` : `manifests/${tag ?? digest}`;
    const request = { method: isBlob ? 'POST' : 'PUT', headers: { 'content-type': mediaType }, body };
    assert.equal((await fetch(`http://${REGISTRY}/v2/${repository}/${path}`, request)).status, 201);
    return { mediaType, digest, size: body.length };
  };
  const putJson = (type: string, fields: object, tag?: string) =>
    put(type, JSON.stringify({ schemaVersion: 2, mediaType: `${OCI}.${type}`, ...fields }), tag);
  const layer = await layerOf(findBusybox() ?? '', 16);
  const layers = [
    await put(`layer.v1.tar+${packing}`, (packing === 'gzip' ? gzipSync : zstdCompressSync)(layer)),
  ];
  const manifests = [];
  for (const architecture of ['s390x', NATIVE, COMPATIBLE]) {
    const Env = ['PATH=/bin', `VERSION=${architecture === NATIVE ? version : architecture}`];
    const config = await put(
      'config.v1+json',
      JSON.stringify({ ...JSON.parse(configOf(layer)), architecture, config: { Env } }),
    );
    manifests.push({
      ...(await putJson('manifest.v1+json', { config, layers })),
      platform: { os: 'linux', architecture },
    });
  }
  return (await putJson('index.v1+json', { manifests }, 'latest')).digest;
}

async function pulled(repository: string, packing?: string): Promise<string> {
  await publish(repository, repository, packing);
  await docker('pull', `${REGISTRY}/${repository}`);
  return `${REGISTRY}/${repository}`;
}

async function build(image: string, version: string): Promise<void> {
  await writeFile('web/Dockerfile', `FROM ${REGISTRY}/base\nENV VERSION=${version}\n`);
  await docker('build', '--tag', image, 'web');
}

let podCount = 0;
/** Runs a pod, and checks the version of its image and its `Pulled` event. */
async function assertRuns(image: string, policy: string, version: string, event = /already present/) {
  const name = `pod-${++podCount}`;
  await lab.kubectlOk([
    'run',
    name,
    `--image=${image}`,
    `--image-pull-policy=${policy}`,
    '--',
    'sleep',
    '999',
  ]);
  const selector = `--field-selector=involvedObject.name=${name},reason!=Scheduled,reason!=Pulling`;
  const get = ['get', 'events', selector, '-o', 'jsonpath={range .items[*]}{.message}{"\\n"}{end}'];
  const first = async () => /^.*image.*$/m.exec(await lab.kubectlOk(get))?.[0];
  assert.match(await eventually(`${name} has an image`, first, WAIT_MS, 500), event);
  await lab.kubectlOk(['wait', '--for=condition=Ready', `pod/${name}`, '--timeout=100s']);
  assert.equal(await lab.kubectlOk(['exec', name, '--', 'sh', '-c', 'echo $VERSION']), `${version}\n`);
}

before(async () => {
  const flags = [
    '--feature=containerd-snapshotter',
    '--bridge=none',
    '--iptables=false',
    '--ip6tables=false',
  ];
  const places = [`--host=${process.env.DOCKER_HOST}`, `--data-root=${lab.home}/.docker`];
  // The engine exits with the sandbox.
  spawn('dockerd', [...flags, ...places], { env, stdio: 'ignore' }).unref();
  await up(...process.argv.slice(3), '--kubelet-arg=minimum-image-ttl-duration=1s');
  await eventually(
    'the engine responds',
    async () => (await execute('docker', ['info'], { env })).code === 0,
    WAIT_MS,
  );
  await mkdir('web');
  await pulled('base');
});
after(() => lab.ok(['down']));

const onNode = async (...words: string[]) => (await lab.ok(['docker', 'node-1', '--', ...words])).trim();
const idOnNode = (image: string) => onNode('image', 'inspect', '--format={{.Id}}', image);
const webIds: string[] = [];
let runningId = '';

test('loading a tag again replaces its archive, even if a folder has its name', async () => {
  const archives = async () =>
    (await readdir(join(lab.folder, 'images'))).filter((name) => /\.tar/.test(name));
  const files = await archives();
  for (const version of ['1', '2', '3']) {
    await build('web', version);
    await load('web');
    webIds.push(await idOnNode('web'));
  }
  assert.equal((await archives()).length, files.length + 1);
});

test('an image with absent platforms can be loaded, also under another name', async () => {
  await load(await pulled('loaded'));
  await assertRuns(`${REGISTRY}/loaded`, 'Never', 'loaded');
  await docker('save', '--output=saved.tar', await pulled('saved', 'zstd'));
  await load('saved.tar', '--as=renamed:1');
  await assertRuns('renamed:1', 'Never', 'saved');
});

test("a node gets such an image from the host under a local name, and from its registry under the registry's", async () => {
  const served = await pulled('served');
  await docker('tag', served, 'mine:1');
  await assertRuns('mine:1', 'IfNotPresent', 'served', FROM_HOST);
  await assertRuns(served, 'IfNotPresent', 'served', FROM_REGISTRY);
  const pinned = `${REGISTRY}/pinned@${await publish('pinned', 'pinned')}`;
  await docker('pull', pinned);
  await assertRuns(pinned, 'Always', 'pinned', FROM_REGISTRY);
});

test('Always runs what was last pushed, even if the image has since been built locally', async () => {
  const image = await pulled('team');
  await publish('team', 'pushed');
  await assertRuns(image, 'Always', 'pushed', FROM_REGISTRY);
  await build(image, 'built');
  await assertRuns(image, 'Always', 'pushed', FROM_REGISTRY);
});

test('a local app:latest runs without a registry, and the latest build or load wins', async () => {
  await build('app', 'first');
  await assertRuns('app', 'Always', 'first', FROM_HOST);
  runningId = await idOnNode('app');
  await docker('save', '--output=base.tar', `${REGISTRY}/base`);
  await load('base.tar', '--as=app:latest');
  await assertRuns('app', 'Always', 'base', /Source: an archive loaded into the lab\.$/);
  await build('app', 'second');
  await assertRuns('app', 'Always', 'second', FROM_HOST);
});

test("a node pulls its own platform if the host's copy is for another one", async () => {
  await publish('foreign', 'native');
  await docker('pull', '--platform=linux/s390x', `${REGISTRY}/foreign`);
  await assertRuns(`${REGISTRY}/foreign`, 'IfNotPresent', 'native', FROM_REGISTRY);
});

test('the node removes a replaced image, unless a pod still runs it', async () => {
  const left = async () => {
    const listed = await onNode('images', '--all', '--quiet', '--no-trunc');
    return [...webIds, runningId].filter((id) => listed.includes(id));
  };
  await eventually('two images are removed', async () => (await left()).length <= 2, WAIT_MS, 5000);
  assert.deepEqual(await left(), [webIds[2], runningId]);
});

/** Returns the pods that have been told that the host has a different image. */
const warnedPods = () =>
  lab.kubectlOk([
    'get',
    'events',
    '--field-selector=reason=HostImageDiffers',
    '-o',
    'jsonpath={.items[*].involvedObject.name}',
  ]);

test('IfNotPresent keeps the old build, but an event and why say so', async () => {
  // The host's ID for this image is not the node's.
  await assertRuns('web', 'IfNotPresent', '3');
  await build('web', '4');
  await assertRuns('web', 'IfNotPresent', '3');
  assert.equal(
    await eventually('a pod is warned', async () => (await warnedPods()) || undefined, WAIT_MS),
    `pod-${podCount}`,
  );
  assert.match(
    await lab.ok(['why', `pod/pod-${podCount}`]),
    /may not run your latest build.*"kubelab load web"/s,
  );

  await load('web');
  await assertRuns('web', 'IfNotPresent', '4');
});

test("like Docker Desktop, a new container gets the host's latest build", async () => {
  await lab.ok(['down']);
  await up('--like=docker-desktop');
  for (const [version, policy] of ['Never', 'IfNotPresent', 'Never'].entries()) {
    await build('board', `${version}`);
    await assertRuns('board', policy, `${version}`);
  }
  assert.equal(await warnedPods(), '');
});

test("like minikube, the host's image does not replace one that was built on the node", async () => {
  await lab.ok(['down']);
  await up('--like=minikube', '--runtime=docker');
  for (const version of ['first', 'second']) {
    await build('cart', version);
    await assertRuns('cart', 'Always', version, FROM_HOST);
  }

  await writeFile('web/Dockerfile', 'FROM cart\nENV VERSION=node\n');
  await lab.ok(['docker', 'minikube', '--', 'build', '--tag', 'cart', join(lab.home, 'web')]);
  await assertRuns('cart', 'Always', 'node', /Source: the node's existing copy/);
  await assertRuns('cart', 'Never', 'node');
});
