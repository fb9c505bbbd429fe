import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { Secret } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import type { ImageSource } from '../core/image-source.ts';
import type { ImageInfo, RegistryCredentials } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';
import { ObjectStore } from '../objects/object-store.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { ImageError, ImageManager } from './image-manager.ts';
import { folderSource, serverSource } from './image-sources.ts';

const pod: PodObject = {
  metadata: { name: 'p', namespace: 'default', uid: 'u1', resourceVersion: '1', creationTimestamp: '' },
  spec: { containers: [] },
};

/** A fake container engine image store that records its calls. */
class ImageStore extends HollowRuntime {
  readonly held = new Map<string, string>();
  readonly done: string[] = [];
  override async imageStatus(image: string): Promise<ImageInfo | undefined> {
    const id = this.held.get(image);
    return id === undefined ? undefined : { id, names: [image], digests: [], sizeBytes: 1, user: '' };
  }
  override async loadImage(tar?: Readable): Promise<void> {
    let text = '';
    for await (const chunk of tar ?? []) text += String(chunk);
    const [image = '', id = ''] = text.split('=');
    this.done.push(`load ${image}`);
    this.held.set(image, id);
  }
  override async pullImage(image: string): Promise<void> {
    this.done.push(`pull ${image}`);
    throw new Error('no registry');
  }
}

function source(name: string, images: Record<string, string>): ImageSource {
  return {
    name,
    lookUp: async (image) => images[image],
    archive: async (image) => Readable.from([`${image}=${images[image]}`]),
  };
}

function setUp(
  sources: ImageSource[] = [],
  hostImages: 'registry' | 'shared' | 'fallback' | 'pulled' = 'registry',
) {
  const clock = new FakeClock();
  const runtime = new ImageStore({ clock, podCidr: () => undefined });
  const events: string[] = [];
  const messages: string[] = [];
  const client = new FakeKubeClient({ clock });
  const manager = new ImageManager({
    runtime,
    sources,
    hostImages,
    objects: new ObjectStore(client, clock),
    clock,
    log: silentLogger,
    flags: { 'serialize-image-pulls': true },
    event: (_pod, type, reason, message) => {
      events.push(`${type} ${reason}`);
      messages.push(message);
    },
  });
  const ensure = (image: string, imagePullPolicy: string) =>
    manager.ensure(pod, { name: 'web', image, imagePullPolicy });
  return { clock, runtime, events, ensure, client, manager, messages };
}

test("IfNotPresent and Never use the runtime's local image, even if a source has another", async () => {
  const { runtime, ensure } = setUp([source('server', { a: 'new' })]);
  runtime.held.set('a', 'old');
  assert.equal((await ensure('a', 'IfNotPresent')).id, 'old');
  assert.equal((await ensure('a', 'Never')).id, 'old');
  assert.deepEqual(runtime.done, []);
});

test("an event says if the host's image differs from the node's, whatever their IDs", async () => {
  const copy = { id: 'index-digest', contents: 'old' };
  const { clock, runtime, ensure, events, messages } = setUp([
    { ...source('the host', {}), lookUp: async () => copy },
  ]);
  Object.assign(runtime, { imageContents: async () => 'old' }).held.set('a', 'config-digest');
  for (const contents of ['old', 'new']) {
    copy.contents = contents;
    await ensure('a', 'IfNotPresent');
    await clock.advance(1);
  }
  assert.deepEqual(events, ['Normal Pulled', 'Normal Pulled', 'Warning HostImageDiffers']);
  assert.match(messages.at(-1) ?? '', /run "kubelab load a"/);
});

for (const policy of ['IfNotPresent', 'Never'])
  test(`with shared images, ${policy} gets the host's latest build`, async () => {
    const images = { a: 'one' };
    const { runtime, ensure } = setUp([source('the host', images)], 'shared');
    for (const build of ['one', 'one', 'two']) {
      images.a = build;
      const [first, second] = await Promise.all([ensure('a', policy), ensure('a', policy)]);
      assert.deepEqual([first.id, second.id], [build, build]);
    }
    assert.deepEqual(runtime.done, ['load a', 'load a']);
  });

for (const isFromRegistry of [false, true])
  test(`as a fallback, the host's ${isFromRegistry ? 'pulled' : 'built'} image never replaces the node's own`, async () => {
    const images = { a: 'one' };
    const host = { ...source('the host', images), isFromRegistry: async () => isFromRegistry };
    const { runtime, ensure } = setUp([host], 'fallback');
    await ensure('a', 'Always');
    images.a = 'two';
    assert.equal((await ensure('a', 'Always')).id, 'two');

    runtime.held.set('a', 'built on the node');
    assert.equal((await ensure('a', 'Always')).id, 'built on the node');
  });

test('pull policy Always fetches an image only if it has changed at the source', async () => {
  const images = { a: 'one' };
  const { runtime, ensure } = setUp([source('server', images)]);
  await ensure('a', 'Always');
  await ensure('a', 'Always');
  assert.deepEqual(runtime.done, ['load a']);
  images.a = 'two';
  assert.equal((await ensure('a', 'Always')).id, 'two');
});

const pulledOnHost = { ...source('the host', { a: 'old' }), isFromRegistry: async () => true };

test('pull policy Always prefers the registry that a copy came from, and never goes back to an older copy', async () => {
  const { runtime, ensure, messages } = setUp([pulledOnHost]);
  assert.equal((await ensure('a', 'Always')).id, 'old');
  assert.match(messages.at(-1) ?? '', /Source: the host, because the pull .* failed: no registry\.$/);
  runtime.pullImage = async () => void runtime.held.set('a', 'new');
  assert.equal((await ensure('a', 'Always')).id, 'new');
  assert.match(messages.at(-1) ?? '', /Source: the registry docker\.io\.$/);
  runtime.pullImage = () => Promise.reject(new Error('down'));
  assert.equal((await ensure('a', 'Always')).id, 'new');
});

test("Always uses the host's copy without a pull for as long as the registry has the same digest", async () => {
  const registry = { digest: 'sha256:1' };
  const host: ImageSource = {
    ...pulledOnHost,
    lookUp: async () => ({ id: 'old', digests: ['a@sha256:1'] }),
    cache: { resolve: async () => registry, download: () => assert.fail() },
  };
  const { runtime, ensure } = setUp([host]);
  Object.assign(runtime, { imageTags: async () => ({}) });

  for (const _ of [1, 2]) assert.equal((await ensure('a', 'Always')).id, 'old');
  assert.deepEqual(runtime.done, ['load a']);

  // The tag moves, and then moves back. The cache cannot download, so the runtime pulls directly.
  registry.digest = 'sha256:2';
  runtime.pullImage = async () => void runtime.held.set('a', 'new');
  assert.equal((await ensure('a', 'Always')).id, 'new');
  registry.digest = 'sha256:1';
  assert.equal((await ensure('a', 'Always')).id, 'old');
});

test('an image from a source does not wait for a download, and the downloads are listed in order', async () => {
  const { clock, runtime, ensure, manager } = setUp([source('server', { local: 'id' })]);
  const link = Promise.withResolvers<void>();
  Object.assign(runtime, {
    async pullImage(image: string, _: unknown, onProgress: (sizes: object) => void) {
      onProgress({ bytes: 1, totalBytes: 9 });
      await link.promise;
      runtime.held.set(image, 'pulled');
    },
  });
  const pulls = ['first', 'second'].map((image) => ensure(image, 'Always'));
  assert.equal((await ensure('local', 'Always')).id, 'id');

  await clock.advance(1000);
  assert.deepEqual(manager.queue.slowPulls(), [
    { image: 'first', state: 'downloading', bytes: 1, totalBytes: 9 },
    { image: 'second', state: 'queued' },
  ]);
  link.resolve();
  await Promise.all(pulls);
  assert.deepEqual(manager.queue.slowPulls(), []);
});

test('an image with a fallback waits only once in five minutes for a registry that times out', async (t) => {
  const { clock, runtime, ensure } = setUp([pulledOnHost]);
  const pull = t.mock.method(runtime, 'pullImage', () => Promise.reject(new Error('dial tcp: i/o timeout')));
  for (const count of [1, 1, 2]) {
    await ensure('a', 'Always');
    assert.equal(pull.mock.callCount(), count);
    await clock.advance(150_000);
  }
});

test("a copy of a registry's image is only a fallback, unless the node shares the host's images", async () => {
  const native = setUp([pulledOnHost]);
  const shared = setUp([pulledOnHost], 'shared');
  const foreign = setUp(
    [{ ...pulledOnHost, lookUp: async () => ({ id: 'old', architecture: 's390x' }) }],
    'shared',
  );
  for (const { ensure } of [native, shared, foreign]) await ensure('a', 'IfNotPresent');
  assert.deepEqual(
    [native, shared, foreign].map(({ runtime }) => runtime.done.join()),
    ['pull a,load a', 'load a', 'pull a,load a'],
  );
  assert.match(foreign.messages.at(-1) ?? '', /built for s390x/);
});

for (const [image, isFromRegistry, policy, starts] of [
  ['team/private', true, 'Always', false],
  ['team/private', true, 'IfNotPresent', false],
  ['example.com/unpushed', false, 'Always', false],
  ['example.com/unpushed', false, 'IfNotPresent', true],
  ['web:1', false, 'Always', true],
  ['localhost/web:1', false, 'Always', true],
] as const)
  test(`if the registry rejects ${image}, the host's copy ${starts ? 'starts' : 'does not start'} with ${policy}`, async () => {
    for (const why of ['401 Unauthorized', 'manifest unknown']) {
      const { runtime, ensure } = setUp([
        { ...source('the host', { [image]: 'id' }), isFromRegistry: async () => isFromRegistry },
      ]);
      runtime.pullImage = () => Promise.reject(new Error(why));
      if (starts) assert.equal((await ensure(image, policy)).id, 'id');
      else await assert.rejects(ensure(image, policy), { reason: 'ErrImagePull', message: why });
    }
  });

test('as with kind, a build on the host has to be loaded', async () => {
  const loaded: Record<string, string> = {};
  const host: ImageSource = {
    ...source('the host', loaded),
    lookUp: async (image, scope) =>
      scope === 'loaded' ? loaded[image] : { id: 'built', contents: 'layers' },
  };
  await assert.rejects(setUp([host], 'pulled').ensure('web:1', 'IfNotPresent'), { reason: 'ErrImagePull' });
  loaded['web:1'] = 'loaded';
  assert.equal((await setUp([host], 'pulled').ensure('web:1', 'IfNotPresent')).id, 'loaded');
});

test('an image is loaded only once, even if the runtime gives it a different id', async () => {
  const { runtime, ensure } = setUp([source('server', { a: 'index-digest' })]);
  const load = runtime.loadImage.bind(runtime);
  runtime.loadImage = async (tar) => {
    await load(tar);
    runtime.held.set('a', 'config-digest');
  };
  for (let start = 0; start < 3; start++) await ensure('a', 'Always');
  assert.deepEqual(runtime.done, ['load a']);
});

test('falls back to the registry if an archive does not contain the image', async () => {
  const image = `web@sha256:${'a'.repeat(64)}`;
  const other: ImageSource = {
    ...source('server', { [image]: '1' }),
    archive: async () => Readable.from(['web=1']),
  };
  const { runtime, ensure } = setUp([other]);
  await assert.rejects(ensure(image, 'IfNotPresent'), /does not contain the image; no registry/);
  assert.deepEqual(runtime.done, ['load web', `pull ${image}`]);
});

test('sources are tried in order, failing ones are skipped, and the registry comes last', async () => {
  const broken: ImageSource = {
    ...source('broken', {}),
    lookUp: () => Promise.reject(new Error('gone')),
  };
  const { runtime, ensure } = setUp([broken, source('second', { a: '1' })]);
  await ensure('a', 'IfNotPresent');
  await assert.rejects(ensure('b', 'IfNotPresent'), ImageError);
  assert.deepEqual(runtime.done, ['load a', 'pull b']);
});

test('pull policy Never fails with ErrImageNeverPull if the image is missing', async () => {
  const { ensure } = setUp();
  await assert.rejects(ensure('a', 'Never'), { reason: 'ErrImageNeverPull' });
});

test('pull policy Never uses images loaded into the lab, but not images that exist only on the host', async () => {
  const all = source('server', { loaded: '1', built: '2' });
  const { runtime, events, ensure } = setUp([
    {
      ...all,
      lookUp: async (image, scope) =>
        scope === 'loaded' && image !== 'loaded' ? undefined : all.lookUp(image),
    },
  ]);
  await Promise.all([ensure('loaded', 'Never'), ensure('loaded', 'Never')]);
  await assert.rejects(ensure('built', 'Never'), { reason: 'ErrImageNeverPull' });
  assert.deepEqual(runtime.done, ['load loaded']);
  assert.deepEqual(events, ['Normal Pulled', 'Normal Pulled', 'Warning ErrImageNeverPull']);
});

test('a registry rate limit error suggests running docker pull on the host', async () => {
  const ofMachine: Record<string, string> = {};
  const { clock, runtime, ensure } = setUp([source('server', ofMachine)]);
  runtime.pullImage = () => Promise.reject(new Error('unexpected status: 429 Too Many Requests'));
  await assert.rejects(ensure('nginx', 'Always'), /429 Too Many Requests; .*"docker pull nginx" on the host/);
  ofMachine['nginx'] = '1';
  await clock.advance(10_000);
  assert.equal((await ensure('nginx', 'Always')).id, '1');
});

test('a failed pull backs off for 10 s and then 20 s, and reports the backoff', async () => {
  const { clock, runtime, events, ensure } = setUp();
  const reasonOf = () =>
    ensure('a', 'IfNotPresent').then(
      () => 'ok',
      (error: ImageError) => error.reason,
    );
  assert.equal(await reasonOf(), 'ErrImagePull');
  assert.equal(await reasonOf(), 'ImagePullBackOff');
  await clock.advance(10_000);
  assert.equal(await reasonOf(), 'ErrImagePull');
  await clock.advance(10_000);
  assert.equal(await reasonOf(), 'ImagePullBackOff');
  await clock.advance(10_000);
  assert.equal(await reasonOf(), 'ErrImagePull');
  assert.equal(runtime.done.length, 3);
  assert.ok(events.includes('Normal BackOff') && events.includes('Warning Failed'));
});

test('a failed pull reports ErrImagePull for 1 s, and then ImagePullBackOff until the backoff ends', async () => {
  const { ensure } = setUp();
  await assert.rejects(ensure('a', 'IfNotPresent'), { reason: 'ErrImagePull', retryAfterMs: 1_000 });
  await assert.rejects(ensure('a', 'IfNotPresent'), { reason: 'ImagePullBackOff', retryAfterMs: 10_000 });
});

test('IMAGE-1 concurrent requests for an image share one fetch', async () => {
  const { runtime, ensure } = setUp([source('server', { a: '1' })]);
  await Promise.all(Array.from({ length: 10 }, () => ensure('a', 'IfNotPresent')));
  assert.deepEqual(runtime.done, ['load a']);
});

test("folderSource finds an image's tar archive by a file name derived from the image name", async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-images-'));
  context.after(() => rm(folder, { recursive: true, force: true }));
  await writeFile(join(folder, 'quay.io_a_b_1.tar'), 'x');
  const from = folderSource(folder);
  assert.equal(await from.lookUp('quay.io/a/b:1'), 'any');
  assert.equal(await from.lookUp('quay.io/a/b:2'), undefined);
  assert.equal(String((await (await from.archive('quay.io/a/b:1')).toArray()).join('')), 'x');
});

test('the image server is contacted over mutual TLS', async (context) => {
  const now = Date.now();
  const ca = await createAuthority('ca', now);
  const serving = await issueCertificate(
    ca,
    { commonName: 'images-1', dnsNames: ['localhost'], usages: ['server'] },
    now,
  );
  const node = await issueCertificate(ca, { commonName: 'system:node:n', usages: ['client'] }, now);
  const asked: string[] = [];
  const server = createServer(
    { ...serving, ca: ca.cert, requestCert: true, rejectUnauthorized: true },
    (request, response) => {
      const url = new URL(request.url ?? '/', 'https://x');
      asked.push(url.searchParams.get('name') ?? '');
      if (url.searchParams.get('name') !== 'a:1') response.writeHead(404).end();
      else if (url.pathname === '/v1/images/inspect') response.end('{"id":"sha256:7"}');
      else response.end('archive');
    },
  );
  await new Promise<void>((resolve) => server.listen(0, 'localhost', resolve));
  context.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const endpoint = `https://localhost:${(server.address() as AddressInfo).port}`;
  const from = await serverSource({ endpoint, ca: ca.cert, ...node });
  assert.deepEqual(await from.lookUp('a:1'), { id: 'sha256:7' });
  assert.equal(await from.lookUp('b:1'), undefined);
  assert.equal((await (await from.archive('a:1')).toArray()).join(''), 'archive');
  await assert.rejects(from.archive('b:1'), /responded with 404/);
  // The image source must add `:latest`, because a name without a tag would mean all tags of the repository.
  await from.lookUp('web');
  assert.equal(asked.at(-1), 'web:latest');

  // A joined node's kubelet renews its certificate while it runs.
  let identity = await issueCertificate(
    ca,
    { commonName: 'expired', usages: ['client'], validDays: -1 },
    now,
  );
  const renewing = await serverSource({ endpoint, ca: ca.cert, ...identity, identity: async () => identity });
  await assert.rejects(renewing.lookUp('a:1'));
  identity = node;
  assert.deepEqual(await renewing.lookUp('a:1'), { id: 'sha256:7' });
});

const withSecrets = (...names: string[]): PodObject => ({
  ...pod,
  spec: { containers: [], imagePullSecrets: names.map((name) => ({ name })) },
});

test('one warning names all missing pull secrets, but only if a pull fails', async () => {
  const { manager, messages, runtime } = setUp();
  const ensure = (image: string) => manager.ensure(withSecrets('x', '', 'y'), { name: 'web', image });
  runtime.held.set('a:1', 'id');
  await ensure('a:1');
  await assert.rejects(ensure('absent:1'));
  assert.deepEqual(
    messages.flatMap((text) => /pull secrets (.*);/.exec(text)?.[1] ?? []),
    ['(x, y)'],
  );
});

test('a failed pull reports the error for each Secret of a registry type', async () => {
  const { client, manager, runtime } = setUp();
  for (const name of ['first', 'opaque', 'second']) {
    const auths = { 'example.com': { username: 'overridden', auth: btoa(`${name}:password`) } };
    client.seed(Secret, {
      metadata: { name, namespace: 'default' },
      type: name === 'opaque' ? 'Opaque' : 'kubernetes.io/dockerconfigjson',
      data: { '.dockerconfigjson': btoa(JSON.stringify({ auths })) },
    });
  }
  runtime.pullImage = (_, auth?: RegistryCredentials) =>
    Promise.reject(new Error(`denied ${auth?.username}`));
  const pull = manager.ensure(withSecrets('first', 'opaque', 'second'), {
    name: 'web',
    image: 'example.com/a:1',
  });
  await assert.rejects(pull, { reason: 'ErrImagePull', message: '[denied first, denied second]' });
});

test('the Pulled event separates the pull from the wait for other pulls', async () => {
  const { clock, ensure, messages, runtime } = setUp();
  runtime.pullImage = (image) => clock.sleep(750).then(() => void runtime.held.set(image, image));
  await Promise.all([ensure('a', 'IfNotPresent'), ensure('b', 'IfNotPresent'), clock.advance(2_000)]);
  assert.match(messages.at(-1) ?? '', /"b" in 750ms \(1\.5s including waiting\)/);
});
