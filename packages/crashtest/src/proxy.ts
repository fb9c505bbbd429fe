/**
 * A proxy between an operator and any API server. It passes bytes on unchanged, and lets an interceptor delay
 * or drop them.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from 'node:http2';
import { Agent, request as httpsRequest } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createSecureContext, type TLSSocket } from 'node:tls';
import { protobufOf, protobufWatchFrame } from '@kubelab/api/server';
import type { ClientConfig } from '@kubelab/client';
import { listen, realClock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { HEADER_BYTES_MAX, HOP_BY_HOP } from '@kubelab/component-base/http';
import { createAuthority, issueCertificate, kubeconfigText } from '@kubelab/pki';
import { type ApiRequest, type Delivery, parseRequest, splitFrames } from './core/wire.ts';

export interface Answer {
  readonly code: number;
  readonly body: Buffer;
}

export interface Interceptor {
  /** Called for every request before it is forwarded. May delay the request or modify its query. */
  onRequest(request: ApiRequest, body: Buffer): Promise<void> | void;
  /** Calls `forward` to send the write. Returns false to drop the response. */
  onWrite(request: ApiRequest, body: Buffer, forward: () => Promise<Answer>): Promise<boolean>;
  /**
   * Called when a watch starts and before each batch of its events. The events are held back until the
   * returned promise resolves.
   */
  onEvents(request: ApiRequest, isStart: boolean): Promise<Delivery>;
  /** Called when the authorizer has rejected a request. */
  onForbidden?: ((request: ApiRequest) => void) | undefined;
}

export interface Proxy extends AsyncDisposable {
  readonly kubeconfig: string;
  readonly port: number;
  readonly ca: string;
  /** Waits for in-flight writes, which are committed even if the operator has exited. */
  drain(): Promise<void>;
}

const EXPIRED = {
  kind: 'Status',
  apiVersion: 'v1',
  metadata: {},
  status: 'Failure',
  message: 'too old resource version',
  reason: 'Expired',
  code: 410,
};
/** The host names that a pod uses to reach the API server. */
export const API_SERVER_NAMES = [
  'kubernetes',
  'kubernetes.default',
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
];
const UNAUTHORIZED = { ...EXPIRED, message: 'Unauthorized', reason: 'Unauthorized', code: 401 };
/**
 * Headers that are not forwarded. `accept-encoding` is dropped because the proxy has to read the responses.
 */
const NOT_FORWARDED = new Set([...HOP_BY_HOP, 'host', 'authorization', 'accept-encoding', 'expect']);

/**
 * INTERCEPT-1: the proxy listens on loopback, and only serves clients that have the token or the certificate
 * from its kubeconfig.
 */
export async function startProxy(upstream: ClientConfig, interceptor: Interceptor): Promise<Proxy> {
  const nowMs = realClock.now();
  const authority = await createAuthority('kubelab-crashtest', nowMs);
  const names = {
    commonName: 'proxy',
    dnsNames: ['localhost', ...API_SERVER_NAMES],
    ipAddresses: ['127.0.0.1'],
  };
  const serving = await issueCertificate(authority, { ...names, usages: ['server'] }, nowMs);
  const client = await issueCertificate(authority, { commonName: 'operator', usages: ['client'] }, nowMs);
  const token = upstream.token ?? randomBytes(24).toString('hex');
  const isAllowed = ({ headers, socket }: Http2ServerRequest | IncomingMessage) => {
    const [given, wanted] = [Buffer.from(headers.authorization ?? ''), Buffer.from(`Bearer ${token}`)];
    if (given.length === 0) return (socket as TLSSocket).authorized;
    return given.length === wanted.length && timingSafeEqual(given, wanted);
  };

  const pem = (data: string | Uint8Array | undefined) => (data === undefined ? undefined : Buffer.from(data));
  const secureContext = createSecureContext({
    ca: pem(upstream.ca),
    cert: pem(upstream.cert),
    key: pem(upstream.key),
  });
  const agent = new Agent({ keepAlive: true, secureContext });
  const open = (method: string, path: string, headers: IncomingHttpHeaders) =>
    httpsRequest(upstream.servers[0] ?? '', {
      agent,
      method,
      path,
      headers: upstream.token === undefined ? headers : { ...headers, authorization: `Bearer ${token}` },
      maxHeaderSize: HEADER_BYTES_MAX,
    });
  const writes = new Set<Promise<unknown>>();

  async function serve(incoming: Http2ServerRequest, outgoing: Http2ServerResponse): Promise<void> {
    if (!isAllowed(incoming))
      return void outgoing
        .writeHead(401, { 'content-type': 'application/json' })
        .end(JSON.stringify(UNAUTHORIZED));
    const request = parseRequest(incoming.method, incoming.url, incoming.headers['user-agent']);
    const body = await buffer(incoming);
    await interceptor.onRequest(request, body);
    // Drop the request if the proxy has closed, so that a delayed write cannot reach the next trial's
    // cluster.
    if (!server.listening) throw new Error('the proxy is closed');
    const length = body.length > 0 ? { 'content-length': String(body.length) } : {};
    const call = open(request.method, request.url(), { ...forwarded(incoming), ...length });
    const send = () =>
      new Promise<IncomingMessage>((resolve, reject) =>
        call.on('response', resolve).on('error', reject).end(body),
      );
    if (request.verb === 'write') {
      let answer = undefined as Answer | undefined;
      let headers: IncomingHttpHeaders = {};
      const write = interceptor.onWrite(request, body, async () => {
        const response = await send();
        headers = forwarded(response);
        answer = { code: response.statusCode ?? 502, body: await buffer(response) };
        // Check the message too, because admission plugins also return 403.
        if (answer.code === 403 && answer.body.includes('" cannot ')) interceptor.onForbidden?.(request);
        return answer;
      });
      writes.add(write);
      const respond = ({ code, body }: Answer) => void outgoing.writeHead(code, headers).end(body);
      if ((await write.finally(() => writes.delete(write))) && answer !== undefined) return respond(answer);
      throw new Error('the response was dropped');
    }
    outgoing.once('close', () => call.destroy());
    const response = await send();
    if (response.statusCode === 403 && request.verb !== 'other') interceptor.onForbidden?.(request);
    outgoing.writeHead(response.statusCode ?? 502, forwarded(response));
    if (request.verb !== 'watch' || response.statusCode !== 200) return pipeline(response, outgoing);
    // Flush the headers now, because HTTP/1.1 would otherwise buffer them until the first event.
    if ('flushHeaders' in outgoing) (outgoing as { flushHeaders(): void }).flushHeaders();
    await pipeline(events(request, response), outgoing);
  }

  /**
   * INTERCEPT-2: a watch gets complete events in order. If an event is skipped, the watch always ends with
   * 410 Gone.
   */
  async function* events(request: ApiRequest, response: IncomingMessage): AsyncGenerator<Uint8Array> {
    const isProtobuf = response.headers['content-type']?.includes('protobuf') === true;
    const expired = () =>
      isProtobuf
        ? protobufWatchFrame('ERROR', protobufOf(EXPIRED) ?? Buffer.of())
        : Buffer.from(`${JSON.stringify({ type: 'ERROR', object: EXPIRED })}\n`);
    if ((await interceptor.onEvents(request, true)) === 'expire') return yield expired();
    let rest: Buffer = Buffer.of();
    for await (const chunk of response as AsyncIterable<Buffer>) {
      const split = splitFrames(Buffer.concat([rest, chunk]), isProtobuf);
      rest = split.rest;
      while (split.frames.length > 0) {
        const delivery = await interceptor.onEvents(request, false);
        if (delivery === 'expire') return yield expired();
        yield Buffer.concat(split.frames.splice(0, delivery === 'deliver-one' ? 1 : Infinity));
      }
    }
  }

  /** `exec`, `port-forward` and watches over WebSocket pass through without faults. */
  function tunnel(incoming: IncomingMessage, socket: Socket, head: Buffer): void {
    if (!isAllowed(incoming))
      return void socket.end('HTTP/1.1 401 Unauthorized\r\ncontent-length: 0\r\n\r\n');
    const { method = 'GET', url = '/', headers } = incoming;
    const answer = ({ statusCode, statusMessage }: IncomingMessage, fields: IncomingHttpHeaders) => {
      const lines = Object.entries(fields).flatMap(([name, values = []]) =>
        [values].flat().map((value) => `${name}: ${value}\r\n`),
      );
      socket.write(`HTTP/1.1 ${statusCode} ${statusMessage}\r\n${lines.join('')}\r\n`);
    };
    const fail = () => {
      // The client sees the failure as a closed connection, as it would without the proxy.
      socket.destroy();
    };
    open(method, url, { ...forwarded(incoming), connection: 'Upgrade', upgrade: headers.upgrade })
      .on('upgrade', (response, far, farHead) => {
        answer(response, response.headersDistinct);
        socket.write(farHead);
        far.write(head);
        pipeline(socket, far, socket).catch(fail);
      })
      .on('response', (response) => {
        answer(response, { ...forwarded(response), connection: 'close' });
        pipeline(response, socket).catch(fail);
      })
      .on('error', fail)
      .end();
  }

  const sockets = new Set<Socket>();
  const server = createSecureServer(
    { ...serving, ca: authority.cert, requestCert: true, rejectUnauthorized: false, allowHTTP1: true },
    (incoming, outgoing) => void serve(incoming, outgoing).catch((error: Error) => outgoing.destroy(error)),
  );
  server.on('upgrade', tunnel).on('connection', (socket: Socket) => {
    sockets.add(socket.setNoDelay().once('close', () => sockets.delete(socket)));
  });
  server.on('secureConnection', (socket: TLSSocket) =>
    socket.on('error', harmless('the socket closes itself')),
  );
  await listen(server, { host: '127.0.0.1', port: 0 });

  const { port } = server.address() as AddressInfo;
  const access = {
    cluster: 'crashtest',
    server: `https://127.0.0.1:${port}`,
    user: 'operator',
    ca: authority.cert,
    namespace: 'default',
  };
  // Put both the client certificate and the token in the kubeconfig, because simple clients read only one
  // type of credential.
  const config = JSON.parse(kubeconfigText({ ...access, client })) as { users: { user: object }[] };
  for (const { user } of config.users) Object.assign(user, { token });
  const drain = async () => void (await Promise.allSettled(writes));
  return {
    kubeconfig: JSON.stringify(config, undefined, 2),
    port,
    ca: authority.cert,
    drain,
    async [Symbol.asyncDispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
      await drain();
      agent.destroy();
    },
  };
}

/**
 * Returns the headers to forward. Repeated headers are not joined, because the API server does not split
 * headers such as `Impersonate-Group` at commas.
 */
function forwarded({ rawHeaders }: { readonly rawHeaders: readonly string[] }): IncomingHttpHeaders {
  const headers = new Map<string, string | string[]>();
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const [name, value] = [rawHeaders[at]?.toLowerCase() ?? '', rawHeaders[at + 1] ?? ''];
    if (name.startsWith(':') || NOT_FORWARDED.has(name)) continue;
    const earlier = headers.get(name);
    headers.set(name, earlier === undefined ? value : [earlier, value].flat());
  }
  return Object.fromEntries(headers);
}
