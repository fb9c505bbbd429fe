import type { IncomingMessage } from 'node:http';
import { Agent } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { errorMessage, harmless } from '@kubelab/component-base';
import { sendRequest } from '../request.ts';
import type { Change } from './core/differences.ts';

export interface GatewayAccess {
  readonly urls: readonly string[];
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/**
 * A key-value pair from etcd's JSON gateway, which encodes numbers as strings and bytes as base64, and omits
 * zero values.
 */
export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly version?: string;
}

export interface Ranged {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
}

/** etcd has rejected the request, so a retry is useless. */
export class StoreRefusal extends Error {}

const ANSWER_MS = 10_000;
/** The timeout for a request including its retries. It is long enough for a leader election. */
const REQUEST_MS = 30_000;
const RETRY_MS = 100;
const REQUESTS_AT_ONCE = 8;

/** Keys are bytes. Latin-1 converts them to strings and back without loss. */
export const keyBytes = (key: string) => Buffer.from(key, 'latin1').toString('base64');
export const keyText = (bytes: string) => Buffer.from(bytes, 'base64').toString('latin1');

/**
 * A client for etcd's JSON gateway. `kubelab save` uses it instead of gRPC, because just loading the gRPC
 * client would take longer than saving a newly created lab.
 */
export class StoreGateway implements Disposable {
  readonly urls: readonly string[];
  readonly #agent: Agent;
  #url: string | undefined;

  constructor({ urls, ...identity }: GatewayAccess) {
    this.urls = urls;
    const secureContext = createSecureContext(identity);
    this.#agent = new Agent({ keepAlive: true, maxSockets: REQUESTS_AT_ONCE, secureContext });
  }

  /** Chooses the first member that has a quorum. Throws if there is none. */
  async connect(): Promise<string> {
    try {
      return (this.#url = await Promise.any(this.urls.map((url) => this.probe(url).then(() => url))));
    } catch (error) {
      const [reason] = (error as AggregateError).errors as unknown[];
      throw new Error(`the lab's etcd is not responding: ${errorMessage(reason)}`, { cause: error });
    }
  }

  /** Sends a linearizable read, which succeeds only if the member has a quorum. */
  probe(url: string): Promise<Ranged> {
    return this.askMember(url, 'kv/range', { key: keyBytes('/registry/health') });
  }

  /**
   * Throws unless a member reports that it has a quorum. A full member counts as healthy, because it still
   * serves reads.
   */
  async requireHealthy(): Promise<void> {
    const check = async (url: string) => {
      const response = await sendRequest(`${url}/health?exclude=NOSPACE`, {
        agent: this.#agentFor(url),
        timeout: ANSWER_MS,
      });
      const { reason } = (await json(response)) as { readonly reason?: string };
      if (response.statusCode !== 200) throw new Error(reason ?? `status ${response.statusCode}`);
    };
    await Promise.any(this.urls.map(check)).catch((error: AggregateError) => {
      throw error.errors[0];
    });
  }

  /**
   * Sends a request, and retries until a member responds. This is safe, because all requests from saves and
   * resets are idempotent.
   */
  async ask<T>(path: string, body: object): Promise<T> {
    for (const untilMs = performance.now() + REQUEST_MS; ; await delay(RETRY_MS)) {
      try {
        return await this.askMember<T>(this.#url ?? (await this.connect()), path, body);
      } catch (error) {
        if (error instanceof StoreRefusal || performance.now() > untilMs) throw error;
        this.#url = undefined;
      }
    }
  }

  /**
   * Writes each change in its own revision, so that an interrupted watch can resume without missing events.
   */
  async write(changes: readonly Change[]): Promise<void> {
    const queue = changes.values();
    const work = async () => {
      for (const change of queue) {
        const { key, ifRevision: revision } = change;
        const compare =
          revision === undefined ? [] : [{ key: keyBytes(key), target: 'MOD', mod_revision: revision }];
        await this.ask('kv/txn', { compare, success: [operationOf(change)] });
      }
    };
    await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, work));
  }

  /**
   * Yields the messages of a streaming call, which the gateway sends as lines. `silenceMs` is the idle
   * timeout.
   */
  async *stream<T>(url: string, path: string, body: object, silenceMs: number): AsyncGenerator<T> {
    const response = await this.#send(url, path, body, silenceMs);
    try {
      if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`);
      for await (const line of createInterface({ input: response })) {
        if (line === '') continue;
        const { result, error } = JSON.parse(line) as { result?: T; error?: { message?: string } };
        if (result === undefined) throw new Error(error?.message ?? 'the response is incomplete');
        yield result;
      }
    } finally {
      response.on('error', harmless('the response is no longer read')).destroy();
    }
  }

  async askMember<T>(url: string, path: string, body: object, silenceMs = ANSWER_MS): Promise<T> {
    const response = await this.#send(url, path, body, silenceMs);
    const answer = (await json(response)) as T & { readonly message?: string };
    const { statusCode = 0 } = response;
    if (statusCode === 200) return answer;
    const isRefused = statusCode < 500 && answer.message?.includes('too many requests') !== true;
    throw new (isRefused ? StoreRefusal : Error)(answer.message ?? `status ${statusCode}`);
  }

  #send(url: string, path: string, body: object, timeout: number): Promise<IncomingMessage> {
    return sendRequest(`${url}/v3/${path}`, { method: 'POST', agent: this.#agentFor(url), body, timeout });
  }

  #agentFor(url: string): Agent | undefined {
    return url.startsWith('http:') ? undefined : this.#agent;
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}

export function operationOf({ key, value }: Change, lease?: string): object {
  if (value === undefined) return { request_delete_range: { key: keyBytes(key) } };
  return { request_put: { key: keyBytes(key), value, lease } };
}
