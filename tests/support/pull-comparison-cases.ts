/**
 * The cases that `pull-comparison.long.test.ts` runs in its sandbox, with a real runtime, the kubelet's image
 * code and the image server, but without a lab. The argument is `containerd` or `docker`.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises';
import type { ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, parseFlags, realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { type EngineSettings, engineEnvironment, writeDaemonConfig } from '@kubelab/lab/folder';
import { ImageCache, ImageStore } from '@kubelab/lab/images';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { serveImages } from '../../packages/images/src/serve.ts';
import { ImageManager } from '../../packages/kubelet/src/images/image-manager.ts';
import { serverSource } from '../../packages/kubelet/src/images/image-sources.ts';
import { createRuntime } from '../../packages/kubelet/src/runtime/create-runtime.ts';
import { testFlags } from '../../packages/kubelet/src/testing/test-kubelet.ts';
import { dockerdCommand } from '../../packages/node/src/children.ts';
import { STANDARD_CNI } from '../../packages/node/src/cni-folders.ts';
import { configureContainerd } from '../../packages/node/src/containerd.ts';
import { nodeFlags } from '../../packages/node/src/flags.ts';
import {
  type Fault,
  HUB,
  PROXY,
  randomLayer,
  redirect,
  RegistryNetwork,
  reject,
} from './registry-network.ts';

const isDocker = process.argv[2] === 'docker';
/** The cache's limits are shortened in about the same proportion as the network's connection timeout. */
const RESOLVE_SILENCE_MS = 3000;
const DEADLINE_MS = 12_000;

interface Situation {
  readonly registry?: string;
  readonly settings?: EngineSettings;
  /** Returns the fault for one of the two pulls. */
  readonly fault?: () => Fault;
  readonly layers?: number;
  /** Matches the reasons that the pod's events give. Without it, there must be none. */
  readonly skipped?: RegExp;
  /** By default the pull succeeds, and the image is in the cache afterwards. */
  readonly outcome?: 'uncached' | 'fails';
  readonly only?: 'docker' | 'containerd';
}

const mirrors = (...hosts: string[]) => ({ registryMirrors: hosts.map((host) => `https://${host}.example`) });
const MIRROR = mirrors('mirror');
const PROXIED = { ...MIRROR, env: { HTTPS_PROXY: PROXY, NO_PROXY: 'mirror.example,.registry.example' } };

/** Returns a fault that applies to some requests, at most `times` times. */
function when(
  applies: (request: Parameters<Fault>[0]) => boolean,
  fault: Fault,
  times = Number.POSITIVE_INFINITY,
) {
  return (): Fault => {
    let left = times;
    return (request, response, usual) =>
      applies(request) && left-- > 0 ? fault(request, response, usual) : usual();
  };
}
const isLayer = ({ isLayer, host }: Parameters<Fault>[0]) => isLayer && host !== HUB;
const atMirror = ({ host }: Parameters<Fault>[0]) => host === 'mirror.example';
const after =
  (ms: number): Fault =>
  (_, __, usual) =>
    delay(ms).then(usual);

/**
 * Sends the headers and `bytes` of the body at once, and the rest later, as a proxy does that scans each
 * file.
 */
function holding(ms: number, bytes = 0): Fault {
  return async ({ body = Buffer.alloc(0) }, response) => {
    response.writeHead(200, { 'content-length': body.length }).flushHeaders();
    response.write(body.subarray(0, bytes));
    await delay(ms, undefined, { ref: false });
    response.end(body.subarray(bytes));
  };
}

/** Breaks off each layer halfway, unless the client asks for the rest. */
const breakingOff: Fault = ({ body = Buffer.alloc(0), headers }, response) => {
  const start = Number(/\d+/.exec(headers.range ?? '')?.[0] ?? 0);
  const range = { 'content-range': `bytes ${start}-${body.length - 1}/${body.length}` };
  response.writeHead(start > 0 ? 206 : 200, {
    'content-length': body.length - start,
    ...(start > 0 && range),
  });
  if (start > 0) response.end(body.subarray(start));
  else response.write(body.subarray(0, body.length >> 1), () => setTimeout(() => response.destroy(), 300));
};

const blockPage = (response: ServerResponse) =>
  response.writeHead(403, { 'content-type': 'text/html' }).end('<html>');

const SITUATIONS: Readonly<Record<string, Situation>> = {
  'a healthy registry': {},
  'a registry without tokens': { registry: 'registry.example' },
  'a delay before each response': { fault: () => after(500) },
  'a proxy that holds each layer': { fault: when(isLayer, holding(8000)), layers: 2 },
  'a proxy that holds the end of each layer': { fault: when(isLayer, holding(8000, 1000)), layers: 2 },
  'a proxy that holds the headers too': { fault: when(isLayer, after(8000)), layers: 2 },
  'connections that break off': { fault: when(isLayer, breakingOff) },
  'a blob server that fails once': {
    fault: when(isLayer, (_, response) => reject(response, 503, 'UNAVAILABLE'), 1),
    skipped: /image cache: blobs.example responded with 503/,
    outcome: 'uncached',
    only: 'docker',
  },
  'a distant registry with an IPv6 address that has no route': { registry: 'far.example' },
  'a registry that omits Docker-Content-Digest': {
    fault: () => (_, response, usual) => response.setHeader('x-no-digest', '1') && usual(),
  },
  'a registry that does not support HEAD': {
    registry: 'registry.example',
    fault: when(
      ({ method }) => method === 'HEAD',
      (_, response) => response.writeHead(405).end(),
    ),
    only: 'docker',
  },
  'a registry that redirects to one that needs a token': {
    registry: 'registry.example',
    fault: when(
      ({ host }) => host === 'registry.example',
      ({ path }, response) => redirect(response, `https://other.example${path}`),
    ),
    only: 'containerd',
  },
  'a redirect to a server without TLS': {
    fault: when(
      ({ host, isLayer }) => host === HUB && isLayer,
      ({ path }, response) => redirect(response, `http://blobs.example${path}`),
    ),
    skipped: /image cache: .* without TLS/,
    outcome: 'uncached',
  },
  'a web filter that only admits known programs': {
    fault: when(
      ({ headers }) => !/docker|containerd/.test(headers['user-agent'] ?? ''),
      (_, response) => blockPage(response),
    ),
    skipped: /image cache: .* 403 Forbidden/,
    outcome: 'uncached',
  },
  'a rate limit': {
    fault: when(
      ({ method, kind }) => method === 'GET' && kind === 'manifests',
      (_, response) => reject(response, 429, 'TOOMANYREQUESTS'),
    ),
    outcome: 'fails',
  },
  'a healthy mirror': { settings: MIRROR },
  'a mirror that lacks the image': {
    settings: MIRROR,
    fault: when(atMirror, (_, response) => reject(response, 404, 'MANIFEST_UNKNOWN')),
    skipped: /mirror https:\/\/mirror.example: .* 404/,
  },
  'a mirror that lacks the layers': {
    settings: MIRROR,
    fault: when(
      (request) => atMirror(request) && request.isLayer,
      (_, response) => reject(response, 404, 'BLOB_UNKNOWN'),
    ),
  },
  'a mirror that fails': {
    settings: MIRROR,
    fault: when(atMirror, (_, response) => reject(response, 500, 'UNKNOWN')),
    skipped: /mirror https:\/\/mirror.example: .* 500/,
  },
  'a mirror that is slow to look up a tag': {
    settings: MIRROR,
    fault: when((request) => atMirror(request) && request.method === 'HEAD', after(6000)),
    skipped: /image cache: the request to mirror.example timed out/,
    outcome: 'uncached',
  },
  'a mirror that needs to be told the registry': {
    settings: MIRROR,
    fault: when(
      (request) => atMirror(request) && !request.query.includes('ns=docker.io'),
      (_, response) => reject(response, 404, 'MANIFEST_UNKNOWN'),
    ),
    only: 'containerd',
  },
  'a silent mirror': {
    settings: mirrors('silent'),
    layers: 8,
    skipped: /mirror https:\/\/silent.example: .* timed out/,
  },
  'two silent mirrors before one that works': {
    settings: mirrors('silent', 'silent-too', 'mirror'),
    skipped: /silent.example: .* timed out.*silent-too.example: .* timed out/,
    // containerd takes minutes without the cache.
    only: 'docker',
  },
  'mirrors that refuse connections, or have an unknown CA': {
    settings: mirrors('refusing', 'selfsigned'),
    skipped: /refusing.example: .*ECONNREFUSED.*selfsigned.example: .*certificate/,
  },
  'a self-signed mirror that is listed as insecure': {
    settings: { ...mirrors('selfsigned'), insecureRegistries: ['selfsigned.example'] },
  },
  'a self-signed mirror in an insecure network, which only Docker supports': {
    settings: { ...mirrors('selfsigned'), insecureRegistries: ['198.18.0.2/32'] },
    ...(!isDocker && { skipped: /selfsigned.example: .*certificate/ }),
  },
  'a proxy with a password and no scheme': { registry: 'registry.example', settings: PROXIED },
  'a mirror that is exempt from the proxy': { settings: PROXIED },
};

const folder = await mkdtemp(join(tmpdir(), 'pulls-'));
// The runtimes write to these folders, or read the machine's own settings there.
for (const path of ['/etc/docker', '/etc/cni'])
  if (existsSync(path)) execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', path]);
const network = await new RegistryNetwork().start(folder);
const authority = await createAuthority('lab', Date.now());
const names = { commonName: 'images-1', dnsNames: ['localhost'], usages: ['server', 'client'] } as const;
const pair = await issueCertificate(authority, names, Date.now());
for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];

/**
 * Starts the runtime with a node's configuration, and two kubelets for it: one with the cache, and one
 * without.
 */
async function startNode(settings: EngineSettings = {}) {
  const stack = new AsyncDisposableStack();
  const data = await mkdtemp(join(folder, 'node-'));
  await mkdir(join(data, 'certs'));
  await writeFile(join(data, 'certs/authorities.pem'), network.ca);
  await writeFile(join(data, 'node.json'), JSON.stringify(settings));

  const env = { ...engineEnvironment(settings, {}, []), SSL_CERT_DIR: join(data, 'certs') };
  const argv = ['--name=node', '--master=unused', `--config-dir=${data}`, `--data-dir=${data}`];
  const ofNode = parseFlags(nodeFlags, { argv });
  await writeDaemonConfig(settings);
  const support = { cgroups: { missing: [] } as never, snapshotter: 'native' } as const;
  await writeFile(
    join(data, 'config.toml'),
    await configureContainerd(ofNode, STANDARD_CNI, settings, support),
  );
  const [program, ...args] = isDocker
    ? ['dockerd', ...dockerdCommand(ofNode, '10.244.0.0/24').args, `--data-root=${data}/docker`]
    : ['containerd', '--config', join(data, 'config.toml')];
  const child = spawn(program, args, {
    env: { ...process.env, ...env },
    stdio: 'ignore',
  });
  const exited = once(child, 'exit');
  stack.defer(async () => void (child.kill() && (await exited)));

  const endpoint = isDocker ? 'unix:///run/docker.sock' : 'unix:///run/containerd/containerd.sock';
  const flags = testFlags({ 'container-runtime-endpoint': endpoint, 'root-dir': data, 'pod-logs-dir': data });
  const runtime = await createRuntime({
    flags,
    nodeName: 'node',
    clock: realClock,
    podCidr: () => undefined,
  });
  stack.defer(() => runtime.close());
  await eventually(
    'the runtime responds',
    () =>
      runtime.listImages().then(
        () => true,
        () => false,
      ),
    120_000,
    200,
  );

  async function startKubelet(limit: string) {
    const cache = new ImageCache(join(data, `cache-${limit}`));
    await cache.setLimit(limit);
    const serve = serveImages(new ImageStore(data), {
      cacheDir: cache.path,
      configDir: data,
      resolveSilenceMs: RESOLVE_SILENCE_MS,
    });
    const server = createServer(pair, (request, response) => {
      // The node's Docker would count as the host's engine.
      if (request.url?.startsWith('/v1/images/')) response.writeHead(404).end();
      else serve('system:node:node', request, response).catch(() => response.destroy());
    });
    await once(server.listen(0, 'localhost'), 'listening');
    stack.defer(() => server.close().closeAllConnections());

    const url = `https://localhost:${(server.address() as AddressInfo).port}`;
    const source = await serverSource({
      endpoint: url,
      ca: authority.cert,
      ...pair,
      mirrors: isDocker ? 'cidrs' : 'ns',
    });
    const events: { uid: string; reason: string; message: string }[] = [];
    const manager = new ImageManager({
      runtime,
      sources: [source],
      objects: {} as never,
      clock: realClock,
      log: silentLogger,
      flags: { 'serialize-image-pulls': true, 'image-pull-progress-deadline': DEADLINE_MS },
      event: ({ metadata: { uid } }, _, reason, message) => void events.push({ uid, reason, message }),
    });

    async function pull(image: string) {
      const [uid, startMs] = [crypto.randomUUID(), performance.now()];
      const pod = { metadata: { uid }, spec: { containers: [] } };
      const error = await manager
        .ensure(pod as never, { name: 'c', image, imagePullPolicy: 'Always' })
        .then(() => undefined, errorMessage);
      const said = (reason: RegExp) =>
        events
          .flatMap((each) => (each.uid === uid && reason.test(each.reason) ? [each.message] : []))
          .join('; ');
      return {
        error,
        seconds: (performance.now() - startMs) / 1000,
        skipped: said(/Skipped/),
        pulled: said(/Pulled/),
      };
    }
    return { cache, pull };
  }

  const [on, off] = [await startKubelet('1Gi'), await startKubelet('0')];
  return { on, off, runtime, settings, stop: () => stack.disposeAsync() };
}

let node: Awaited<ReturnType<typeof startNode>> | undefined;
async function nodeWith(settings: EngineSettings = {}) {
  if (node !== undefined && JSON.stringify(node.settings) === JSON.stringify(settings)) return node;
  await node?.stop();
  node = undefined;
  return (node = await startNode(settings));
}
test.after(() => node?.stop());

let imageCount = 0;
async function publish({ registry = 'docker.io', layers = 2, fault }: Situation, base: Buffer[] = []) {
  const name = `team/image-${++imageCount}`;
  const own = await Promise.all(Array.from({ length: layers }, () => randomLayer()));
  const repository = network.publish(name, [...base, ...own], fault?.());
  const served = () =>
    repository.log.filter(
      ({ method, kind, response }) =>
        method === 'GET' && kind !== 'token' && response.headersSent && response.statusCode < 300,
    );
  const layersFrom = () =>
    served().flatMap(({ host, isLayer, isProxied }) =>
      isLayer ? [host + (isProxied ? ' through the proxy' : '')] : [],
    );
  return { image: `${registry}/${name}:1`, repository, served, layersFrom };
}

const isCached = async (cache: ImageCache, image: string) => {
  const entry = (await cache.images()).find(({ name }) => name === image);
  return entry !== undefined && (await cache.isComplete(entry));
};
const OFFLINE: Fault = (_, response) => response.destroy();

for (const [title, situation] of Object.entries(SITUATIONS))
  if (situation.only === undefined || situation.only === process.argv[2])
    test(title, async (t) => {
      const { on, off } = await nodeWith(situation.settings);
      const [cached, direct] = [await publish(situation), await publish(situation)];
      const [withCache, without] = await Promise.all([on.pull(cached.image), off.pull(direct.image)]);
      t.diagnostic(
        `with the cache ${withCache.seconds.toFixed(1)} s and ${cached.repository.log.length} requests, ` +
          `without ${without.seconds.toFixed(1)} s and ${direct.repository.log.length}`,
      );

      assert.equal(
        without.error !== undefined,
        situation.outcome === 'fails',
        `without the cache: ${without.error}`,
      );
      assert.equal(withCache.error !== undefined, situation.outcome === 'fails', withCache.error);
      assert.ok(
        withCache.seconds <= 1.2 * without.seconds + 5,
        `${withCache.seconds} s and ${without.seconds} s`,
      );
      assert.match(withCache.skipped, situation.skipped ?? /^$/);

      // The same servers deliver the layers, and no other server is asked for the image.
      const hostsOf = ({ repository }: typeof cached) => new Set(repository.log.map(({ host }) => host));
      assert.deepEqual(new Set(cached.layersFrom()), new Set(direct.layersFrom()));
      assert.deepEqual(hostsOf(cached).difference(hostsOf(direct)), new Set());
      if (situation.outcome !== undefined) return;

      assert.ok(cached.layersFrom().length <= direct.layersFrom().length, cached.layersFrom().join());
      await eventually('the image is cached', () => isCached(on.cache, cached.image), 10_000);
    });

test('a second pull downloads nothing, even after the token server has rejected everyone, and works offline', async () => {
  const { on, runtime } = await nodeWith();
  const { image, repository, served } = await publish({});
  const pullAgain = async (fault?: Fault) => {
    if (await runtime.imageStatus(image)) await runtime.removeImage(image);
    repository.fault = fault;
    return on.pull(image);
  };
  // When Docker checks the image with the registry, it occasionally fetches a manifest again by itself.
  const downloads = () =>
    served()
      .filter(({ kind, headers }) => kind !== 'manifests' || !headers['user-agent']?.startsWith('docker/'))
      .map(({ path }) => path);
  assert.equal((await on.pull(image)).error, undefined);
  const first = downloads();

  assert.match((await pullAgain()).pulled, /Source: the image cache, after a check/);
  const rejecting = when(
    ({ kind }) => kind === 'token',
    (_, response) => reject(response, 401, 'UNAUTHORIZED'),
  );
  assert.match((await pullAgain(rejecting())).error ?? '', /authoriz/i);
  assert.match((await pullAgain(OFFLINE)).pulled, /Source: the image cache, because the pull/);
  assert.deepEqual(downloads(), first);
});

test('offline, a runtime can do without the parts of an index that are not in the cache', async () => {
  const { on, runtime } = await nodeWith();
  const { image, repository } = await publish({});
  await on.pull(image);
  await runtime.removeImage(image);

  // Docker 29 also asks for the attestations, which older runtimes leave out. This does the same.
  const { manifests } = JSON.parse(String(repository.files.get('1')?.body)) as {
    manifests: { digest: string }[];
  };
  const pullImage = runtime.pullImage.bind(runtime);
  using _ = { [Symbol.dispose]: () => void (runtime.pullImage = pullImage) };
  runtime.pullImage = async (name, ...rest) => {
    const [, host, path, digest = ''] = /^(127[^/]+)\/(.+)@(.+)/.exec(name) ?? [];
    if (repository.files.get(digest)?.type.includes('index'))
      assert.ok((await fetch(`http://${host}/v2/${path}/manifests/${manifests[1]?.digest}`)).ok);
    return pullImage(name, ...rest);
  };

  repository.fault = OFFLINE;
  assert.match((await on.pull(image)).pulled, /Source: the image cache, because the pull/);
});

test('a pull does not wait for a layer that the node already has, but the cache gets it too', async () => {
  const { on, off } = await nodeWith();
  const base = await randomLayer(200_000);
  await off.pull((await publish({}, [base])).image);
  const fault = when((request) => isLayer(request) && Number(request.body?.length) > 200_000, holding(8000));
  const { image } = await publish({ fault }, [base]);

  const { error, seconds } = await on.pull(image);
  assert.ok(error === undefined && seconds < 8, error ?? `${seconds} s`);
  await eventually('the image is cached', () => isCached(on.cache, image), 20_000);
});

test('a cached image does not wait for a slow download that bypasses the cache', async () => {
  const { on, off, runtime } = await nodeWith();
  const { image } = await publish({});
  await on.pull(image);
  await runtime.removeImage(image);

  const link = Promise.withResolvers<void>();
  const slow = await publish({ layers: 4, fault: when(isLayer, (_, __, usual) => link.promise.then(usual)) });
  const download = off.pull(slow.image);
  await eventually(
    'three layers are requested',
    () => slow.repository.log.filter(isLayer).length >= 3,
    10_000,
  );
  const found = await Promise.race([on.pull(image), delay(20_000, undefined, { ref: false })]);
  link.resolve();
  assert.match(found?.pulled ?? 'it is still waiting', /Source: the image cache/);
  assert.equal((await download).error, undefined);
});

test('after a stall, the runtime gets its turn and waits longer', async () => {
  const { on } = await nodeWith();
  const { image } = await publish({ layers: 1, fault: when(isLayer, holding(1.25 * DEADLINE_MS)) });
  assert.match((await on.pull(image)).error ?? '', /made no progress for 12 s/);
  const { error, skipped } = await on.pull(image);
  assert.deepEqual([error, skipped], [undefined, 'Skipped the image cache: the previous attempt stalled']);
});

test('a name, a token realm or a redirect does not lead the cache to loopback', async () => {
  const { on } = await nodeWith();
  const scope = (path: string) => `scope="repository:${path.split('/').slice(2, 4).join('/')}:pull"`;
  const toRealm: Fault = ({ path }, response) =>
    response
      .writeHead(401, { 'www-authenticate': `Bearer realm="https://loopback.example/token",${scope(path)}` })
      .end();
  const toLoopback: Fault = ({ path }, response) => redirect(response, `https://loopback.example${path}`);
  const atRegistry = (fault: Fault) => ({
    registry: 'registry.example',
    fault: when(({ host }) => host === 'registry.example', fault),
  });

  for (const situation of [{ registry: 'loopback.example' }, atRegistry(toRealm), atRegistry(toLoopback)]) {
    const { image, repository } = await publish(situation);
    await on.pull(image);
    // Here, unlike in a lab, the runtime shares the loopback interface.
    const fromCache = repository.log.filter(({ headers }) => headers['user-agent'] === 'kubelab');
    assert.deepEqual(
      fromCache.filter(({ host }) => host === 'loopback.example').map(({ path }) => path),
      [],
    );
    assert.equal(fromCache.length > 0, situation.registry !== 'loopback.example');
  }
});
