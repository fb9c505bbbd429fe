/**
 * A stand-in for Docker Hub and one other registry, built on Debian's `docker-registry`. A lab reaches it
 * through a proxy that rejects every other host, so no pull leaves the machine. Needs root.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually } from '@kubelab/component-base/testing';
import { freePort } from '@kubelab/lab/folder';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { execute, must } from './lab.ts';
import { findBusybox, pushTestImage } from './test-image.ts';

const HOSTS = ['registry-1.docker.io', 'registry.example', 'auth.example', 'blobs.example'];
/** Repositories below `ada/` are private, and need this login. */
export const LOGIN = { username: 'ada', password: 's3cret' };

export function publicRegistryUnavailable(): string | false {
  if (process.getuid?.() !== 0) return 'the registry needs an address of its own, which needs root';
  if (findBusybox() === undefined) return 'no static busybox is installed';
  return spawnSync('docker-registry', ['--version']).status !== 0 && 'docker-registry is not installed';
}

export class PublicRegistry {
  /** `limited` rejects downloads of manifests with 429, and `stalled` sends only the start of each blob. */
  mode: 'online' | 'offline' | 'limited' | 'stalled' = 'online';
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** The configuration file for `kubelab up --config`. */
  config = '';
  /** The requests with credentials that have arrived at the target of a redirect. */
  leaks = 0;
  #counts = { pulls: 0, bytes: 0 };
  #port = 0;
  #linkFreeAtMs = 0;
  readonly #cleanup = new AsyncDisposableStack();

  async start(): Promise<this> {
    const folder = await mkdtemp(join(tmpdir(), 'kubelab-registry-'));
    this.#cleanup.defer(() => rm(folder, { recursive: true, force: true }));
    await this.#startStorage(folder);

    const authority = await createAuthority('public registry', Date.now());
    const names = { commonName: 'registry', dnsNames: HOSTS, usages: ['server'] } as const;
    const front = https.createServer(
      await issueCertificate(authority, names, Date.now()),
      (...args) => void this.#serve(...args).catch(() => args[1].destroy()),
    );

    // Nodes cannot reach the host's 127.0.0.1. This range is reserved for benchmarks.
    const address = `198.18.${(process.pid >> 8) % 256}.${process.pid % 256}`;
    must('ip', await execute('ip', ['address', 'replace', `${address}/32`, 'dev', 'lo']));
    this.#cleanup.defer(
      async () => void (await execute('ip', ['address', 'del', `${address}/32`, 'dev', 'lo'])),
    );

    const proxy = http.createServer((_, response) => response.writeHead(403).end());
    proxy.on('connect', ({ url = '' }, socket) => {
      socket.on('error', () => socket.destroy());
      this.#cleanup.defer(() => void socket.destroy());
      if (!HOSTS.includes(url.replace(/:443$/, '')))
        return void socket.end('HTTP/1.1 502 Bad Gateway\r\n\r\n');
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      front.emit('connection', socket);
    });
    await once(proxy.listen(0, address), 'listening');
    this.#cleanup.defer(() => proxy.close().closeAllConnections());

    const url = `http://${address}:${(proxy.address() as AddressInfo).port}`;
    const registries = { certificates: ['./ca.pem'], proxy: { http: url, https: url } };
    this.config = join(folder, 'lab.yaml');
    await writeFile(join(folder, 'ca.pem'), authority.cert);
    await writeFile(this.config, JSON.stringify({ registries }));
    return this;
  }

  stop(): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  /** Publishes a web server as `<repository>:1` on both registries. Publishing it again moves the tag. */
  publish(repository: string, fillBytes = 16): Promise<void> {
    return pushTestImage(this.#port, repository, findBusybox() ?? '', fillBytes);
  }

  /**
   * Returns what was downloaded since the last call. As on Docker Hub, a pull is a download of a manifest.
   */
  takeCounts(): { readonly pulls: number; readonly bytes: number } {
    const counts = this.#counts;
    this.#counts = { pulls: 0, bytes: 0 };
    return counts;
  }

  async #startStorage(folder: string): Promise<void> {
    this.#port = await freePort();
    const storage = { filesystem: { rootdirectory: join(folder, 'data') } };
    const settings = { version: 0.1, storage, http: { addr: `127.0.0.1:${this.#port}` } };
    await writeFile(join(folder, 'registry.yaml'), JSON.stringify(settings));

    const child = spawn('docker-registry', ['serve', join(folder, 'registry.yaml')], { stdio: 'ignore' });
    const exited = once(child, 'exit');
    this.#cleanup.defer(async () => void (child.kill() && (await exited)));
    const responds = () =>
      fetch(`http://127.0.0.1:${this.#port}/v2/`).then(
        ({ ok }) => ok,
        () => false,
      );
    await eventually('the registry responds', responds, 30_000, 100);
  }

  async #serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const { method, headers, url: path = '' } = request;
    const [, repository = '', kind] = /^\/v2\/(.+)\/(manifests|blobs)\//.exec(path) ?? [];
    const reject = (status: number, code: string, more = {}) =>
      void response
        .writeHead(status, { 'content-type': 'application/json', ...more })
        .end(JSON.stringify({ errors: [{ code, message: code.toLowerCase() }] }));
    if (this.mode === 'offline') return void response.destroy();

    if (headers.host === 'auth.example') {
      const isKnown = headers.authorization === `Basic ${btoa(`${LOGIN.username}:${LOGIN.password}`)}`;
      if (method !== 'GET') return reject(404, 'UNSUPPORTED');
      if (headers.authorization !== undefined && !isKnown) return reject(401, 'UNAUTHORIZED');
      return void response.end(JSON.stringify({ token: isKnown ? 'ada' : 'anonymous' }));
    }

    if (headers.host === 'blobs.example') this.leaks += Number(headers.authorization !== undefined);
    else {
      const tokens = repository.startsWith('ada/') ? ['Bearer ada'] : ['Bearer ada', 'Bearer anonymous'];
      const challenge = {
        'www-authenticate': 'Bearer realm="https://auth.example/token",service="registry"',
      };
      if (!tokens.includes(headers.authorization ?? '')) return reject(401, 'UNAUTHORIZED', challenge);
      if (kind === 'blobs')
        return void response.writeHead(307, { location: `https://blobs.example${path}` }).end();
    }

    const isPull = kind === 'manifests' && method === 'GET';
    if (isPull && this.mode === 'limited') return reject(429, 'TOOMANYREQUESTS');
    this.#counts.pulls += Number(isPull);

    const forwarded = http.request({ host: '127.0.0.1', port: this.#port, method, path, headers }).end();
    const [answer] = (await once(forwarded, 'response')) as [http.IncomingMessage];
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    await pipeline(answer, (chunks) => this.#link(chunks, response), response);
  }

  /** Passes the data on at the speed of a link that all downloads share. */
  async *#link(chunks: AsyncIterable<Buffer>, response: http.ServerResponse): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      if (this.mode === 'stalled' && chunk.length > 10_000) {
        response.flushHeaders();
        return void (await once(response, 'close'));
      }
      const now = performance.now();
      this.#linkFreeAtMs =
        Math.max(this.#linkFreeAtMs, now - 50) + (1000 * chunk.length) / this.bytesPerSecond;
      if (this.#linkFreeAtMs > now) await delay(this.#linkFreeAtMs - now);
      this.#counts.bytes += chunk.length;
      yield chunk;
    }
  }
}
