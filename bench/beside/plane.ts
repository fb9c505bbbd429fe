import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { type Part, PROGRAM_NAMES } from '@kubelab/lab/plan';
import { kubelabCommand } from '@kubelab/lab/self';
import { createAuthority, createServiceAccountKeys, issueCertificate, kubeconfigText } from '@kubelab/pki';
import { endProcess } from '@kubelab/rpc/testing';
import { UPSTREAM_DIR } from '../../tests/support/upstream.ts';
import { type Identity, Wire } from './wire.ts';

export type Side = 'ours' | 'theirs';
type Flags = Readonly<Record<string, string | number | boolean>>;

const START_MS = 120_000;
const STOP_MS = 5000;
const LOG_CHARACTERS_MAX = 300;

/**
 * The environment variables that `./kubelab` sets for every process. They enable Node's compile cache and
 * limit malloc to one arena.
 */
const KUBELAB_ENVIRONMENT = {
  NODE_COMPILE_CACHE: fileURLToPath(new URL('../../node_modules/.cache/kubelab', import.meta.url)),
  MALLOC_ARENA_MAX: '1',
};

/**
 * Flags that lift upstream's client-side rate limits. The defaults are 50 requests per second for the
 * scheduler and 20 for the controllers.
 */
const UNLIMITED = { 'kube-api-qps': 10_000, 'kube-api-burst': 10_000 };

const running = new Set<ChildProcess>();

// Kill all child processes when the benchmark exits, for whatever reason.
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/**
 * Runs etcd and an API server on the loopback interface, using either kubelab's or upstream's implementation.
 * Both implementations get the same flags, and use TLS as they would in a lab.
 */
export class Plane {
  readonly wire: Wire;
  readonly #side: Side;
  readonly #folder: string;
  readonly #ports: Readonly<Record<'client' | 'peer' | 'rest' | 'grpc', number>>;
  readonly #children = new Map<Part, ChildProcess>();

  private constructor(side: Side, folder: string, ports: readonly number[], identity: Identity) {
    const [client = 0, peer = 0, rest = 0, grpc = 0] = ports;
    this.#side = side;
    this.#folder = folder;
    this.#ports = { client, peer, rest, grpc };
    this.wire = new Wire(loopback(rest), identity);
  }

  /**
   * Creates the certificates without starting anything. All components share one administrator certificate.
   */
  static async prepare(side: Side): Promise<Plane> {
    const folder = await mkdtemp(join(tmpdir(), 'kubelab-bench-beside-'));
    const ports = [await freePort(), await freePort(), await freePort(), await freePort()];
    const authority = await createAuthority('bench', Date.now());
    const admin = { commonName: 'bench', organizations: ['system:masters'], ipAddresses: ['127.0.0.1'] };
    const client = await issueCertificate(authority, { ...admin, usages: ['server', 'client'] }, Date.now());
    const ca = authority.cert;
    const plane = new Plane(side, folder, ports, { ca, ...client });
    const server = loopback(plane.#ports.rest);
    const { privateKey, publicKey } = await createServiceAccountKeys();
    const kubeconfig = kubeconfigText({ cluster: 'bench', server, user: 'bench', ca, client });
    for (const [name, text] of Object.entries({ ca, ...client, privateKey, publicKey, kubeconfig }))
      await writeFile(join(folder, name), text, { mode: 0o600 });
    return plane;
  }

  /** Starts etcd and the API server. Resolves when the API server accepts pods in the `default` namespace. */
  async start(): Promise<void> {
    const { client, peer, rest, grpc } = this.#ports;
    const [ca, cert, key] = [this.#file('ca'), this.#file('cert'), this.#file('key')];
    const peerUrl = `http://127.0.0.1:${peer}`;
    this.#spawn('etcd', {
      name: 'bench',
      'data-dir': this.#file('data'),
      'listen-client-urls': loopback(client),
      'advertise-client-urls': loopback(client),
      'listen-peer-urls': peerUrl,
      'initial-advertise-peer-urls': peerUrl,
      'initial-cluster': `bench=${peerUrl}`,
      'cert-file': cert,
      'key-file': key,
      'trusted-ca-file': ca,
      'client-cert-auth': true,
    });
    this.#spawn('apiserver', {
      'bind-address': '127.0.0.1',
      'secure-port': rest,
      'etcd-servers': loopback(client),
      'etcd-cafile': ca,
      'etcd-certfile': cert,
      'etcd-keyfile': key,
      'client-ca-file': ca,
      'tls-cert-file': cert,
      'tls-private-key-file': key,
      'service-cluster-ip-range': '10.96.0.0/16',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-key-file': this.#file('publicKey'),
      'service-account-signing-key-file': this.#file('privateKey'),
      'authorization-mode': 'Node,RBAC',
      // Do not taint new nodes, because no controller is running to remove the taint.
      'disable-admission-plugins': 'TaintNodesByCondition',
      ...(this.#side === 'ours'
        ? { 'grpc-port': grpc }
        : { 'advertise-address': '127.0.0.1', 'endpoint-reconciler-type': 'none' }),
    });
    await this.until('the API server is ready', () => this.wire.send('GET', '/readyz'));
    const account = { metadata: { name: 'default' } };
    await this.until('the default namespace exists', () =>
      this.wire.send('POST', '/api/v1/namespaces/default/serviceaccounts', account),
    );
  }

  /**
   * Starts a component that connects to the API server. kubelab's components use the gRPC port, as they do in
   * a lab.
   */
  add(part: 'scheduler' | 'controller-manager', flags: Flags = {}): void {
    const plugins = part === 'scheduler' ? {} : { 'flex-volume-plugin-dir': this.#file('plugins') };
    this.#spawn(part, {
      kubeconfig: this.#file('kubeconfig'),
      'leader-elect': false,
      'bind-address': '127.0.0.1',
      'secure-port': 0,
      ...flags,
      ...(this.#side === 'ours'
        ? { master: `grpcs://127.0.0.1:${this.#ports.grpc}` }
        : { ...UNLIMITED, ...plugins }),
    });
  }

  /** Returns an administrator's client, which the caller must close. */
  async client(): Promise<KubeClient> {
    const config = await loadKubeconfig(this.#file('kubeconfig'), { userAgent: 'kubelab-bench' });
    return createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  }

  pidsOf(parts: readonly Part[]): number[] {
    return parts.flatMap((part) => this.#children.get(part)?.pid ?? []);
  }

  /**
   * Retries until `attempt` succeeds. If a component exits in the meantime, throws an error that includes the
   * end of that component's log.
   */
  async until(what: string, attempt: () => Promise<unknown>): Promise<void> {
    const findEnded = () => [...this.#children].find(([, child]) => child.exitCode !== null)?.[0];
    await eventually(what, () => findEnded() !== undefined || attempt().then(() => true), START_MS);
    const ended = findEnded();
    if (ended === undefined) return;
    const log = await readFile(this.#file(`${ended}.log`), 'utf8');
    throw new Error(`${ended} (${this.#side}) has exited: ${log.trim().slice(-LOG_CHARACTERS_MAX)}`);
  }

  /**
   * Stops all components. kubelab's components get SIGTERM, so that they can write their profiles under
   * `NODE_OPTIONS=--cpu-prof`.
   */
  async stop(): Promise<void> {
    this.wire.close();
    for (const child of [...this.#children.values()].reverse()) {
      const late = setTimeout(() => child.kill('SIGKILL'), STOP_MS);
      await endProcess(child, this.#side === 'ours' ? 'SIGTERM' : 'SIGKILL');
      clearTimeout(late);
    }
    await rm(this.#folder, { recursive: true, force: true });
  }

  #spawn(part: Part, flags: Flags): void {
    const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const isOurs = this.#side === 'ours';
    const { command, args } = isOurs
      ? kubelabCommand([part === 'etcd' ? 'etcd-lite' : part, ...words])
      : { command: join(UPSTREAM_DIR, PROGRAM_NAMES[part]), args: words };
    const log = openSync(this.#file(`${part}.log`), 'a');
    const env = isOurs ? { ...KUBELAB_ENVIRONMENT, ...process.env } : process.env;
    const child = spawn(command, args, { stdio: ['ignore', log, log], env });
    this.#children.set(part, child);
    running.add(child);
    child.once('close', () => running.delete(child));
    closeSync(log);
  }

  #file(name: string): string {
    return join(this.#folder, name);
  }
}

function loopback(port: number): string {
  return `https://127.0.0.1:${port}`;
}
