import { readFileSync } from 'node:fs';
import { Agent, request as httpsRequest } from 'node:https';
import { AS_KUBECONFIG, parseConfig } from '@kubelab/api/config-file';
import type { Clock } from '@kubelab/component-base';
import { HEADER_BYTES_MAX, http } from '@kubelab/component-base/http';
import { verifyingName } from '@kubelab/component-base/server-name';
import { lookupWithHost } from './host-lookup.ts';
import { readAnswer } from './read-answer.ts';

/** The URL and credentials of a token or authorization webhook, from a kubeconfig's current context. */
export interface Remote extends Credentials {
  readonly url: string;
  readonly ca?: string | Buffer | undefined;
  readonly serverName?: string | undefined;
  /** `insecure-skip-tls-verify`. */
  readonly skipsVerification?: boolean;
}

export interface Credentials {
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
  readonly token?: string | undefined;
  /** `user:password` for basic authentication. */
  readonly auth?: string | undefined;
}

type Fields = Readonly<Record<string, string>>;
type ReadFile = (path: string) => Buffer;

interface Named {
  readonly name: string;
  readonly cluster?: Fields;
  readonly user?: Fields;
  readonly context?: { readonly cluster?: string; readonly user?: string };
}

/**
 * Reads the server URL and credentials from a kubeconfig, using `readFile` for the files that it references.
 * Throws an Error if the kubeconfig contains no server.
 */
export function remoteOf(kubeconfig: string | Uint8Array, readFile: ReadFile): Remote {
  const { clusters, users, context } = readKubeconfig(kubeconfig);
  const cluster = (clusters.find(({ name }) => name === context?.cluster) ?? clusters[0])?.cluster ?? {};
  const user = (users.find(({ name }) => name === context?.user) ?? users[0])?.user ?? {};
  const url = cluster['server'];
  if (url === undefined) throw new Error('the kubeconfig does not specify a server');
  const ca = contentOf(cluster, 'certificate-authority', readFile);
  const skipsVerification = String(cluster['insecure-skip-tls-verify']) === 'true';
  const server = {
    url,
    ca,
    serverName: cluster['tls-server-name'],
    ...(skipsVerification && { skipsVerification }),
  };
  return { ...server, ...credentialsOf(user, readFile) };
}

/** Returns the clusters, the users and the current context of a kubeconfig. */
export function readKubeconfig(content: string | Uint8Array) {
  const config = parseConfig(content, AS_KUBECONFIG) as Record<string, unknown>;
  const list = (name: string) => (config[name] ?? []) as readonly Named[];
  const context = list('contexts').find(({ name }) => name === config['current-context'])?.context;
  return { clusters: list('clusters'), users: list('users'), context };
}

export function credentialsOf(user: Fields, readFile: ReadFile): Credentials {
  return {
    cert: contentOf(user, 'client-certificate', readFile),
    key: contentOf(user, 'client-key', readFile),
    token: user['token'] ?? contentOf(user, 'tokenFile', readFile)?.toString().trim(),
    ...(user['username'] !== undefined && { auth: `${user['username']}:${user['password'] ?? ''}` }),
  };
}

function contentOf(from: Fields, field: string, readFile: ReadFile): Buffer | undefined {
  const [data, path] = [from[`${field}-data`], from[field]];
  if (data !== undefined) return Buffer.from(data, 'base64');
  return path === undefined ? undefined : readFile(path);
}

export function remoteOfFile(path: string): Remote {
  return remoteOf(readFileSync(path), readFileSync);
}

const ANSWER_BYTES_MAX = 1024 * 1024;
const ATTEMPTS_MAX = 5;
const FIRST_PAUSE_MS = 500;
const PAUSE_FACTOR = 1.5;
const TRANSIENT_CODES = new Set([429, 500, 504]);

/** A transient error, so the request may be retried. */
class TransientError extends Error {}

/** Sends and receives JSON. Connections are kept open. */
export class JsonClient {
  readonly #remote: Remote;
  readonly #agent: Agent;

  constructor(remote: Remote) {
    const { ca, cert, key, serverName } = remote;
    this.#remote = remote;
    this.#agent = new Agent({
      keepAlive: true,
      minVersion: 'TLSv1.2',
      ca,
      cert,
      key,
      ...verifyingName(serverName),
      rejectUnauthorized: remote.skipsVerification !== true,
    });
  }

  /**
   * Sends a POST if there is a body, and a GET otherwise. Throws an Error unless the response is successful
   * and is JSON.
   */
  async ask(timeoutMs: number, body?: unknown, url = this.#remote.url): Promise<unknown> {
    const text = await this.send(timeoutMs, body, url);
    try {
      return JSON.parse(text);
    } catch (error) {
      throw new Error('the response is not valid JSON', { cause: error });
    }
  }

  /**
   * Like `ask`, but tries up to five times within `timeoutMs` if the server is overloaded, fails or resets
   * the connection.
   */
  async askWithRetries<Answer>(
    timeoutMs: number,
    body: unknown,
    { clock, firstPauseMs = FIRST_PAUSE_MS }: { readonly clock: Clock; readonly firstPauseMs?: number },
  ): Promise<Answer> {
    const untilMs = clock.monotonic() + timeoutMs;
    for (let attempt = 1, pauseMs = firstPauseMs; ; attempt++, pauseMs *= PAUSE_FACTOR) {
      try {
        return (await this.ask(Math.max(1, Math.ceil(untilMs - clock.monotonic())), body)) as Answer;
      } catch (error) {
        const isTransient =
          error instanceof TransientError || (error as NodeJS.ErrnoException).code === 'ECONNRESET';
        if (!isTransient || attempt === ATTEMPTS_MAX || clock.monotonic() + pauseMs >= untilMs) throw error;
        await clock.sleep(pauseMs);
      }
    }
  }

  /** Like `ask`, but returns the response as text. */
  async send(timeoutMs: number, body?: unknown, url = this.#remote.url): Promise<string> {
    const text = body === undefined ? undefined : JSON.stringify(body);
    const options = {
      method: text === undefined ? 'GET' : 'POST',
      headers: {
        accept: 'application/json',
        ...(text === undefined ? {} : { 'content-type': 'application/json' }),
        ...(this.#remote.token === undefined ? {} : { authorization: `Bearer ${this.#remote.token}` }),
      },
      auth: this.#remote.auth,
      lookup: lookupWithHost,
      signal: AbortSignal.timeout(timeoutMs),
      maxHeaderSize: HEADER_BYTES_MAX,
    };
    const open = () =>
      url.startsWith('http:')
        ? http.request(url, options)
        : httpsRequest(url, { ...options, agent: this.#agent });
    const limits = {
      signal: options.signal,
      bytesMax: ANSWER_BYTES_MAX,
      tooLarge: 'the response is too large',
    };
    const [{ statusCode: code = 0, headers }, answer] = await readAnswer(() => open().end(text), limits);
    if (code >= 200 && code <= 299) return answer;
    const isTransient = TRANSIENT_CODES.has(code) || headers['retry-after'] !== undefined;
    throw new (isTransient ? TransientError : Error)(`unexpected status ${code}`);
  }

  close(): void {
    this.#agent.destroy();
  }
}
