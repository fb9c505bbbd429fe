import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { attempt, harmless } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { type Blob, ImageCache } from '@kubelab/lab/images';
import type { Manifest } from './download.ts';
import { endpointsOf, openRepository, proxyFor } from './endpoints.ts';
import { RegistryClient } from './registry-client.ts';
import { CacheServer } from './serve.ts';

const digestOf = (bytes: Buffer) => `sha256:${hash('sha256', bytes)}`;
const LAYER_BYTES = 100_000;

async function listen(t: TestContext, listener: Parameters<typeof createServer>[1]): Promise<string> {
  const server = createServer({}, listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

interface Outcome {
  readonly isDone?: true;
  readonly error?: string;
  readonly isStalled?: boolean | undefined;
}

/** Starts a registry that needs a token and redirects to a second server, and a cache in front of it. */
async function setUp(t: TestContext, folder?: string) {
  const cacheDir = folder ?? (await mkdtemp(join(tmpdir(), 'kubelab-cache-')));
  if (folder === undefined) t.after(() => rm(cacheDir, { recursive: true }));
  const files = new Map<string, Buffer>();
  const registry = {
    status: 200,
    tokenStatus: 200,
    filterStatus: 0,
    bytesPerRequest: Number.POSITIVE_INFINITY,
    stalls: false,
    sent: 0,
  };

  /** The cache only retries after it has stored something, so the connection must not break before that. */
  async function breakOnceStored(response: ServerResponse, bytes: number): Promise<void> {
    const hasSize = (file: string) =>
      statSync(join(cacheDir, file), { throwIfNoEntry: false })?.size === bytes;
    const isStored = async () =>
      response.destroyed || (await readdir(cacheDir, { recursive: true })).some(hasSize);
    await eventually(`${bytes} bytes are stored`, isStored, 60_000);
    response.destroy();
  }

  const storage = await listen(t, ({ url = '', headers }, response) => {
    assert.equal(headers.authorization, undefined); // IMG-4
    const start = Number(/\d+/.exec(headers.range ?? '')?.[0] ?? 0);
    const rest = (files.get(url.slice(1)) ?? Buffer.alloc(0)).subarray(start);
    const part = rest.subarray(0, registry.bytesPerRequest);
    registry.sent += part.length;
    response.writeHead(start > 0 ? 206 : 200, { 'content-length': rest.length }).flushHeaders();
    if (part.length === rest.length) response.end(part);
    else if (!registry.stalls)
      response.write(part, () => void breakOnceStored(response, start + part.length));
  });
  const endpoint: string = await listen(t, ({ url = '', headers, method }, response) => {
    const file = files.get(url.replace(/.*\//, ''));
    const challenge = { 'www-authenticate': `Bearer realm="${endpoint}/token",service="s"` };
    if (registry.filterStatus > 0) response.writeHead(registry.filterStatus).end('<html>Blocked</html>');
    else if (url.startsWith('/token?')) response.writeHead(registry.tokenStatus).end('{"token":"t"}');
    else if (headers.authorization !== 'Bearer t') response.writeHead(401, challenge).end();
    else if (registry.status !== 200 || file === undefined)
      response.writeHead(file ? registry.status : 404).end();
    else if (method === 'HEAD') response.writeHead(200, { 'docker-content-digest': digestOf(file) }).end();
    else response.writeHead(307, { location: `${storage}/${url.replace(/.*\//, '')}` }).end();
  });

  const connect = async () => [new RegistryClient(endpoint, 'library/web', { agentFor: () => undefined })];
  const cacheServer = new CacheServer({ cacheDir, configDir: cacheDir, connect });
  const server = await listen(t, ({ url = '' }, response) => {
    cacheServer.serve(new URL(url, 'http://cache'), response).catch(() => response.destroy());
  });

  const add = (value: object) => {
    const bytes = Buffer.isBuffer(value) ? value : Buffer.from(JSON.stringify(value));
    files.set(digestOf(bytes), bytes);
    return { digest: digestOf(bytes), size: bytes.length };
  };
  const publish = (tag: string, layers = [add(randomBytes(LAYER_BYTES))]) => {
    const manifests = [
      {
        ...add({ config: add({ other: true }), layers: [] }),
        platform: { os: 'linux', architecture: 'arm64' },
      },
      { ...add({ config: add({ tag }), layers }), platform: { os: 'linux', architecture: 'amd64' } },
      {
        ...add({ config: add({}), layers: [add({ attests: tag })] }),
        platform: { os: 'unknown', architecture: 'unknown' },
      },
    ];
    const { digest } = add({ manifests });
    files.set(tag, files.get(digest) as Buffer);
    return { digest, layers, manifests: manifests.map((each) => each.digest) };
  };
  const get = (route: string, query: Record<string, string>, signal: AbortSignal | null = null) =>
    fetch(
      `${server}/v1/cache/${route}?${new URLSearchParams({ architecture: 'amd64', ...query }).toString()}`,
      { signal },
    );
  const resolve = async (name: string) => {
    const response = await get('resolve', { name });
    const {
      skippedMirrors: _,
      cachedManifest: __,
      ...answer
    } = (await response.json()) as Record<string, string>;
    return response.status === 404 ? undefined : answer;
  };
  /**
   * Pulls a whole image as a runtime does, and waits until it is in the cache or the server reports an error.
   */
  const download = async (name: string, digest: string): Promise<Outcome> => {
    const architecture = 'amd64';
    const query = {
      name,
      digest,
      architecture,
      mode: 'online',
      ...(registry.stalls && { silenceMs: '1000' }),
    };
    const closing = new AbortController();
    const { body } = await get('download', query, closing.signal);
    const pull = async (id: string, manifest: string): Promise<void> => {
      const read = async (kind: string, each: string) => {
        const response = await get(kind, { digest: each, id }, closing.signal);
        assert.ok(response.ok);
        return Buffer.from(await response.bytes());
      };
      const {
        manifests = [],
        config,
        layers = [],
      } = JSON.parse(String(await read('manifests', manifest))) as Manifest;
      for (const each of manifests)
        if (each.platform?.architecture === architecture) await pull(id, each.digest);
      for (const blob of (config ? [config, ...layers] : []) as Blob[]) await read('blobs', blob.digest);
    };

    const outcome = Promise.withResolvers<Outcome>();
    const lines = createInterface(Readable.from(body ?? []));
    lines.on('error', harmless('the test disconnects')).on('line', (line) => {
      const { id, error, isStalled } = JSON.parse(line) as Outcome & { id?: string };
      if (error !== undefined) outcome.resolve({ error, isStalled });
      if (id !== undefined)
        pull(id, digest).then(() => outcome.resolve({ isDone: true }), harmless('an error line follows'));
    });
    const result = await outcome.promise;
    closing.abort();

    const isCached = async () =>
      (await new ImageCache(cacheDir).images()).some((each) => each.digest === digest);
    if (result.isDone) await eventually('the image is in the cache', isCached);
    return result;
  };
  /** Begins a download in which the caller plays the runtime. */
  const begin = async (name: string, digest: string, mode = 'online') => {
    const closing = new AbortController();
    const { body } = await get('download', { name, digest, mode }, closing.signal);
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    let text = '';
    const first = async (key: string): Promise<string> => {
      const found = new RegExp(`"${key}":"([^"]*)"`).exec(text)?.[1];
      if (found === undefined) text += (await reader?.read())?.value ?? assert.fail(`no ${key} in ${text}`);
      return found ?? first(key);
    };
    const id = await first('id');
    const read = (kind: string, each = '') => get(kind, { digest: each, id });
    /** Reads a manifest and everything that it lists. */
    const pull = async (manifest?: string) => {
      const { config, layers } = (await (await read('manifests', manifest)).json()) as {
        config: Blob;
        layers: Blob[];
      };
      for (const blob of [config, ...layers])
        assert.equal(digestOf(Buffer.from(await (await read('blobs', blob.digest)).bytes())), blob.digest);
    };
    return { read, pull, error: () => first('error'), [Symbol.dispose]: () => closing.abort() };
  };
  return { cache: new ImageCache(cacheDir), files, registry, publish, get, resolve, download, begin };
}

test('IMG-4: concurrent requests download an image once, and only for their architecture', async (t) => {
  const { registry, publish, resolve, download, get } = await setUp(t);
  const { digest, layers } = publish('1');
  assert.deepEqual(await resolve('web:1'), { digest });

  const results = await Promise.all([1, 2, 3].map(() => download('web:1', digest)));
  assert.deepEqual(results, [{ isDone: true }, { isDone: true }, { isDone: true }]);
  assert.ok(registry.sent > LAYER_BYTES && registry.sent < LAYER_BYTES + 1000, `${registry.sent} bytes`);
  assert.deepEqual(await resolve('docker.io/library/web:1'), { digest, cached: digest });

  const index = await get('manifests', { digest });
  assert.equal(index.headers.get('content-type'), 'application/vnd.oci.image.index.v1+json');
  assert.equal(digestOf(Buffer.from(await index.bytes())), digest);
  const layer = await get('blobs', { digest: layers[0]?.digest ?? '' });
  assert.equal((await layer.bytes()).length, LAYER_BYTES);
  assert.equal((await get('blobs', { digest: 'sha256:../limit' })).status, 404);
});

test('IMG-3: an old version is offered during an outage, but not after the image has become private', async (t) => {
  const { registry, publish, resolve, download } = await setUp(t);
  const old = publish('1').digest;
  await download('web:1', old);
  const { digest } = publish('1');
  assert.deepEqual(await resolve('web:1'), { digest, cached: old });

  registry.status = 429;
  assert.match((await resolve('web:1'))?.problem ?? '', /429 Too Many Requests/);
  assert.equal((await resolve('web:1'))?.cached, old);
  assert.deepEqual(await download('web:1', old), { isDone: true });
  assert.equal((await resolve(`other@${old}`))?.cached, undefined);

  registry.status = 403;
  assert.equal(await resolve('web:1'), undefined);
  registry.status = 503;
  assert.equal((await resolve('web:1'))?.cached, undefined);

  // The files were kept.
  registry.status = 200;
  assert.deepEqual(await resolve('web:1'), { digest, cached: old });
});

test('a rejection by a token server or a web filter leaves the image available offline', async (t) => {
  const { registry, publish, resolve, download } = await setUp(t);
  const { digest } = publish('1');
  await download('web:1', digest);

  for (const rejection of [{ tokenStatus: 401 }, { tokenStatus: 403 }, { filterStatus: 403 }]) {
    Object.assign(registry, { filterStatus: 0 }, rejection);
    assert.equal(await resolve('web:1'), undefined);
    registry.filterStatus = 502;
    assert.equal((await resolve('web:1'))?.cached, digest);
  }
});

test('whatever a runtime asks for is downloaded once, and is there offline', async (t) => {
  const { registry, publish, resolve, begin } = await setUp(t);
  const { digest, manifests } = publish('1');
  const [foreign, native, attestation] = manifests;
  {
    using download = await begin('web:1', digest);
    await download.pull(attestation);
    assert.equal((await resolve('web:1'))?.cached, undefined, 'an attestation alone is not an image');
    await download.pull(native);
    assert.equal((await download.read('manifests', publish('2').digest)).status, 404);
  }

  Object.assign(registry, { filterStatus: 502, sent: 0 });
  assert.equal((await resolve('web:1'))?.cached, digest);
  using offline = await begin('web:1', digest, 'offline');
  for (const manifest of [native, attestation]) await offline.pull(manifest);
  offline.read('manifests', foreign).catch(() => undefined);
  assert.match(await offline.error(), /is not in the cache/);
});

test('the parts that a runtime already had are downloaded after its pull', async (t) => {
  const { publish, resolve, begin } = await setUp(t);
  const { digest } = publish('1');
  (await begin('web:1', digest))[Symbol.dispose]();
  await eventually('the image is complete', async () => (await resolve('web:1'))?.cached === digest, 10_000);
});

test('IMG-2: a layer is passed on while it arrives, but is never completed if it is wrong', async (t) => {
  const { files, registry, publish, begin } = await setUp(t);
  const { digest, manifests, layers } = publish('1');
  const layer = layers[0]?.digest ?? '';
  files.set(layer, randomBytes(LAYER_BYTES));
  registry.bytesPerRequest = 20_000;

  const download = await begin('web:1', digest);
  await download.read('manifests', manifests[1]);
  const reader = (await download.read('blobs', layer)).body?.getReader();
  let bytes = 0;
  const count = async () => {
    for (let part = await reader?.read(); part?.value; part = await reader?.read())
      bytes += part.value.length;
  };
  const ended = assert.rejects(count());
  assert.match(await download.error(), /does not match its digest/);
  download[Symbol.dispose]();
  await ended;
  assert.ok(bytes > 0 && bytes < LAYER_BYTES, `${bytes} bytes`);
});

test('the latest pull of an image decides what is listed as skipped', async (t) => {
  const { cache, get } = await setUp(t);
  const listed = async () => (await cache.skips()).map(({ name, messages }) => `${name} ${messages.join()}`);
  await writeFile(join(cache.path, 'skipped'), 'junk');
  await Promise.all(['a', 'b'].map((name) => get('report', { name, skipped: 'why' })));
  await get('report', { name: 'a' });
  assert.deepEqual(await listed(), ['docker.io/library/b:latest why']);
  await cache.shrinkTo(0);
  assert.deepEqual(await listed(), []);
});

test('a pinned digest stays the same, whatever the registry claims', async (t) => {
  const { files, publish, resolve } = await setUp(t);
  const [pinned, other] = [publish('1').digest, publish('2').digest];
  files.set(pinned, files.get(other) as Buffer);
  assert.deepEqual(await resolve(`web@${pinned}`), { digest: pinned });
});

test("a lab with other mirrors neither gets nor removes this lab's version", async (t) => {
  const first = await setUp(t);
  const { digest } = first.publish('1');
  await first.download('web:1', digest);

  const second = await setUp(t, first.cache.path);
  assert.equal(await second.resolve('web:1'), undefined);
  second.publish('1');
  second.registry.status = 503;
  assert.equal((await second.resolve('web:1'))?.cached, undefined);
  assert.equal((await first.resolve('web:1'))?.cached, digest);
});

test('a node cannot store an image under a name that does not point to it', async (t) => {
  const { publish, download } = await setUp(t);
  publish('1');
  assert.match((await download('web:1', publish('2').digest)).error ?? '', /does not point to/);
});

test('IMG-2: wrong or excess data is not stored, and a damaged blob is downloaded again', async (t) => {
  const { cache, files, publish, download, resolve } = await setUp(t);
  const { digest, layers } = publish('1');
  const layer = layers[0]?.digest ?? '';
  const content = files.get(layer) as Buffer;

  files.set(layer, randomBytes(LAYER_BYTES));
  assert.match((await download('web:1', digest)).error ?? '', /does not match its digest/);
  files.set(layer, randomBytes(10 * LAYER_BYTES));
  assert.match((await download('web:1', digest)).error ?? '', /more data than|does not match/);
  assert.equal((await resolve('web:1'))?.cached, undefined);

  files.set(layer, content);
  await rm(`${cache.blobPath(layer)}.part`, { force: true });
  for (const file of await readdir(cache.path)) await writeFile(join(cache.path, file), 'junk');
  await writeFile(cache.blobPath(layer), randomBytes(LAYER_BYTES));
  assert.deepEqual(await download('web:1', digest), { isDone: true });
  assert.equal((await resolve('web:1'))?.cached, digest);

  // A blob that this process has already verified is checked again if it changes.
  await writeFile(cache.blobPath(layer), randomBytes(LAYER_BYTES));
  await utimes(cache.blobPath(layer), 1, 1);
  assert.deepEqual(await download('web:1', digest), { isDone: true });
  assert.deepEqual(await readFile(cache.blobPath(layer)), content);
});

test('a stalled download fails, and an interrupted one continues where it stopped', async (t) => {
  const { registry, publish, download } = await setUp(t);
  const { digest } = publish('1');
  Object.assign(registry, { bytesPerRequest: 30_000, stalls: true });
  assert.equal((await download('web:1', digest)).isStalled, true);

  Object.assign(registry, { stalls: false, sent: 0 });
  assert.deepEqual(await download('web:1', digest), { isDone: true });
  assert.equal(registry.sent, LAYER_BYTES);
});

test('the least recently used image is evicted, but not the layers that it shares', async (t) => {
  const { cache, publish, download, resolve } = await setUp(t);
  await cache.setLimit('250k');
  const [first, second] = [publish('1'), publish('2')];
  const [sharing, last] = [publish('3', second.layers), publish('4')];
  for (const [tag, { digest }] of [first, second, sharing, last].entries())
    await download(`web:${tag + 1}`, digest);

  assert.deepEqual(
    (await cache.images()).map(({ name }) => name.at(-1)),
    ['4', '3', '2'],
  );
  assert.equal(await cache.bytesPresent(first.layers), 0);

  await cache.setLimit('50k');
  assert.match((await download('web:1', first.digest)).error ?? '', /larger than the limit/);
  await writeFile(join(cache.path, 'notes.txt'), 'mine');
  await cache.setLimit('0');
  assert.equal(await resolve('web:1'), undefined);
  assert.deepEqual((await readdir(cache.path)).toSorted(), ['limit', 'notes.txt']);
});

test('the limit can be saved by any editor, and an invalid one is an error', async (t) => {
  const { cache } = await setUp(t);
  await writeFile(join(cache.path, 'limit'), '\uFEFF2Ki\r\n');
  assert.equal(await cache.limit(), 2048);
  await writeFile(join(cache.path, 'limit'), 'lots');
  await assert.rejects(cache.limit(), /must contain a size/);
});

test('the cache leaves the last space on a disk to the lab', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-cache-'));
  const isMounted =
    attempt(() =>
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder], { stdio: 'ignore' }),
    ) !== undefined;
  t.after(async () => {
    if (isMounted) execFileSync('umount', [folder]);
    await rm(folder, { recursive: true });
  });
  if (!isMounted) return t.skip('needs permission to mount a small file system');

  const { cache, publish, download } = await setUp(t, folder);
  const { digest, layers } = publish('1');
  assert.match((await download('web:1', digest)).error ?? '', /disk is too full/);
  assert.equal(await cache.bytesPresent(layers), 0);
});

test('registries whose names or settings are specific to a lab are not cached', () => {
  const settings = { registryMirrors: ['https://mirror.example'], insecureRegistries: ['plain.example'] };
  assert.deepEqual(endpointsOf('docker.io', settings), [
    'https://mirror.example',
    'https://registry-1.docker.io',
  ]);
  assert.deepEqual(endpointsOf('quay.io:8443', settings), ['https://quay.io:8443']);

  for (const registry of [
    'localhost:5001',
    'kind-registry:5000',
    '10.96.0.9',
    'r.default.svc',
    'r.default.svc.cluster.local',
    'host.docker.internal:5000',
    'plain.example',
  ])
    assert.throws(() => endpointsOf(registry, settings), /in each lab|insecure/, registry);
  for (const own of [
    { hostMirrors: { _default: ['http://mirror'] } },
    { hostsDir: '/etc/containerd/certs.d' },
  ])
    assert.throws(() => endpointsOf('quay.io', own), /its own containerd settings/);
});

test('IMG-5: the cache does not connect to loopback, however the address is written', async (t) => {
  const { cache } = await setUp(t);
  let requests = 0;
  const { port } = new URL(await listen(t, (_, response) => response.end(String(++requests))));
  const hosts = ['localhost', '127.0.0.1', '127.1', '0.0.0.0', '[::1]', '[::]', '[::ffff:127.0.0.1]'];
  const registryMirrors = hosts.map((host) => `http://${host}:${port}`);
  // A proxy in the settings keeps the test from inheriting one.
  const env = { HTTP_PROXY: 'http://proxy.invalid', NO_PROXY: '*' };
  await writeFile(join(cache.path, 'node.json'), JSON.stringify({ registryMirrors, env }));

  const clients = await openRepository(cache.path, { registry: 'docker.io', path: 'a/b' });
  for (const client of clients.slice(0, hosts.length))
    await assert.rejects(client.resolve('1', { silenceMs: 5000 }), /is a loopback address/, client.endpoint);
  assert.equal(requests, 0);
});

test('NO_PROXY means what it means to a program in Go', () => {
  for (const [NO_PROXY, url, isDirect] of [
    ['corp.example', 'https://mirror.corp.example', true],
    ['CORP.example', 'https://corp.example', true],
    ['corp.example', 'https://notcorp.example', false],
    ['.corp.example', 'https://corp.example', false],
    ['*.corp.example', 'https://a.corp.example', true],
    ['corp.example:443', 'https://corp.example', true],
    ['corp.example:5000', 'https://corp.example', false],
    ['a,192.0.2.0/24', 'https://192.0.2.7:5000', true],
    ['2001:db8::1', 'https://[2001:db8::1]', true],
    ['', 'https://corp.example', false],
    ['*', 'https://corp.example', true],
  ] as const)
    assert.equal(
      proxyFor(new URL(url), { HTTPS_PROXY: 'p:1', NO_PROXY }),
      isDirect ? '' : 'http://p:1',
      `${NO_PROXY} ${url}`,
    );
  assert.throws(
    () => proxyFor(new URL('https://a.example'), { HTTPS_PROXY: 'socks5://p:1' }),
    /only supports/,
  );
});
