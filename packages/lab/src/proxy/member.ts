import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { request } from 'node:https';
import { connect } from 'node:tls';
import type { Duplex } from 'node:stream';
import type { ComponentOptions } from '@kubelab/component-base';
import {
  HEADER_BYTES_MAX,
  http,
  IDLE_CONNECTION,
  rejectMalformedRequest,
} from '@kubelab/component-base/http';
import { watchDeletion } from '../processes/watch-deletion.ts';
import { readTlsFiles } from '../request.ts';

const proxyFlags = {
  port: { type: 'number', required: true, description: 'the port on 127.0.0.1 to listen on' },
  server: { type: 'string', required: true, description: 'the URL of the API server, https://host:port' },
  'certificate-authority': {
    type: 'string',
    required: true,
    description: "the CA that signed the API server's certificate",
  },
  'client-certificate': {
    type: 'string',
    required: true,
    description: 'the certificate with which requests are sent',
  },
  'client-key': { type: 'string', required: true, description: 'the key of the client certificate' },
  'lab-folder': { type: 'string', description: "a lab's folder; the proxy exits when it is deleted" },
} as const;

/**
 * A proxy on the loopback interface that forwards requests with the administrator's credentials. For example,
 * `kubectl -s 127.0.0.1:N get node` works without a kubeconfig.
 *
 * LOOPBACK-1: to keep web pages from using the proxy, it rejects any request that has an `Origin` header, or
 * whose `Host` header is not the proxy's own loopback address and port.
 */
export const proxy: ComponentOptions<typeof proxyFlags> = {
  name: 'proxy',
  summary: 'Serves the API on loopback without credentials, as the administrator.',
  flags: proxyFlags,
  async start({ flags, clock, log, onStop, stop }) {
    const tls = await readTlsFiles(
      flags['certificate-authority'],
      flags['client-certificate'],
      flags['client-key'],
    );
    const target = new URL(flags.server);
    const identity = { host: target.hostname, port: Number(target.port), ...tls };
    // Upgraded connections are tracked here, because the HTTP server stops tracking them.
    const tunnels = new Set<Duplex>();
    const server = http.createServer(
      { ...IDLE_CONNECTION, maxHeaderSize: HEADER_BYTES_MAX },
      (incoming, response) => {
        if (isForeign(incoming, flags.port)) refuse(response);
        else forward(incoming, response);
      },
    );
    server.on('clientError', rejectMalformedRequest);
    server.on('upgrade', (incoming: IncomingMessage, socket: Duplex, head: Buffer) => {
      if (isForeign(incoming, flags.port)) socket.end('HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n');
      else tunnel(incoming, socket, head);
    });
    server.requestTimeout = 0;
    await once(server.listen(flags.port, '127.0.0.1'), 'listening');
    onStop(() => {
      server.close().closeAllConnections();
      for (const socket of tunnels) socket.destroy();
    });
    if (flags['lab-folder'] !== undefined) onStop(watchDeletion(flags['lab-folder'], { clock, log }, stop));
    log.info('proxying', { port: flags.port, server: flags.server });

    function forward(incoming: IncomingMessage, response: ServerResponse): void {
      const { url: path, method, headers } = incoming;
      const outgoing = request(
        { ...identity, path, method, headers: { ...headers, host: target.host } },
        (answer) => {
          response.writeHead(answer.statusCode ?? 502, answer.headers);
          response.flushHeaders();
          answer.pipe(response);
        },
      );
      outgoing.on('error', () =>
        response.headersSent
          ? response.destroy()
          : response.writeHead(502).end('no API server is responding\n'),
      );
      response.on('close', () => outgoing.destroy());
      incoming.pipe(outgoing);
    }

    function tunnel(incoming: IncomingMessage, socket: Duplex, head: Buffer): void {
      const upstream = connect({ ...identity, ALPNProtocols: ['http/1.1'] }, () => {
        upstream.write(`${incoming.method} ${incoming.url} HTTP/1.1\r\n${rawHeaders(incoming)}\r\n`);
        upstream.write(head);
        socket.pipe(upstream).pipe(socket);
      });
      const end = () => {
        socket.destroy();
        upstream.destroy();
      };
      for (const side of [socket, upstream]) side.on('error', end).on('close', end);
      tunnels.add(socket.once('close', () => tunnels.delete(socket)));
    }
  },
};

/**
 * Detects requests from web pages. Browsers send an Origin header or a different Host, and kubectl does
 * neither.
 */
export function isForeign({ headers }: Pick<IncomingMessage, 'headers'>, port: number): boolean {
  return (
    headers.origin !== undefined ||
    ![`127.0.0.1:${port}`, `localhost:${port}`, `[::1]:${port}`].includes(headers.host ?? '')
  );
}

function refuse(response: ServerResponse): void {
  response
    .writeHead(403, { 'content-type': 'text/plain' })
    .end('requests from web pages and for other hosts are rejected\n');
}

function rawHeaders({ rawHeaders }: IncomingMessage): string {
  let text = '';
  for (let i = 0; i < rawHeaders.length; i += 2) text += `${rawHeaders[i]}: ${rawHeaders[i + 1]}\r\n`;
  return text;
}
