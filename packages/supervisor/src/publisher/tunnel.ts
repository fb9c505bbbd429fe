/**
 * Carries TCP connections from the host into the network of a container lab, with HTTP CONNECT over mutual
 * TLS.
 */
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import type { Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { dial, pipeBothWays } from '@kubelab/component-base';
import { identityOf, type TlsFiles } from '@kubelab/lab/api';
import { parseAddress } from '@kubelab/lb';

/** Connects to an address in the lab. Resolves with undefined if that fails. */
export type Dial = (host: string, port: number) => Promise<Socket | undefined>;

/** Long enough for TCP to send a lost SYN again. */
const CONNECT_MS = 1500;
const TUNNEL_MS = 10_000;

export const dialDirectly: Dial = (host, port) => dial({ host, port, timeout: CONNECT_MS, noDelay: true });

/** Handles a CONNECT request. PUBLISH-2: only the lab's own user `kubelab:members` may open a tunnel. */
export async function serveTunnel(incoming: IncomingMessage, client: Socket): Promise<void> {
  client.on('error', () => client.destroy());
  const reject = (status: string) => void client.resume().end(`HTTP/1.1 ${status}\r\n\r\n`);
  if (identityOf(incoming) !== 'kubelab:members') return reject('403 Forbidden');

  const target = parseAddress(incoming.url ?? '');
  const backend = target && (await dialDirectly(target.host, target.port));
  if (backend === undefined) return reject('502 Bad Gateway');

  client.allowHalfOpen = true;
  client.setTimeout(0).write('HTTP/1.1 200 OK\r\n\r\n');
  pipeBothWays(client, backend);
}

/** Returns a function that connects through the tunnel on this loopback port. */
export function dialThroughTunnel(tunnelPort: number, tls: TlsFiles): Dial {
  const agent = new Agent({ secureContext: createSecureContext(tls) });
  return (host, port) =>
    new Promise((resolve) => {
      const path = `${host.includes(':') ? `[${host}]` : host}:${port}`;
      const options = { host: '127.0.0.1', port: tunnelPort, method: 'CONNECT', path, timeout: TUNNEL_MS };
      const outgoing = request({ ...options, agent });
      outgoing.once('connect', ({ statusCode }, socket, head) => {
        if (statusCode !== 200) return resolve(void socket.destroy());
        socket.allowHalfOpen = true;
        socket.setTimeout(0).setNoDelay().unshift(head);
        resolve(socket);
      });
      outgoing.once('timeout', () => outgoing.destroy());
      outgoing.on('error', () => resolve(undefined)).end();
    });
}
