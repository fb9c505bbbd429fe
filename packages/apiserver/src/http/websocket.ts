/** Serves watches and container logs over WebSocket. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type ApiError, apiErrorFrom, type Status } from '@kubelab/api';
import type { Clock } from '@kubelab/component-base';
import type { WebSocket } from 'ws';
import { wholeBody } from '../core/large-body.ts';
import { requestInfo } from '../core/request-info.ts';
import type { Pipeline } from '../pipeline.ts';
import { BEARER_PROTOCOL } from '../request/bearer.ts';
import type { ApiRequest, ApiResponse } from '../request/messages.ts';
import { pumpWatch } from '../respond/pump-watch.ts';

/** A WebSocket request that has not been accepted or rejected yet. */
export interface Upgraded {
  readonly raw: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
}

/** A small limit, because clients of watches and logs are not expected to send messages. */
const MESSAGE_BYTES_MAX = 64 * 1024;
const NORMAL_CLOSURE = 1000;

async function acceptWebSocket({ raw, socket, head }: Upgraded): Promise<WebSocket> {
  const { WebSocketServer } = await import('ws');
  const server = new WebSocketServer({
    noServer: true,
    maxPayload: MESSAGE_BYTES_MAX,
    // Browsers require the server to select one of the offered protocols. Never select the one that contains
    // a bearer token.
    handleProtocols: (offered) => [...offered].find((name) => !name.startsWith(BEARER_PROTOCOL)) ?? false,
  });
  return new Promise((resolve) => server.handleUpgrade(raw, socket, head, resolve));
}

/** Extracts the error from a response that contains a Status instead of the expected stream. */
function errorOf(response: ApiResponse): ApiError {
  const status =
    response.kind === 'body' ? (JSON.parse(Buffer.from(wholeBody(response.body)).toString()) as Status) : {};
  return apiErrorFrom(status);
}

/**
 * The server stops reading watch events while more than this many bytes wait to be sent to a slow client. The
 * watch ends if its event buffer then fills up.
 */
const WAITING_BYTES_MAX = 1024 * 1024;
const POLL_MS = 20;

export function isWatch({ method, path, query }: ApiRequest): boolean {
  return requestInfo(method, path, query).verb === 'watch';
}

/**
 * Sends a watch to clients that can only read streams over WebSocket, such as browsers: one message for each
 * event.
 */
export async function watchOverWebSocket(
  request: ApiRequest,
  connection: Upgraded,
  { pipeline, clock }: { readonly pipeline: Pipeline; readonly clock: Clock },
): Promise<void> {
  const response = await pipeline.handle(request);
  if (response.kind !== 'watch') throw errorOf(response);
  const client = await acceptWebSocket(connection);
  const gone = new AbortController();
  client.once('close', () => gone.abort(new Error('the client has disconnected')));
  client.on('error', () => client.terminate());
  await pumpWatch(response, { clock, signal: gone.signal }, async (batch) => {
    for (const event of batch) client.send(response.encoder.frame(event), { binary: false });
    while (client.bufferedAmount > WAITING_BYTES_MAX && !gone.signal.aborted) await clock.sleep(POLL_MS);
  });
  client.close(NORMAL_CLOSURE);
}

const BASE64_PROTOCOL = 'base64.binary.k8s.io';

export function isLog({ method, path, query }: ApiRequest): boolean {
  return requestInfo(method, path, query).subresource === 'log';
}

/**
 * Streams a container's log over WebSocket, for clients that cannot read other kinds of stream. The messages
 * are binary or base64-encoded.
 */
export async function logOverWebSocket(
  request: ApiRequest,
  connection: Upgraded,
  pipeline: Pipeline,
): Promise<void> {
  const response: ApiResponse = await pipeline.handle(request);
  if (response.kind !== 'stream') throw errorOf(response);
  const client = await acceptWebSocket(connection);
  client.on('error', () => client.terminate());
  for await (const chunk of response.body) {
    const piece = Buffer.from(chunk);
    const message = client.protocol === BASE64_PROTOCOL ? piece.toString('base64') : piece;
    const sent = new Promise((resolve) => client.send(message, resolve));
    // Apply backpressure: if the client reads slowly, wait until this message has been sent.
    if (client.bufferedAmount > WAITING_BYTES_MAX) await sent;
    if (client.readyState !== client.OPEN) return;
  }
  client.close(NORMAL_CLOSURE);
}
