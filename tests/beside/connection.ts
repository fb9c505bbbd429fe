import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';

export interface Item {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
    readonly deletionTimestamp?: string;
  };
  readonly [field: string]: unknown;
}

export interface Answer {
  readonly code: number;
  readonly warnings: number;
  readonly body: Item & { readonly items?: readonly Item[] };
}

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

export const PATCHES = {
  strategic: 'application/strategic-merge-patch+json',
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
} as const;

const ANSWER_MS = 60_000;

/**
 * A raw HTTPS connection to an API server, so that status codes, warnings and JSON are seen exactly as sent.
 */
export class Connection {
  readonly #server: string;
  readonly #agent: Agent;

  constructor(
    server: string,
    identity: { readonly ca: string; readonly cert: string; readonly key: string },
  ) {
    this.#server = server;
    this.#agent = new Agent({ keepAlive: true, ...identity });
  }

  /** Sends a request, and resolves when the response headers arrive. */
  send({ method, path, body, headers }: Call, signal: AbortSignal): Promise<IncomingMessage> {
    const sent = body === undefined ? '' : JSON.stringify(body);
    const all = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(sent), ...headers };
    return new Promise((resolve, reject) => {
      request(this.#server + path, { method, agent: this.#agent, headers: all, signal }, resolve)
        .on('error', reject)
        .end(sent);
    });
  }

  async ask(call: Call): Promise<Answer> {
    const response = await this.send(call, AbortSignal.timeout(ANSWER_MS));
    const received = await text(response);
    return {
      code: response.statusCode ?? 0,
      warnings: response.headersDistinct.warning?.length ?? 0,
      body: (received.startsWith('{') ? JSON.parse(received) : {}) as Answer['body'],
    };
  }

  close(): void {
    this.#agent.destroy();
  }
}
