import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { Http2ServerResponse, type ServerHttp2Stream } from 'node:http2';
import type { Clock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { AnyBodyResponse, ApiResponse, StreamResponse, WatchResponse } from '../request/messages.ts';
import { pumpWatch } from '../respond/pump-watch.ts';
import { Gzip } from './gzip.ts';

const PIECE_BYTES = 256 * 1024;

/**
 * An HTTP/1.1 or HTTP/2 response. Node's HTTP/2 response has the same methods as ServerResponse, although its
 * declared type differs.
 */
export type AnyResponse = ServerResponse;

type Headers = Readonly<Record<string, string | string[]>>;

export async function writeResponse(
  to: AnyResponse,
  response: ApiResponse,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const { headers, warnings, code } = response;
  const gzip = response.isCompressed === true ? new Gzip() : undefined;
  const all = {
    ...headers,
    ...(warnings.length > 0 && { warning: warningHeaders(warnings) }),
    ...(gzip && { 'content-encoding': 'gzip', vary: 'Accept-Encoding, Accept' }),
  };
  switch (response.kind) {
    case 'body': {
      const { body } = response;
      const head = gzip === undefined ? { ...all, 'content-length': String(body.length) } : all;
      const isAtOnce = gzip === undefined && isOnePiece(body);
      if (isAtOnce && to.req.method !== 'HEAD' && to instanceof Http2ServerResponse)
        return writeAtOnce(to.stream, code, head, body);
      writeHead(to, code, head);
      if (isAtOnce) return void to.end(body.length === 0 ? undefined : body);
      return writeBody(to, body, gzip, signal);
    }
    case 'watch':
      writeHead(to, code, all);
      to.flushHeaders();
      return writeWatch(to, response, gzip, { clock, signal });
    case 'stream':
      writeHead(to, code, all);
      to.flushHeaders();
      return writeStream(to, response, signal);
  }
}

function isOnePiece(body: AnyBodyResponse['body']): body is Uint8Array {
  return body instanceof Uint8Array && body.length <= PIECE_BYTES;
}

/**
 * Writes directly to the HTTP/2 stream. Node's response object would wait for trailers, which takes a second
 * socket write per response.
 */
function writeAtOnce(stream: ServerHttp2Stream, code: number, headers: Headers, body: Uint8Array): void {
  if (stream.closed || stream.destroyed) return;
  stream.respond({ ...headers, ':status': code });
  // For a status code without a body, such as 304, sending the headers has already ended the stream.
  if (!stream.writableEnded) stream.end(body);
}

/**
 * Writes a large body in pieces, as fast as the client reads them. This lets the server handle other requests
 * in between, and keeps little unsent data in memory.
 */
async function writeBody(
  to: AnyResponse,
  body: AnyBodyResponse['body'],
  gzip: Gzip | undefined,
  signal: AbortSignal,
): Promise<void> {
  for (const piece of body instanceof Uint8Array ? piecesOf(body) : body.pieces(PIECE_BYTES)) {
    await sent(to, gzip === undefined ? piece : await gzip.encode(piece), signal);
    if (signal.aborted) break;
  }
  to.end(gzip?.end());
}

/** Writes `piece`, and resolves when its buffer can be reused or the client has disconnected. */
function sent(to: AnyResponse, piece: Uint8Array, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const finish = () => {
      signal.removeEventListener('abort', finish);
      resolve();
    };
    signal.addEventListener('abort', finish, { once: true });
    to.write(piece, finish);
  });
}

function* piecesOf(body: Uint8Array): Iterable<Uint8Array> {
  for (let at = 0; at < body.length; at += PIECE_BYTES) yield body.subarray(at, at + PIECE_BYTES);
}

function writeHead(to: AnyResponse, code: number, headers: Headers): void {
  to.statusCode = code;
  for (const [name, value] of Object.entries(headers)) to.setHeader(name, value);
}

async function writeWatch(
  to: AnyResponse,
  response: WatchResponse,
  gzip: Gzip | undefined,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const { encoder } = response;
  await pumpWatch(response, { clock, signal }, async (batch) => {
    const frames = batch.map((event) => encoder.frame(event));
    const bytes = frames.length === 1 && frames[0] !== undefined ? frames[0] : Buffer.concat(frames);
    if (!to.write(gzip === undefined ? bytes : await gzip.encode(bytes))) await drained(to, signal);
  });
  to.end(gzip?.end());
}

async function writeStream(to: AnyResponse, { body }: StreamResponse, signal: AbortSignal): Promise<void> {
  // If the source stream is cut off, the loop throws, so that the client does not mistake a truncated
  // response for a complete one.
  for await (const chunk of body) {
    if (signal.aborted) return;
    if (!to.write(chunk)) await drained(to, signal);
  }
  to.end();
}

/** Resolves when the response's write buffer has drained, or when the client has disconnected. */
async function drained(to: AnyResponse, signal: AbortSignal): Promise<void> {
  await once(to, 'drain', { signal }).catch(harmless('an error aborts the signal, which callers check'));
}

const WARNINGS_LENGTH_MAX = 4 * 1024;
const SHORTENED_LENGTH_MAX = 256;

/**
 * Clients reject responses with oversized headers. If the warnings are too long in total, truncate each one
 * and drop those that still do not fit, as upstream does.
 */
export function warningHeaders(warnings: readonly string[]): string[] {
  const texts = warnings.filter((text) => text !== '');
  if (texts.reduce((length, text) => length + text.length, 0) <= WARNINGS_LENGTH_MAX)
    return texts.map(warningHeader);
  const shortened: string[] = [];
  let length = 0;
  for (const text of texts) {
    if (length >= WARNINGS_LENGTH_MAX) break;
    const short = text.slice(0, SHORTENED_LENGTH_MAX);
    length += short.length;
    shortened.push(warningHeader(short));
  }
  return shortened;
}

/**
 * Formats the value of a `Warning` header (`299 - "text"`), replacing control characters with spaces. The
 * value is encoded as UTF-8 here, because Node.js writes each character of a header as a single byte.
 */
function warningHeader(text: string): string {
  const clean = text
    .replaceAll(/\p{Cc}/gu, ' ')
    .replaceAll('\\', '\\\\')
    .replaceAll('"', '\\"');
  return Buffer.from(`299 - "${clean}"`).toString('latin1');
}
