import { once } from 'node:events';
import { createServer as createProxy, type Server as HttpServer } from 'node:http';
import { createServer, type Server } from 'node:https';
import { type AddressInfo, connect, type Server as AnyServer } from 'node:net';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { execute, must } from './lab.ts';
import { configOf, layerOf, sha256 } from './test-image.ts';

/**
 * Test servers that imitate a corporate network, with certificates from a private CA, a required login, and a
 * proxy.
 */

/** Returns this machine's address on the `docker0` bridge, which containers can reach. */
export async function addressForContainers(): Promise<string> {
  const shown = must('ip', await execute('ip', ['-4', '-o', 'address', 'show', 'docker0']));
  return /inet ([\d.]+)/.exec(shown)?.[1] ?? '';
}

export interface PrivateServer {
  readonly server: Server;
  /** `address:port` */
  readonly host: string;
  /** The CA certificate. */
  readonly authority: string;
}

export async function startPrivateServer(address: string): Promise<PrivateServer> {
  const authority = await createAuthority('a company', Date.now());
  // Add `localhost` to the certificate. When npm connects to an IP address through a proxy, it expects that
  // name.
  const request = {
    commonName: 'server',
    ipAddresses: [address],
    dnsNames: ['localhost'],
    usages: ['server'],
  } as const;
  const server = createServer(await issueCertificate(authority, request, Date.now()));
  return { server, host: await listen(server, address), authority: authority.cert };
}

async function listen(server: AnyServer, address: string): Promise<string> {
  await once(server.listen(0, address).unref(), 'listening');
  return `${address}:${(server.address() as AddressInfo).port}`;
}

/**
 * Serves the tests' image as `web:gzip` and `web:zstd` to clients with this login (`user:password`), or to
 * all if there is none.
 */
export async function serveImages(
  { server }: { readonly server: HttpServer },
  busybox: string,
  login?: string,
): Promise<void> {
  const files = new Map<string, { readonly mediaType: string; readonly bytes: Buffer }>();
  const add = (mediaType: string, bytes: Buffer) => {
    const digest = `sha256:${sha256(bytes)}`;
    files.set(digest, { mediaType, bytes });
    return { mediaType, digest, size: bytes.length };
  };
  const mediaType = 'application/vnd.oci.image.manifest.v1+json';
  for (const [tag, compress] of Object.entries({ gzip: gzipSync, zstd: zstdCompressSync })) {
    // Random bytes make the layers differ, so that an engine has to unpack both.
    const layer = await layerOf(busybox, 16);
    const config = add('application/vnd.oci.image.config.v1+json', Buffer.from(configOf(layer)));
    const layers = [add(`application/vnd.oci.image.layer.v1.tar+${tag}`, compress(layer))];
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, config, layers }));
    add(mediaType, bytes);
    files.set(tag, { mediaType, bytes });
  }
  server.on('request', ({ url = '', headers }, response) => {
    const file = files.get(/([^/?]*)(?:\?|$)/.exec(url)?.[1] ?? '');
    if (login !== undefined && headers.authorization !== `Basic ${btoa(login)}`)
      response.writeHead(401, { 'www-authenticate': 'Basic realm="company"' }).end();
    else if (file === undefined) response.writeHead(url === '/v2/' ? 200 : 404).end();
    else
      response
        .writeHead(200, {
          'content-type': file.mediaType,
          'content-length': file.bytes.length,
          'docker-content-digest': `sha256:${sha256(file.bytes)}`,
        })
        .end(file.bytes);
  });
}

/**
 * Starts an HTTP proxy that allows CONNECT requests to `host` and rejects all other requests. `tunnels`
 * counts the opened tunnels.
 */
export async function startProxyTo(host: string): Promise<{ readonly url: string; tunnels: number }> {
  const [address = '', port] = host.split(':');
  const server = createProxy((_, response) => response.writeHead(403).end());
  const proxy = { url: `http://${await listen(server, address)}`, tunnels: 0 };
  server.on('connect', ({ url }, client) => {
    client.on('error', () => undefined);
    if (url !== host) return void client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    proxy.tunnels++;
    const target = connect(Number(port), address, () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    target.on('error', () => client.destroy());
    client.pipe(target).pipe(client);
  });
  return proxy;
}
