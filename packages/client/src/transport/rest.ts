import type { IncomingMessage } from 'node:http';
import https from 'node:https';
import { createSecureContext } from 'node:tls';
import { TRACE_HEADER } from '@kubelab/api/trace';
import { harmless } from '@kubelab/component-base/errors';
import { http } from '@kubelab/component-base/http';
import { lookupOnce } from '@kubelab/component-base/lookup';
import { verifyingName } from '@kubelab/component-base/server-name';
import { type CallRequest, METHOD_OF_VERB } from '@kubelab/rpc/kube-api';
import type { ClientConfig } from '../types.ts';
import { refusalOf } from './call.ts';
import { type Transport, TransportError, type TransportResponse, type WatchFrame } from './transport.ts';

/**
 * How long a connection is idle before TCP keepalive probes start. One probe is sent per second, and the peer
 * counts as dead after ten unanswered probes.
 */
const TCP_KEEPALIVE_MS = 5_000;
const WATCH_ANSWER_TIMEOUT_MS = 10_000;
/** The maximum size of a watch event. A server that sends a larger event is considered incompatible. */
const WATCH_LINE_BYTES_MAX = 64 << 20;

const NO_BODY = new Uint8Array();

interface Sent extends Partial<Pick<CallRequest, 'body' | 'contentType' | 'trace'>> {
  readonly query: string;
  readonly token: string | undefined;
}

/** Creates an agent whose new connections trust the CA as it is at that time. */
function tlsAgent({ ca, currentCa, cert, key, serverName }: ClientConfig): https.Agent {
  const contextOf = (trusted: ClientConfig['ca']) =>
    createSecureContext({
      ca: trusted as string,
      cert: cert as string,
      key: key as string,
      minVersion: 'TLSv1.2',
    });
  // Without a shared context, the certificates and the key would be parsed again for each connection.
  let [trusted, secureContext] = [ca, contextOf(ca)];

  const agent = new https.Agent({
    keepAlive: true,
    keepAliveMsecs: TCP_KEEPALIVE_MS,
    scheduling: 'lifo',
    lookup: lookupOnce,
    ...verifyingName(serverName),
  });
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, callback) => {
    const current = currentCa?.() ?? ca;
    if (current !== trusted) [trusted, secureContext] = [current, contextOf(current)];
    return connect(Object.assign({ secureContext }, options), callback);
  };
  return agent;
}

/**
 * Creates a REST transport that works with any Kubernetes API server. It uses persistent HTTP/1.1
 * connections: one for each watch, and a few for other calls.
 */
export function restTransport(server: string, config: ClientConfig): Transport {
  const url = new URL(server);
  const isTls = url.protocol === 'https:';
  const basePath = url.pathname.replace(/\/$/, '');
  const agent = isTls
    ? tlsAgent(config)
    : new http.Agent({ keepAlive: true, keepAliveMsecs: TCP_KEEPALIVE_MS, scheduling: 'lifo' });

  return { call, watch, close: () => agent.destroy() };

  async function call(
    request: CallRequest,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<TransportResponse> {
    const token = await tokenNow();
    const exchange = send(METHOD_OF_VERB[request.verb], request.path, { ...request, token });
    const giveUp = () => exchange.giveUp('timed out', true);
    const timer = setTimeout(giveUp, timeoutMs);
    signal?.addEventListener('abort', giveUp);
    try {
      const response = await exchange.response;
      const body = await exchange.read(response);
      const warning = response.headers['warning'];
      return {
        code: response.statusCode ?? 0,
        body,
        warnings: typeof warning === 'string' ? [warning] : [],
        retryAfterSeconds: secondsOf(response.headers['retry-after']),
      };
    } finally {
      clearTimeout(timer);
    }
  }

  async function* watch(path: string, query: string, signal: AbortSignal): AsyncGenerator<WatchFrame> {
    if (signal.aborted) return;
    const token = await tokenNow();
    const exchange = send('GET', path, { query, token });
    const onAbort = () => exchange.giveUp('watch left', false);
    signal.addEventListener('abort', onAbort, { once: true });
    const timer = setTimeout(
      () => exchange.giveUp('no response to the watch request', true),
      WATCH_ANSWER_TIMEOUT_MS,
    );
    try {
      const response = await exchange.response;
      clearTimeout(timer);
      response.socket.setKeepAlive(true, TCP_KEEPALIVE_MS);
      if (response.statusCode !== 200) {
        throw refusalOf(response.statusCode ?? 0, await exchange.read(response));
      }
      for await (const line of linesOf(response, server)) yield frameOf(line, server);
    } catch (error) {
      if (signal.aborted) return;
      throw exchange.lossOf(error);
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', onAbort);
      exchange.giveUp('watch ended', false);
    }
  }

  async function tokenNow(): Promise<string | undefined> {
    return config.freshToken === undefined ? config.token : config.freshToken();
  }

  function send(method: string, path: string, { query, token, body = NO_BODY, contentType, trace }: Sent) {
    let isConnected = false;
    const headers: Record<string, string | number | string[]> = {
      ...config.headers,
      accept: 'application/json',
      'user-agent': config.userAgent,
    };
    if (token !== undefined) headers['authorization'] = `Bearer ${token}`;
    if (trace !== undefined) headers[TRACE_HEADER] = trace;
    if (body.length > 0) {
      headers['content-type'] = contentType || 'application/json';
      headers['content-length'] = body.length;
    }
    const request = (isTls ? https : http).request({
      agent,
      method,
      host: url.hostname.replace(/^\[|\]$/g, ''),
      port: url.port === '' ? (isTls ? 443 : 80) : url.port,
      path: `${basePath}${path}${query === '' ? '' : `?${query}`}`,
      headers,
    });
    request.on('socket', (socket) => {
      if (socket.connecting) socket.once(isTls ? 'secureConnect' : 'connect', () => (isConnected = true));
      else isConnected = true;
    });
    const lossOf = (error: unknown): Error => {
      if (!(error instanceof Error) || error instanceof TransportError || !isNetworkError(error))
        return error as Error;
      return new TransportError(server, error.message, { maybeSent: isConnected, cause: error });
    };
    const response = new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve);
      request.on('error', (error) => reject(lossOf(error)));
    });
    response.catch(harmless('a caller that is still waiting gets the error'));
    request.end(body.length === 0 ? undefined : body);
    return {
      response,
      lossOf,
      giveUp: (why: string, timedOut: boolean) =>
        request.destroy(new TransportError(server, why, { maybeSent: isConnected, timedOut })),
      async read(message: IncomingMessage): Promise<Uint8Array> {
        try {
          const chunks: Buffer[] = [];
          for await (const chunk of message) chunks.push(chunk as Buffer);
          return chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks);
        } catch (error) {
          throw lossOf(error);
        }
      },
    };
  }
}

/**
 * Reports whether this is a socket or TLS error, which has a `code`. Any other error is a bug, and must not
 * be treated as a lost connection.
 */
function isNetworkError(error: Error): boolean {
  return 'code' in error && typeof error.code === 'string';
}

async function* linesOf(stream: AsyncIterable<Buffer>, server: string): AsyncGenerator<string> {
  let parts: Buffer[] = [];
  let partBytes = 0;
  for await (const chunk of stream) {
    let from = 0;
    for (let at = chunk.indexOf(10); at >= 0; at = chunk.indexOf(10, from)) {
      const line = Buffer.concat([...parts, chunk.subarray(from, at)]).toString('utf8');
      parts = [];
      partBytes = 0;
      from = at + 1;
      if (line !== '') yield line;
    }
    if (from < chunk.length) {
      parts.push(chunk.subarray(from));
      partBytes += chunk.length - from;
      if (partBytes > WATCH_LINE_BYTES_MAX) {
        throw new TransportError(server, 'watch event too large', { maybeSent: true });
      }
    }
  }
}

function frameOf(line: string, server: string): WatchFrame {
  try {
    return JSON.parse(line) as WatchFrame;
  } catch (cause) {
    throw new TransportError(server, 'watch event is not JSON', { maybeSent: true, cause });
  }
}

function secondsOf(header: string | undefined): number | undefined {
  const seconds = Number(header);
  return header === undefined || !Number.isFinite(seconds) ? undefined : seconds;
}
