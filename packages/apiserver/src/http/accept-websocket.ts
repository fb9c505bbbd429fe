import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type ApiError, apiErrorFrom, type Status } from '@kubelab/api';
import type { WebSocket } from 'ws';
import { BEARER_PROTOCOL } from '../authn/bearer.ts';
import type { ApiResponse } from '../core/messages.ts';
import { wholeBody } from '../core/large-body.ts';

/** A WebSocket request that has not been accepted or rejected yet. */
export interface Upgraded {
  readonly raw: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
}

/** Clients of watches and logs have nothing to send. */
const MESSAGE_BYTES_MAX = 64 * 1024;

export async function acceptWebSocket({ raw, socket, head }: Upgraded): Promise<WebSocket> {
  const { WebSocketServer } = await import('ws');
  const server = new WebSocketServer({
    noServer: true,
    maxPayload: MESSAGE_BYTES_MAX,
    // Browsers require one of the protocols that they offered. One that contains a token must not be sent back.
    handleProtocols: (offered) => [...offered].find((name) => !name.startsWith(BEARER_PROTOCOL)) ?? false,
  });
  return new Promise((resolve) => server.handleUpgrade(raw, socket, head, resolve));
}

/** Extracts the error from a response that should have been a stream. */
export function refusedBy(response: ApiResponse): ApiError {
  const status =
    response.kind === 'body' ? (JSON.parse(Buffer.from(wholeBody(response.body)).toString()) as Status) : {};
  return apiErrorFrom(status);
}
