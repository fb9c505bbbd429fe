import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { Agent, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from 'node:tls';
import { FakeKubeClient } from '@kubelab/client/testing';
import { Metrics, realClock, silentLogger } from '@kubelab/component-base';
import { connectChannels } from '@kubelab/streams';
import { createAuthority, issueCertificate, type KeyPair } from '@kubelab/pki';
import type { ContainerConfig, StreamIo } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { Authorizer, subresourcesOf } from './authorizer.ts';
import { logQuery } from './logs.ts';
import { MetricsEndpoints } from './metrics/endpoints.ts';
import { startServer } from './server.ts';

const identity = { name: 'web', namespace: 'default', uid: 'u1' };
const pod: PodObject = {
  metadata: { ...identity, resourceVersion: '1', creationTimestamp: '' },
  spec: {
    containers: [{ name: 'app', resources: { requests: { cpu: '250m', memory: '64Mi' } } }, { name: 'late' }],
  },
  status: {
    containerStatuses: [
      {
        name: 'app',
        containerID: 'hollow://1',
        image: 'i',
        imageID: '',
        ready: true,
        restartCount: 0,
        state: { running: { startedAt: '2026-01-01T00:00:00Z' } },
      },
    ],
  },
};
const namespaces = { hostNetwork: false, hostPid: false, hostIpc: false, sharePid: false };

/** A hollow runtime whose exec echoes its input, for testing the streaming protocol. */
class EchoRuntime extends HollowRuntime {
  override async exec(...args: unknown[]): Promise<never> {
    const [, command, , io] = args as [string, string[], boolean, StreamIo];
    io.stdout?.write(`${command.join(' ')}: `);
    for await (const chunk of io.stdin ?? []) io.stdout?.write(chunk);
    // the exit code; cast because a hollow runtime's exec is declared to never return
    return Number(command[1]) as never;
  }
}

describe('the kubelet’s port', () => {
  let folder: string;
  let server: Server;
  let port: number;
  let ca: KeyPair;
  let apiServer: KeyPair;
  let stranger: KeyPair;
  let forged: KeyPair;
  let client: FakeKubeClient;
  let isSyncing = true;
  const logged: string[] = [];

  before(async () => {
    const now = Date.now();
    folder = await mkdtemp(join(tmpdir(), 'kubelet-server-'));
    ca = await createAuthority('ca', now);
    const otherCa = await createAuthority('ca', now);
    const issue = (authority: KeyPair, commonName: string, organizations: string[]) =>
      issueCertificate(authority, { commonName, organizations, usages: ['client'] }, now);
    apiServer = await issue(ca, 'kube-apiserver-kubelet-client', ['kubeadm:cluster-admins']);
    stranger = await issue(ca, 'system:node:node-2', ['system:nodes']);
    forged = await issue(otherCa, 'kube-apiserver-kubelet-client', ['system:masters']);
    const serving = await issueCertificate(
      ca,
      { commonName: 'node-1', dnsNames: ['node-1'], usages: ['server'] },
      now,
    );
    const file = async (name: string, text: string) => {
      await writeFile(join(folder, name), text);
      return join(folder, name);
    };
    client = new FakeKubeClient();
    client.raw = async <R>(_verb: string, path: string, body?: unknown) => {
      const { spec } = body as { spec: { token?: string; user?: string } };
      const status = path.endsWith('tokenreviews')
        ? { authenticated: spec.token !== 'wrong', user: { username: spec.token, groups: [] } }
        : { allowed: spec.user === 'friend' };
      return { status } as R;
    };
    const runtime = new EchoRuntime({ clock: realClock, podCidr: () => '10.244.1.0/24' });
    const sandbox = await runtime.runPodSandbox({
      pod: identity,
      attempt: 0,
      hostname: 'web',
      dns: undefined,
      hostAliases: [],
      namespaces,
      sysctls: {},
    });
    const config = {
      pod: identity,
      name: 'app',
      attempt: 0,
      image: 'i',
      hash: '',
      tty: false,
    } as ContainerConfig;
    await runtime.startContainer(await runtime.createContainer(sandbox.id, config));
    const metrics = new MetricsEndpoints({
      runtime,
      log: silentLogger,
      clock: realClock,
      nodeName: 'node-1',
      rootDir: folder,
      machine: { cpu: 4, memoryBytes: 2 ** 32 },
      startedAtMs: 0,
      metrics: new Metrics(),
      volumeUsage: async () => [],
      pods: () => [pod],
    });
    server = await startServer({
      metrics,
      checks: { syncloop: () => isSyncing },
      configuration: { maxPods: 20 },
      nodeLogs: { folder: join(folder, 'log'), removedPods: join(folder, 'log/removed-pods') },
      flags: { address: '127.0.0.1', port: 0, 'client-ca-file': await file('ca.crt', ca.cert) },
      certFile: await file('tls.crt', serving.cert),
      keyFile: await file('tls.key', serving.key),
      runtime,
      authorizer: new Authorizer({ client, clock: realClock, nodeName: 'node-1' }),
      clock: realClock,
      log: { ...silentLogger, info: (message) => void logged.push(message) },
      pods: () => [pod],
      find: (namespace, name) => (namespace === 'default' && name === 'web' ? pod : undefined),
      podIps: () => [],
    });
    port = (server.address() as AddressInfo).port;
  });
  after(async () => {
    server?.close();
    server?.closeAllConnections();
    await rm(folder, { recursive: true, force: true });
  });

  const tls = (identityOf?: KeyPair) => ({
    ca: ca.cert,
    servername: 'node-1',
    ...(identityOf === undefined ? {} : { cert: identityOf.cert, key: identityOf.key }),
  });

  function get(path: string, who?: KeyPair, token?: string): Promise<{ code: number; body: string }> {
    return new Promise((resolve, reject) => {
      const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
      const agent = new Agent({ ...tls(who), keepAlive: false });
      const req = request({ host: '127.0.0.1', port, path, agent, headers }, (response) => {
        let body = '';
        response.on('data', (chunk: Buffer) => {
          body += chunk.toString();
        });
        response.on('end', () => resolve({ code: response.statusCode ?? 0, body }));
      });
      req.on('error', reject);
      req.end();
    });
  }

  test('a new certificate is used for the next connection, and other files in its folder are ignored', async () => {
    const servedName = async () => {
      const socket = connect({ host: '127.0.0.1', port, ...tls() });
      await once(socket, 'secureConnect');
      const { subject } = socket.getPeerCertificate();
      socket.destroy();
      return subject.CN;
    };
    await writeFile(join(folder, 'kubelet.log'), 'a line\n');
    assert.equal(await servedName(), 'node-1');
    assert.deepEqual(logged, []);
    const next = await issueCertificate(
      ca,
      { commonName: 'renewed', dnsNames: ['node-1'], usages: ['server'] },
      Date.now(),
    );
    await writeFile(join(folder, 'tls.crt'), next.cert);
    assert.equal(await servedName(), 'node-1', 'the key is still the old one');
    await writeFile(join(folder, 'tls.key'), next.key);
    assert.deepEqual([await servedName(), await servedName()], ['renewed', 'renewed']);
    assert.deepEqual(logged, ['serving certificates reloaded']);
  });

  test('serves the files in the node’s log folder, and the log of a service', async () => {
    await mkdir(join(folder, 'log/web'), { recursive: true });
    await writeFile(join(folder, 'log/web/web.log'), 'one\ntwo\nthree\n');
    await symlink('/etc/passwd', join(folder, 'log/elsewhere'));
    assert.match((await get('/logs/', apiServer)).body, /<a href="web\/">web\/<\/a>/);
    assert.equal((await get('/logs/web/web.log', apiServer)).body, 'one\ntwo\nthree\n');
    assert.equal((await get('/logs/?query=web&tailLines=1', apiServer)).body, 'three\n');
    assert.equal((await get('/logs/?query=web&pattern=t', apiServer)).body, 'two\nthree\n');
    for (const path of ['elsewhere', '..%2Ftls.key', 'none'])
      assert.equal((await get(`/logs/${path}`, apiServer)).code, 404, path);
    assert.equal((await get('/logs/?query=/web/web.log', apiServer)).body, 'one\ntwo\nthree\n');
    assert.match((await get('/logs/?query=web&boot=0', apiServer)).body, /logs to a file/);
    assert.equal((await get('/logs/?query=../tls.key', apiServer)).code, 404);
    for (const query of ['query', 'query=/web/web.log&tailLines=1'])
      assert.equal((await get(`/logs/?${query}`, apiServer)).code, 400, query);
    assert.match(
      (await get('/logs/?query=kubelet&boot=0', apiServer)).body,
      /has no journal.*--init systemd/,
    );
  });

  test('ACCESS-1 the kubelet API admits the API server and authorized users, and returns 401 or 403 to others', async () => {
    const cases: [string, number, KeyPair | undefined, string | undefined][] = [
      ['the API server', 200, apiServer, undefined],
      ['nobody', 401, undefined, undefined],
      ['another node', 403, stranger, undefined],
      ['a certificate of another CA', 401, forged, undefined],
      ['a token the API does not know', 401, undefined, 'wrong'],
      ['an unauthorized token', 403, undefined, 'somebody'],
      ['an authorized token', 200, undefined, 'friend'],
    ];
    for (const [title, want, who, token] of cases) {
      for (const path of ['/pods', '/healthz', '/healthz/ping', '/metrics/slis'])
        assert.equal((await get(path, who, token)).code, want, `${title}: ${path}`);
    }
    assert.deepEqual(
      ['/stats/summary', '/metrics', '/exec/a/b/c', '/pods', '/configz?x', '/logs/a', '/runningpods/'].map(
        subresourcesOf,
      ),
      [
        ['stats'],
        ['metrics'],
        ['proxy'],
        ['pods', 'proxy'],
        ['configz', 'proxy'],
        ['log'],
        ['pods', 'proxy'],
      ],
    );
  });

  test('/healthz runs the checks, and /metrics/slis reports their results', async () => {
    assert.deepEqual(await get('/healthz/syncloop', apiServer), { code: 200, body: 'ok' });
    assert.match((await get('/healthz?verbose', apiServer)).body, /^\[\+\]ping ok\n/);
    isSyncing = false;
    assert.equal((await get('/healthz', apiServer)).code, 500);
    isSyncing = true;
    const { body } = await get('/metrics/slis', apiServer);
    assert.match(body, /^kubernetes_healthcheck\{name="syncloop",type="healthz"\} 0$/m);
  });

  test('the kubelet serves its configuration at /configz and its running pods at /runningpods', async () => {
    const page = async (path: string) => JSON.parse((await get(path, apiServer)).body);
    assert.deepEqual(await page('/configz'), { kubeletconfig: { maxPods: 20 } });
    const { items } = await page('/runningpods/');
    assert.deepEqual([items[0].metadata.name, items[0].spec.containers[0].name], ['web', 'app']);
  });

  test('serves logs, or an error for kubectl if there are none', async () => {
    const logs = (container: string, query = '') =>
      get(`/containerLogs/default/web/${container}${query}`, apiServer);
    const text = 'hollow container app of pod default/web: no process, no output\n';
    assert.deepEqual(await logs('app'), { code: 200, body: text });
    assert.match(
      (await logs('app', '?timestamps=true')).body,
      /^[\d-]{10}T[\d:]{8}\.\d{9}Z hollow container app /,
    );
    assert.deepEqual(await logs('app', '?limitBytes=6'), { code: 200, body: 'hollow' });
    assert.deepEqual(await logs('late'), {
      code: 400,
      body: 'container "late" in pod "web" is waiting to start: ContainerCreating',
    });
    assert.deepEqual(await logs('app', '?previous=true'), {
      code: 400,
      body: 'previous terminated container "app" in pod "web" not found',
    });
    assert.equal((await logs('none')).code, 404);
    assert.equal((await get('/containerLogs/default/gone/app', apiServer)).code, 404);
    assert.equal((await logs('app', '?tailLines=x')).code, 400);
  });

  test('log query parameters are parsed into log options', () => {
    const query = (text: string) => logQuery(new URLSearchParams(text), 100_000).options;
    assert.deepEqual(query('follow=true&tailLines=5&sinceSeconds=10&timestamps=true'), {
      follow: true,
      timestamps: true,
      tailLines: 5,
      sinceMs: 90_000,
    });
    assert.equal(query('sinceTime=1970-01-01T00:00:01Z').sinceMs, 1_000);
  });

  test("metrics and stats report a hollow container's resource requests as its usage", async () => {
    const page = (path: string) => get(path, apiServer);
    const resource = await page('/metrics/resource');
    assert.match(
      resource.body,
      /^container_memory_working_set_bytes\{container="app",namespace="default",pod="web"\} 67108864 \d+$/m,
    );
    const cadvisor = await page('/metrics/cadvisor');
    assert.match(cadvisor.body, /^container_cpu_usage_seconds_total\{container="app",.*cpu="total"\} \d/m);
    assert.match(cadvisor.body, /^machine_cpu_cores 4$/m);
    assert.match((await page('/metrics')).body, /^kubelet_node_name\{node="node-1"\} 1$/m);
    assert.match((await page('/metrics')).body, /^kubelet_http_requests_total\{.*path="metrics".*\} \d+$/m);
    await page('/made-up');
    assert.match((await page('/metrics')).body, /^kubelet_http_requests_total\{.*path="other".*\} \d+$/m);
    assert.equal((await page('/metrics/probes')).code, 200);
    assert.equal((await page('/metrics/none')).code, 404);
    const { node, pods } = JSON.parse((await page('/stats/summary')).body);
    assert.equal(node.cpu.usageNanoCores, 250_000_000);
    assert.equal(pods[0].containers[0].memory.workingSetBytes, 2 ** 26);
  });

  async function exec(path: string, who?: KeyPair): Promise<string[]> {
    const frames: string[] = [];
    const session = await connectChannels(`wss://127.0.0.1:${port}${path}`, {
      ...tls(who),
      onFrame: ({ channel, payload }) => frames.push(`${channel}${Buffer.from(payload).toString()}`),
    });
    session.sendStdin('typed');
    session.closeStdin();
    await session.closed;
    return frames;
  }

  test("the kubelet's exec endpoint accepts a 100 kB command in the URL", async () => {
    const script = 'x'.repeat(100_000);
    const frames = await exec(
      `/exec/default/web/app?command=${script}&command=0&input=1&output=1`,
      apiServer,
    );
    assert.ok(frames.join('').includes(script));
  });

  test('exec over WebSocket carries stdin and stdout, and the exit code as a Status', async () => {
    const frames = await exec('/exec/default/web/app?command=exit&command=3&input=1&output=1', apiServer);
    assert.deepEqual(frames.slice(0, 2), ['1exit 3: ', '1typed']);
    assert.match(frames.at(-1) ?? '', /^3\{.*"reason":"NonZeroExitCode".*"message":"3"/);
    await assert.rejects(exec('/exec/default/web/app?command=id&output=1'), /401/);
    await assert.rejects(exec('/exec/default/web/late?command=id&output=1', apiServer), /404/);
    assert.equal((await get('/exec/default/web/app?command=id', apiServer)).code, 400);
  });
});
