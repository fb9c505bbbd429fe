import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';
import { rpcErrorFrom } from '../status.ts';
import { answerWithoutMessages } from './answer.ts';
import type { Connection } from './connection.ts';
import { isGrpc, trailersOf } from './headers.ts';
import { StreamCall } from './stream-call.ts';
import { UnaryCall } from './unary-call.ts';

/** Serves one HTTP/2 stream, either as a gRPC call or as a plain HTTP request. */
export function serveStream(
  connection: Connection,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  rawHeaders: readonly string[],
): void {
  if (stream.destroyed) return;
  if (!isGrpc(headers['content-type'])) return serveHttp(connection, stream, headers, rawHeaders);
  if (headers[':method'] !== 'POST') return stream.respond({ ':status': 405 }, { endStream: true });
  try {
    const method = connection.options.methods.find(headers[':path'] ?? '');
    const call =
      method.kind === 'unary'
        ? new UnaryCall(connection, stream, rawHeaders, method)
        : new StreamCall(connection, stream, rawHeaders, method);
    connection.callOpened();
    call.begin();
  } catch (error) {
    answerWithoutMessages(stream, trailersOf(rpcErrorFrom(error)));
    stream.on('close', () => connection.lingered(stream)).resume();
    connection.linger(stream);
  }
}

function serveHttp(
  connection: Connection,
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  rawHeaders: readonly string[],
): void {
  const { onHttp } = connection.options;
  if (onHttp === undefined) {
    const text = `invalid gRPC request content-type ${JSON.stringify(headers['content-type'] ?? '')}`;
    stream.respond({ ':status': 415, ...trailersOf({ code: 3, details: text }) }, { endStream: true });
    return;
  }
  // The casts below are safe, because Node's HTTP/2 compatibility classes have the same methods as its
  // HTTP/1.1 request and response classes.
  const request = new Http2ServerRequest(stream, headers, {}, rawHeaders);
  const response = new Http2ServerResponse(stream);
  onHttp(request as unknown as IncomingMessage, response as unknown as ServerResponse);
}
