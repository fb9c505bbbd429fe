/**
 * Registries, mirrors, a token server, a blob server and a proxy, each with its own name and address, and
 * with faults that a test chooses for each repository. It changes `/etc/hosts` and the firewall, so it needs
 * a sandbox.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { pack } from 'tar-stream';
import { configOf, sha256 } from './test-image.ts';

export const HUB = 'registry-1.docker.io';
/**
 * The range is reserved for benchmarks. Packets to `silent` are dropped, and so is each first one to `far`.
 */
const ADDRESSES = {
  '198.18.0.1': [HUB, 'registry.example', 'other.example', 'auth.example', 'blobs.example', 'mirror.example'],
  '198.18.0.2': ['selfsigned.example'],
  '198.18.0.3': ['silent.example', 'silent-too.example'],
  '198.18.0.4': ['far.example'],
  '198.18.0.5': ['refusing.example'],
  '2001:db8::1': ['far.example'],
  '127.0.0.1': ['localhost', 'loopback.example'],
};
/** Its password needs percent-encoding. */
export const PROXY = 'ada:p%40ss@198.18.0.1:3128';
const OCI = 'application/vnd.oci.image';

export interface Request {
  readonly host: string;
  readonly method: string;
  readonly path: string;
  readonly query: string;
  readonly kind: 'token' | 'manifests' | 'blobs';
  /** What a healthy server would send. */
  readonly body: Buffer | undefined;
  readonly isLayer: boolean;
  readonly isProxied: boolean;
  readonly headers: http.IncomingHttpHeaders;
}

/**
 * Either responds itself, or changes the response's headers, waits or does nothing before the usual response.
 */
export type Fault = (request: Request, response: http.ServerResponse, usual: () => void) => unknown;

interface Repository {
  readonly files: Map<string, { readonly type: string; readonly body: Buffer }>;
  readonly log: (Request & { readonly response: http.ServerResponse })[];
  fault: Fault | undefined;
}

export class RegistryNetwork {
  /** The CA of all servers but `selfsigned.example`. */
  ca = '';
  readonly #repositories = new Map<string, Repository>();
  readonly #proxiedPorts = new Set<number | undefined>();

  async start(folder: string): Promise<this> {
    const run = (line: string, ...more: string[]) => execFileSync('sh', ['-ec', line, ...more]);
    const hosts = Object.entries(ADDRESSES).flatMap(([address, names]) =>
      names.map((name) => `${address} ${name}\n`),
    );
    await writeFile(join(folder, 'hosts'), hosts.join(''));
    run('mount --bind "$0" /etc/hosts', join(folder, 'hosts'));
    run('for last in 1 2 3 4 5; do ip address add 198.18.0.$last/32 dev lo; done');
    // Programs only look up IPv6 addresses if the machine has one. It has no route to the servers.
    run('ip address add 2001:db8:1::1/128 dev lo || true');
    run(`nft 'table ip faults { set seen { type inet_service; flags dynamic; }; chain in { type filter hook input priority 0;
      ip daddr 198.18.0.3 tcp dport 443 drop; ip daddr 198.18.0.4 tcp dport 443 tcp sport != @seen add @seen { tcp sport } drop; }; }'`);
    // A connection attempt fails after about 7 s, instead of the 15 s of Docker and the 30 s of containerd.
    run(
      'cd /proc/sys/net/ipv4; echo 2 >tcp_syn_retries; [ ! -f tcp_syn_linear_timeouts ] || echo 0 >tcp_syn_linear_timeouts',
    );

    const [trusted, unknown] = [
      await createAuthority('network', Date.now()),
      await createAuthority('other', Date.now()),
    ];
    this.ca = trusted.cert;
    const names = {
      commonName: 'server',
      dnsNames: Object.values(ADDRESSES).flat(),
      usages: ['server'],
    } as const;
    for (const address of ['198.18.0.1', '198.18.0.2', '198.18.0.4', '127.0.0.1']) {
      const pair = await issueCertificate(address === '198.18.0.2' ? unknown : trusted, names, Date.now());
      await listen(
        https.createServer(pair, (...args) => this.#serve(...args)),
        443,
        address,
      );
    }
    await listen(
      http.createServer((...args) => this.#serve(...args)),
      80,
      '198.18.0.1',
    );
    await listen(this.#createProxy(), 3128, '198.18.0.1');
    return this;
  }

  /**
   * Publishes `<repository>:1` on all registries, as an index with attestations like those of official
   * images.
   */
  publish(name: string, layers: readonly Buffer[], fault?: Fault): Repository {
    const files: Repository['files'] = new Map();
    const add = (type: string, body: Buffer) => {
      const digest = `sha256:${sha256(body)}`;
      files.set(digest, { type, body });
      return { mediaType: type, digest, size: body.length };
    };
    const json = (type: string, fields: object) =>
      add(`${OCI}.${type}.v1+json`, Buffer.from(JSON.stringify(fields)));
    const manifest = (type: string, fields: object) =>
      json(type, { schemaVersion: 2, mediaType: `${OCI}.${type}.v1+json`, ...fields });

    const settings = JSON.parse(configOf(Buffer.from(name))) as { architecture: string };
    const rootfs = { type: 'layers', diff_ids: layers.map((layer) => `sha256:${sha256(layer)}`) };
    const image = manifest('manifest', {
      config: json('config', { ...settings, author: name, rootfs, history: layers.map(() => ({})) }),
      layers: layers.map((layer) => add(`${OCI}.layer.v1.tar+gzip`, gzipSync(layer, { level: 0 }))),
    });
    const statement = add('application/vnd.in-toto+json', Buffer.from(JSON.stringify({ subject: name })));
    const attestation = manifest('manifest', {
      config: json('config', {
        os: 'unknown',
        architecture: 'unknown',
        rootfs: { type: 'layers', diff_ids: [statement.digest] },
      }),
      layers: [statement],
    });
    const annotations = {
      'vnd.docker.reference.type': 'attestation-manifest',
      'vnd.docker.reference.digest': image.digest,
    };
    const { digest } = manifest('index', {
      manifests: [
        { ...image, platform: { os: 'linux', architecture: settings.architecture } },
        { ...attestation, platform: { os: 'unknown', architecture: 'unknown' }, annotations },
      ],
    });
    files.set('1', files.get(digest) as never);

    const repository = { files, log: [], fault };
    this.#repositories.set(name, repository);
    return repository;
  }

  #serve(
    { headers, method = '', url = '', socket }: http.IncomingMessage,
    response: http.ServerResponse,
  ): void {
    const host = headers.host ?? '';
    const { pathname: path, search: query, searchParams } = new URL(url, 'https://server');
    const [, name = searchParams.get('scope')?.split(':')[1] ?? '', kind = 'token', reference = ''] =
      /^\/v2\/(.+)\/(manifests|blobs)\/(.+)/.exec(path) ?? [];
    const repository = this.#repositories.get(name);
    const file = repository?.files.get(reference);

    // Docker Hub and `other.example` need a token of their own, and Docker Hub keeps its blobs elsewhere.
    const usual = () => {
      if (path === '/token') return void response.end(JSON.stringify({ token: searchParams.get('service') }));
      if ([HUB, 'other.example'].includes(host) && headers.authorization !== `Bearer ${host}`) {
        const scope = name === '' ? '' : `,scope="repository:${name}:pull"`;
        response.setHeader(
          'www-authenticate',
          `Bearer realm="https://auth.example/token",service="${host}"${scope}`,
        );
        return reject(response, 401, 'UNAUTHORIZED');
      }
      if (path === '/v2/') return void response.end('{}');
      if (file === undefined) return reject(response, 404, 'MANIFEST_UNKNOWN');
      if (host === HUB && kind === 'blobs') return redirect(response, `https://blobs.example${path}`);

      if (!response.hasHeader('x-no-digest'))
        response.setHeader('docker-content-digest', `sha256:${sha256(file.body)}`);
      response
        .writeHead(200, { 'content-type': file.type, 'content-length': file.body.length })
        .end(file.body);
    };

    const isLayer = kind === 'blobs' && file?.type.includes('layer') === true;
    const isProxied = this.#proxiedPorts.has(socket.remotePort);
    const request = {
      host,
      method,
      path,
      query,
      kind: kind as Request['kind'],
      body: file?.body,
      isLayer,
      isProxied,
      headers,
    };
    repository?.log.push({ ...request, response });
    if (repository?.fault === undefined) usual();
    else void repository.fault(request, response, usual);
  }

  #createProxy(): http.Server {
    return http.createServer().on('connect', ({ url = '', headers }: http.IncomingMessage, client) => {
      client.on('error', () => client.destroy());
      if (headers['proxy-authorization'] !== `Basic ${btoa('ada:p@ss')}`)
        return void client.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');

      const server = connect(443, url.replace(/:443$/, ''), () => {
        const port = server.localPort;
        this.#proxiedPorts.add(port);
        server.once('close', () => this.#proxiedPorts.delete(port));
        client.write('HTTP/1.1 200 OK\r\n\r\n');
        client.pipe(server).pipe(client);
      });
      server.on('error', () => client.destroy());
    });
  }
}

async function listen(server: http.Server, port: number, address: string): Promise<void> {
  await once(server.listen(port, address).unref(), 'listening');
}

export function reject(response: http.ServerResponse, status: number, code: string): void {
  response.writeHead(status, { 'content-type': 'application/json' });
  response.end(JSON.stringify({ errors: [{ code, message: code.toLowerCase().replace('_', ' ') }] }));
}

export function redirect(response: http.ServerResponse, location: string): void {
  response.writeHead(307, { location }).end();
}

/** Returns a layer that no other image has. */
export function randomLayer(bytes = 50_000): Promise<Buffer> {
  const layer = pack();
  layer.entry({ name: randomBytes(8).toString('hex') }, randomBytes(bytes));
  layer.finalize();
  return buffer(layer);
}
