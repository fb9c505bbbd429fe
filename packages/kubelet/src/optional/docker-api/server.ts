import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { errorMessage, readAtMost } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { http } from '@kubelab/component-base/http';
import { RuntimeError } from '../../core/runtime.ts';
import { HttpError } from '../../http-error.ts';
import type { NodeEngine } from './node-engine.ts';

/** A request, the path parameters of its route, and functions for responding to it. */
export interface Exchange {
  readonly engine: NodeEngine;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly query: URLSearchParams;
  /** The route's path parameters, such as `id`. */
  readonly parts: Readonly<Record<string, string>>;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  /** Parses the request body as JSON. Returns an empty object if there is no body. */
  readonly json: <T>() => Promise<Partial<T>>;
  /** Sends a response with `value` as its JSON body, or with no body if `value` is omitted. */
  readonly reply: (status: number, value?: unknown) => void;
  /** Starts a streaming response. */
  readonly stream: (type: string) => ServerResponse;
  /** Hijacks the connection as a raw bidirectional stream. */
  readonly hijack: (type: string) => Duplex;
}

export interface Route {
  /**
   * A method and path such as `POST /containers/{id}/stop`. A path parameter may contain slashes, as image
   * names do.
   */
  readonly on: string;
  readonly handle: (exchange: Exchange) => Promise<void> | void;
}

const BODY_BYTES_MAX = 4 * 1024 * 1024;

/** Serves the routes to `docker` clients. The first matching route handles a request. */
export function dockerServer(engine: NodeEngine, routes: readonly Route[]): Server {
  const table = routes.map(({ on, handle }) => ({ expression: expressionOf(on), handle }));
  // Disable the request timeout, because transferring an archive for "docker load" or "docker cp" may take
  // arbitrarily long.
  const server = http.createServer(
    { requestTimeout: 0 },
    (request, response) => void answer(request, response),
  );
  // Clients request a raw stream by sending an `Upgrade` header.
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    const response = new http.ServerResponse(request);
    response.shouldKeepAlive = false;
    response.assignSocket(socket);
    socket.on('error', harmless('the client has disconnected'));
    void answer(request, response, { socket, head });
  });
  return server;

  async function answer(
    request: IncomingMessage,
    response: ServerResponse,
    upgrade?: Upgrade,
  ): Promise<void> {
    const gone = new AbortController();
    (upgrade?.socket ?? response).once('close', () => gone.abort());
    try {
      const url = new URL(request.url ?? '/', 'http://docker');
      const path = decodeURIComponent(url.pathname).replace(/^\/v\d+\.\d+(?=\/)/, '');
      for (const { expression, handle } of table) {
        const match = expression.exec(`${request.method} ${path}`);
        if (match === null) continue;
        const parts = { ...match.groups };
        const { signal } = gone;
        const exchange = { engine, request, response, query: url.searchParams, parts, signal };
        await handle({ ...exchange, ...bodies(request, response, upgrade) });
        return;
      }
      throw new HttpError(404, `page not found: ${request.method} ${path}`);
    } catch (error) {
      if (response.headersSent || gone.signal.aborted) response.destroy();
      else sendJson(response, statusOf(error), { message: errorMessage(error) });
      upgrade?.socket.end();
    }
  }
}

interface Upgrade {
  readonly socket: Socket;
  readonly head: Buffer;
}

function expressionOf(route: string): RegExp {
  return new RegExp(`^${route.replaceAll('/', '\\/').replaceAll(/\{(\w+)\}/g, '(?<$1>.+)')}$`);
}

function bodies(request: IncomingMessage, response: ServerResponse, upgrade: Upgrade | undefined) {
  return {
    json: async <T>(): Promise<Partial<T>> => {
      const body = await bodyOf(request);
      return body.length === 0 ? {} : (JSON.parse(body.toString('utf8')) as Partial<T>);
    },
    reply: (status: number, value?: unknown) => sendJson(response, status, value),
    stream: (type: string) => {
      response.writeHead(200, { 'Content-Type': type });
      response.flushHeaders();
      return response;
    },
    hijack: (type: string) => {
      if (upgrade === undefined) throw new HttpError(400, 'the client must request a connection upgrade');
      const { socket, head } = upgrade;
      socket.unshift(head);
      response.detachSocket(socket);
      socket.write(
        `HTTP/1.1 101 UPGRADED\r\nContent-Type: ${type}\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n`,
      );
      return socket;
    },
  };
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const body = await readAtMost(request, BODY_BYTES_MAX);
  if (body === undefined) throw new HttpError(413, `the request has more than ${BODY_BYTES_MAX} bytes`);
  return body;
}

function sendJson(response: ServerResponse, status: number, value: unknown): void {
  if (value === undefined) {
    response.writeHead(status).end();
    return;
  }
  const text = `${JSON.stringify(value)}\n`;
  response.writeHead(status, {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(text),
  });
  response.end(text);
}

function statusOf(error: unknown): number {
  if (error instanceof HttpError) return error.status;
  return error instanceof RuntimeError && error.reason === 'not-found' ? 404 : 500;
}
