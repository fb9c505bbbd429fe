import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { harmless } from '@kubelab/component-base/errors';
import { servingCertificate } from './envtest.ts';

const closed = harmless('the browser sees the closed connection');

/**
 * Simulates the port forwarding of GitHub Codespaces on loopback: `https://class-PORT.DOMAIN` leads to that
 * port. Host becomes `localhost:PORT`, and so does an Origin that is the forwarded URL's own. Every other
 * host name serves an empty page.
 */
export async function startCodespaceProxy() {
  const server = createServer(await servingCertificate());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const domain = `codespaces.localhost:${(server.address() as AddressInfo).port}`;
  const proxy = {
    env: { CODESPACE_NAME: 'class', GITHUB_CODESPACES_PORT_FORWARDING_DOMAIN: domain },
    foreignUrl: `https://neighbour.${domain}/`,
    /** The scheme of the rewritten Origin. Users of Codespaces have reported both. */
    scheme: 'https',
    close: () => server.close().closeAllConnections(),
  };
  const rewrite = ({ headers, method, url: path }: IncomingMessage) => {
    const port = Number(/^class-(\d+)\./.exec(headers.host ?? '')?.[1]);
    const host = `localhost:${port}`;
    const origin =
      headers.origin === `https://${headers.host}` ? { origin: `${proxy.scheme}://${host}` } : {};
    const forwarded = { 'x-forwarded-host': headers.host, 'x-forwarded-proto': 'https' };
    return { host: '127.0.0.1', port, method, path, headers: { ...headers, ...forwarded, ...origin, host } };
  };
  server.on('request', (incoming, response) => {
    const options = rewrite(incoming);
    if (Number.isNaN(options.port)) return void response.setHeader('content-type', 'text/html').end();
    const outgoing = request(options, (answer) => {
      pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers)).catch(closed);
    });
    incoming.pipe(outgoing).on('error', () => response.destroy());
  });
  server.on('upgrade', (incoming, socket) => {
    const { host, port, path, headers } = rewrite(incoming);
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
    const backend = connect(port, host);
    backend.write(`GET ${path} HTTP/1.1\r\n${lines.join('')}\r\n`);
    pipeline(socket, backend, socket).catch(closed);
  });
  return proxy;
}
