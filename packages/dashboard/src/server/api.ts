import type { IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import { lookupOnce } from '@kubelab/component-base/lookup';
import type { OwnWatches } from './own-watches.ts';

export interface ApiRequest {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body?: Uint8Array | undefined;
  /** The bearer token to send. Defaults to the dashboard's identity. */
  readonly token?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ApiOptions {
  readonly servers: readonly string[];
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** The name to verify in the certificates of the API servers. */
  readonly serverName: string;
  readonly watches?: OwnWatches;
}

const SOCKETS_MAX = 64;
/**
 * The timeout for receiving the response headers. It is safe for long-running watches and followed logs,
 * because their headers arrive immediately.
 */
const ANSWER_MS = 15_000;

/** Sends requests to the API servers, trying each in turn until one responds. */
export class Api {
  readonly #options: ApiOptions;
  #agents: readonly [own: Agent, anonymous: Agent] | undefined;
  #next = 0;

  constructor(options: ApiOptions) {
    this.#options = options;
  }

  /** Returns the options for opening a WebSocket to the current API server. */
  socketOptions(token: string | undefined) {
    const { ca, cert, key, serverName } = this.#options;
    const identity = token === undefined ? { cert, key } : { headers: { authorization: `Bearer ${token}` } };
    return { server: this.#server(), ca, servername: serverName, ...identity };
  }

  /**
   * Resolves when the response headers have arrived; the caller reads the body. Rejects if no server
   * responds.
   */
  send(asked: ApiRequest): Promise<IncomingMessage> {
    const answer = this.#sendToAny(asked);
    if (asked.method === 'GET' && asked.token === undefined) this.#options.watches?.observe(asked, answer);
    return answer;
  }

  async #sendToAny(asked: ApiRequest): Promise<IncomingMessage> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#sendOnce(asked);
      } catch (error) {
        if (asked.signal?.aborted === true) throw error;
        // If the connection was refused, nothing was sent, so even a write can safely be retried.
        const isUnsent = error instanceof Error && 'code' in error && error.code === 'ECONNREFUSED';
        this.#next++;
        if (tries >= this.#options.servers.length || (!isUnsent && asked.method !== 'GET')) throw error;
      }
    }
  }

  get serverCount(): number {
    return this.#options.servers.length;
  }

  /** Like `send`, but to one specific server. */
  sendTo(index: number, asked: ApiRequest): Promise<IncomingMessage> {
    return this.#sendOnce(asked, this.#options.servers[index]);
  }

  /**
   * Returns the HTTPS agent for a request. The agent for requests with a user's token does not present the
   * dashboard's client certificate.
   */
  #agentFor(token: string | undefined): Agent {
    if (this.#agents === undefined) {
      const { Agent } = https();
      const { ca, cert, key, serverName: servername } = this.#options;
      const common = { keepAlive: true, maxSockets: SOCKETS_MAX, ca, servername, lookup: lookupOnce };
      this.#agents = [new Agent({ ...common, cert, key }), new Agent(common)];
    }
    return token === undefined ? this.#agents[0] : this.#agents[1];
  }

  #server(): string {
    const { servers } = this.#options;
    return servers[this.#next % servers.length] ?? '';
  }

  #sendOnce(
    { method, path, headers, body, token, signal }: ApiRequest,
    url = this.#server(),
  ): Promise<IncomingMessage> {
    const server = new URL(url);
    const options = {
      host: server.hostname,
      port: server.port,
      method,
      path,
      agent: this.#agentFor(token),
      headers: {
        ...(headers as Record<string, string>),
        ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
        ...(body === undefined ? {} : { 'content-length': String(body.length) }),
      },
      signal,
    };
    return new Promise((resolve, reject) => {
      const outgoing = https().request(options, (answer) => {
        clearTimeout(timer);
        resolve(answer);
      });
      const timer = setTimeout(
        () => outgoing.destroy(new Error('the API server is not responding')),
        ANSWER_MS,
      );
      outgoing.once('error', (error) => {
        clearTimeout(timer);
        reject(error);
      });
      outgoing.end(body);
    });
  }
}

/** `node:https` is loaded on the first request, to save memory while the dashboard is idle. */
export const https = () => process.getBuiltinModule('node:https');
