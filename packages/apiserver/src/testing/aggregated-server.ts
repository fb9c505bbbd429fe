/**
 * A small aggregated API server that runs as a separate process: `node aggregated-server.ts <folder>`. It
 * serves a `flowers` resource to users that the front proxy identifies, and prints its port.
 */
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';

const folder = process.argv[2] ?? '.';
const read = (name: string): Buffer => readFileSync(join(folder, name));
const ROOT = '/apis/wardle.example.com/v1alpha1';
const VERBS = ['create', 'get', 'list'];
/**
 * Like a Kubernetes server's OpenAPI document, this one has shared parameters and its own copies of the
 * common types.
 */
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';
const FLOWER = { group: 'wardle.example.com', version: 'v1alpha1', kind: 'Flower' };
const OPENAPI = {
  swagger: '2.0',
  info: { title: 'Wardle', version: 'v1' },
  parameters: { pretty: { name: 'pretty', in: 'query', type: 'string', uniqueItems: true } },
  paths: {
    '/healthz': { get: { responses: { 200: { description: 'OK' } } } },
    [`${ROOT}/namespaces/{namespace}/flowers`]: {
      parameters: [{ $ref: '#/parameters/pretty' }],
      get: {
        produces: ['application/json'],
        'x-kubernetes-action': 'list',
        'x-kubernetes-group-version-kind': FLOWER,
        responses: { 200: { description: 'OK', schema: { $ref: '#/definitions/example.wardle.Flower' } } },
      },
    },
  },
  definitions: {
    'example.wardle.Flower': {
      type: 'object',
      description: 'Flower grows in a garden.',
      properties: { metadata: { $ref: `#/definitions/${META}` }, colour: { type: 'string' } },
      'x-kubernetes-group-version-kind': [FLOWER],
    },
    [META]: { type: 'object', description: 'Metadata of another version.' },
    'example.wardle.Unused': { type: 'object' },
  },
};
const flowers = new Map<string, object>();

const server = createServer(
  {
    cert: read('server.crt'),
    key: read('server.key'),
    ca: read('front-proxy-ca.crt'),
    requestCert: true,
    rejectUnauthorized: false,
  },
  (request, response) => void answer(request, response),
);
server.listen(0, '127.0.0.1', () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`));
// After an upgrade, the server sends the user's name and then echoes everything that it receives.
server.on('upgrade', (request: IncomingMessage, socket: Duplex) => {
  socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: echo\r\n\r\n');
  socket.write(`${String(request.headers['x-remote-user'])}:`);
  socket.pipe(socket);
});
process.once('SIGTERM', () => process.exit(0));

async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const send = (code: number, body: object): void => {
    response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  };
  if (!(request.socket as TLSSocket).authorized)
    return send(401, { kind: 'Status', status: 'Failure', code: 401 });
  const path = (request.url ?? '').split('?', 1)[0] ?? '';
  if (path === '/openapi/v2') return send(200, OPENAPI);
  if (path === ROOT) {
    const flower = {
      name: 'flowers',
      singularName: 'flower',
      namespaced: true,
      kind: 'Flower',
      verbs: VERBS,
      shortNames: ['fl'],
    };
    return send(200, {
      kind: 'APIResourceList',
      apiVersion: 'v1',
      groupVersion: 'wardle.example.com/v1alpha1',
      resources: [flower],
    });
  }
  const [, name] = /\/namespaces\/[^/]+\/flowers(?:\/([^/]+))?$/.exec(path) ?? [];
  if (!path.startsWith(ROOT) || !path.includes('/flowers'))
    return send(404, { kind: 'Status', status: 'Failure', code: 404 });
  if (request.method === 'POST') {
    const parts: Buffer[] = [];
    for await (const part of request as AsyncIterable<Buffer>) parts.push(part);
    const flower = JSON.parse(Buffer.concat(parts).toString()) as { metadata: { name: string } };
    const planted = {
      ...flower,
      plantedBy: request.headers['x-remote-user'],
      groups: request.headers['x-remote-group'],
    };
    flowers.set(flower.metadata.name, planted);
    return send(201, planted);
  }
  if (request.method === 'DELETE') return send(200, { options: await text(request) });
  if (name === undefined)
    return send(200, {
      kind: 'FlowerList',
      apiVersion: 'wardle.example.com/v1alpha1',
      items: [...flowers.values()],
    });
  const found = flowers.get(name);
  return found === undefined ? send(404, { kind: 'Status', status: 'Failure', code: 404 }) : send(200, found);
}
