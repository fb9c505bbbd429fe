/** The HTTP client of probes and hooks. */
import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http2';
import { connect, isIP } from 'node:net';
import { HEADER_BYTES_MAX } from '@kubelab/component-base/http';
import { hostPort } from '@kubelab/component-base/ip';
import { OUTPUT_BYTES_MAX, parseBody, parseHead, type ResponseHead } from '../core/http-response.ts';

export interface HttpRequest {
  readonly scheme: string;
  readonly host: string;
  readonly port: number;
  /** The path and the query, which are sent unchanged. */
  readonly path: string;
  readonly headers: readonly { readonly name: string; readonly value: string }[];
  readonly isHttp2?: boolean;
}

export interface HttpReply extends Pick<ResponseHead, 'code' | 'location'> {
  /** An error if the headers arrived, but the body could not be read. */
  readonly body: string | Error;
}

export const NOT_TLS = 'http: server gave HTTP response to HTTPS client';
const REDIRECTS_MAX = 10;
const REDIRECT_CODES = new Set([301, 302, 303, 307, 308]);

/** Sends a GET request, and follows redirects to the same host. Throws if no response arrives. */
export async function httpGet(first: HttpRequest, signal: AbortSignal): Promise<HttpReply> {
  for (let request = first, count = 1; ; count++) {
    const url = `${request.scheme}://${hostPort(request.host, request.port)}${request.path}`;
    const get = request.isHttp2 && request.scheme === 'http' ? getWithHttp2 : getOnce;
    const reply = await get(request, signal).catch((cause: Error) => {
      throw new Error(`Get "${url}": ${cause.message}`, { cause });
    });
    const { code, location } = reply;
    if (!REDIRECT_CODES.has(code) || location === '') return reply;
    const next = new URL(location, url);
    if (next.hostname !== new URL(url).hostname) return reply;
    if (count === REDIRECTS_MAX) throw new Error(`Get "${location}": stopped after ${count} redirects`);
    request = {
      // A custom Host header applies only to a relative redirect.
      ...(URL.canParse(location) ? withoutHeader(request, 'host') : request),
      scheme: next.protocol.slice(0, -1),
      port: Number(next.port || (next.protocol === 'https:' ? 443 : 80)),
      path: next.pathname + next.search,
    };
  }
}

export function withoutHeader(request: HttpRequest, unwanted: string): HttpRequest {
  return { ...request, headers: request.headers.filter(({ name }) => name.toLowerCase() !== unwanted) };
}

function requestText(request: HttpRequest): string {
  const { host, port, path, headers } = request;
  const broken = headers.find(({ value }) => /[\0\r\n]/.test(value));
  if (broken !== undefined) throw new Error(`net/http: invalid header field value for "${broken.name}"`);
  return [
    `GET ${path} HTTP/1.1`,
    `Host: ${headers.find(({ name }) => name === 'Host')?.value || hostPort(host, port)}`,
    ...withoutHeader(request, 'host').headers.map(({ name, value }) => `${name}: ${value}`),
    'Connection: close\r\n\r\n',
  ].join('\r\n');
}

async function getOnce(request: HttpRequest, signal: AbortSignal): Promise<HttpReply> {
  const { scheme, host, port } = request;
  const text = requestText(request);
  // The certificates of pods are not verified, as in upstream.
  const tls = { rejectUnauthorized: false, ...(isIP(host) === 0 ? { servername: host } : {}) };
  const options = { host, port, signal };
  const socket =
    scheme === 'https' ? (await import('node:tls')).connect({ ...options, ...tls }) : connect(options);
  let local = '';
  socket.once('connect', () => (local = hostPort(socket.localAddress ?? '', socket.localPort ?? 0)));
  socket.setEncoding('latin1').write(text);
  const chunks: AsyncIterator<string> = socket[Symbol.asyncIterator]();
  let head: ResponseHead | undefined;
  try {
    for (let received = ''; received.length <= HEADER_BYTES_MAX;) {
      const { done = false, value = '' } = await chunks.next();
      received += value;
      if (received === '') throw new Error('EOF');
      // The end of the connection also ends the first line, which the error for another protocol quotes.
      head = parseHead(done && !received.includes('\n') ? `${received}\n` : received);
      const body = head && parseBody(head, done);
      if (head && body !== undefined) return { ...head, body: Buffer.from(body, 'latin1').toString() };
      if (done)
        throw new Error(`${head ? '' : 'net/http: HTTP/1.x transport connection broken: '}unexpected EOF`);
    }
    throw new Error(`net/http: server response headers exceeded ${HEADER_BYTES_MAX} bytes; aborted`);
  } catch (cause) {
    const message = signal.aborted
      ? timeoutMessage(head !== undefined)
      : socketError(cause as Error, host, port, local);
    if (head === undefined) throw new Error(message, { cause });
    return { ...head, body: new Error(message) };
  } finally {
    socket.destroy();
  }
}

function timeoutMessage(hasHeaders: boolean): string {
  const phase = hasHeaders ? 'or context cancellation while reading body' : 'exceeded while awaiting headers';
  return `context deadline exceeded (Client.Timeout ${phase})`;
}

/** HTTP/2 forbids the headers that control an HTTP/1 connection, and has `:authority` in place of `Host`. */
const LEFT_OUT = /^(connection|host|keep-alive|proxy-connection|transfer-encoding|upgrade)$/i;

/** Speaks HTTP/2 without TLS (h2c) from the first byte, for a probe with `protocol: HTTP2`. */
async function getWithHttp2(request: HttpRequest, signal: AbortSignal): Promise<HttpReply> {
  const { host, port, path, headers } = request;
  const session = (await import('node:http2')).connect(`http://${hostPort(host, port)}`);
  let sessionError: Error | undefined;
  session.on('error', (error: Error) => (sessionError = error));

  let head: Omit<HttpReply, 'body'> | undefined;
  try {
    const authority = headers.find(({ name }) => name === 'Host')?.value || hostPort(host, port);
    const own = headers.flatMap(({ name, value }) => (LEFT_OUT.test(name) ? [] : [name, value]));
    const stream = session.request([':path', path, ':authority', authority, ...own], { signal });
    // A server that closes the connection without a response ends the stream without an error.
    stream.once('close', () => head ?? stream.emit('error', new Error('unexpected EOF')));
    stream.on('error', () => stream.destroy());
    const [response] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    head = { code: Number(response[':status']), location: response.location ?? '' };

    let body = Buffer.alloc(0);
    for await (const chunk of stream) {
      body = Buffer.concat([body, chunk as Buffer]);
      if (body.length >= OUTPUT_BYTES_MAX) break;
    }
    return { ...head, body: body.toString('utf8', 0, OUTPUT_BYTES_MAX) };
  } catch (error) {
    const cause = sessionError ?? (((error as Error).cause ?? error) as Error);
    const message = signal.aborted ? timeoutMessage(head !== undefined) : socketError(cause, host, port);
    if (head === undefined) throw new Error(message, { cause: error });
    return { ...head, body: new Error(message) };
  } finally {
    session.destroy();
  }
}

/** Returns upstream's message for a network error. `local` is the kubelet's end of the connection. */
export function socketError(error: NodeJS.ErrnoException, host: string, port: number, local = ''): string {
  const remote = hostPort(host, port);
  const messages: Readonly<Record<string, string>> = {
    ECONNREFUSED: `dial tcp ${remote}: connect: connection refused`,
    EHOSTUNREACH: `dial tcp ${remote}: connect: no route to host`,
    ENETUNREACH: `dial tcp ${remote}: connect: network is unreachable`,
    ENOTFOUND: `dial tcp: lookup ${host}: no such host`,
    ECONNRESET: `read tcp ${local}->${remote}: read: connection reset by peer`,
  };
  // OpenSSL reports one of these when it reads plain text, depending on its version.
  if (/wrong version number|packet length too long/.test(error.message)) return NOT_TLS;
  return messages[error.code ?? ''] ?? error.message;
}
