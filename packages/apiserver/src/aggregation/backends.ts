/**
 * Sends requests to aggregated API servers. Headers identify the user, and the front proxy's client
 * certificate proves that the headers are genuine.
 */
import type { IncomingMessage } from 'node:http';
import { type Agent, request as httpsRequest, type RequestOptions } from 'node:https';
import type { APIService } from '@kubelab/api';
import { attempt, readAtMost } from '@kubelab/component-base';
import { HEADER_BYTES_MAX } from '@kubelab/component-base/http';
import type { User } from '../core/user.ts';
import { readIfGiven } from '../flag-files.ts';
import type { ApiServerFlags } from '../flags.ts';
import { askForUpgrade, type Refusal, type Upgraded } from '../kubelet/client.ts';
import type { ServicePort } from '../outbound/service-agent.ts';
import type { ApiRequest } from '../request/messages.ts';

/**
 * Returns an agent that opens TLS connections to one of a Service's endpoints. The implementation chooses the
 * network route.
 */
export type AgentFor = (service: ServicePort, tls: BackendTls) => Agent;

export interface BackendTls {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly rejectUnauthorized: boolean;
}

export interface BackendRequest {
  readonly method: string;
  /** Path and query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string | readonly string[]>>;
  readonly body?: Uint8Array;
  readonly signal: AbortSignal;
}

export class Backends {
  readonly #agentFor: AgentFor;
  /** The front proxy's client certificate, which makes aggregated servers trust the user headers. */
  readonly #identity: Readonly<Record<'cert' | 'key', string | undefined>>;
  /** Agents by APIService. If an APIService changes, its agent is replaced. */
  readonly #agents = new Map<string, { readonly key: string; readonly agent: Agent }>();

  constructor(agentFor: AgentFor, flags: ApiServerFlags) {
    this.#agentFor = agentFor;
    this.#identity = {
      cert: readIfGiven(flags['proxy-client-cert-file'])?.toString(),
      key: readIfGiven(flags['proxy-client-key-file'])?.toString(),
    };
  }

  /** Resolves when the response headers have arrived; the body is streamed. */
  send(apiService: APIService, asked: BackendRequest): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      httpsRequest(this.#options(apiService, asked), resolve).once('error', reject).end(asked.body);
    });
  }

  /** Requests an upgrade: exec, port-forward or a WebSocket. */
  upgrade(apiService: APIService, asked: BackendRequest): Promise<Upgraded | Refusal> {
    return askForUpgrade(httpsRequest(this.#options(apiService, asked)));
  }

  #options(apiService: APIService, { method, path, headers, body, signal }: BackendRequest): RequestOptions {
    const { namespace = '', name = '' } = apiService.spec?.service ?? {};
    const host = `${name}.${namespace}.svc`;
    // Set Content-Length explicitly, because Node omits it for DELETE and OPTIONS. Without it, the backend
    // would parse the body as a second request, which could claim to be from any user.
    const length = body === undefined ? {} : { 'content-length': body.length };
    const agent = this.#agent(apiService);
    return {
      method,
      host,
      path,
      headers: { ...headers, ...length, host },
      agent,
      signal,
      maxHeaderSize: HEADER_BYTES_MAX,
    };
  }

  close(): void {
    for (const { agent } of this.#agents.values()) agent.destroy();
    this.#agents.clear();
  }

  #agent({ metadata, spec }: APIService): Agent {
    const { service, caBundle, insecureSkipTLSVerify } = spec ?? {};
    const key = JSON.stringify([service, caBundle, insecureSkipTLSVerify]);
    const known = this.#agents.get(metadata.name);
    if (known?.key === key) return known.agent;
    known?.agent.destroy();
    const { namespace = '', name = '', port = 443 } = service ?? {};
    const agent = this.#agentFor(
      { namespace, name, port },
      {
        ...this.#identity,
        ...(caBundle ? { ca: Buffer.from(caBundle, 'base64').toString() } : {}),
        rejectUnauthorized: insecureSkipTLSVerify !== true,
      },
    );
    this.#agents.set(metadata.name, { key, agent });
    return agent;
  }
}

/** Encodes the user with the default header names of upstream's `--requestheader-*` flags. */
export function userHeaders({ name, uid, groups, extra }: User): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = { 'x-remote-user': name, 'x-remote-group': [...groups] };
  if (uid) headers['x-remote-uid'] = uid;
  for (const [key, values] of Object.entries(extra ?? {})) {
    headers[`x-remote-extra-${encodeURIComponent(key).toLowerCase()}`] = [...values];
  }
  return headers;
}

/** Headers that are not forwarded: hop-by-hop headers and the client's credentials. */
const WITHHELD = new Set(
  (
    'authorization connection content-length expect host http2-settings keep-alive proxy-authorization te trailer ' +
    'transfer-encoding upgrade'
  ).split(' '),
);
const isWithheld = (name: string): boolean => WITHHELD.has(name) || /^(:|impersonate-|x-remote-)/.test(name);

/** Returns the request or response headers that may be forwarded. */
export function endToEnd(
  headers: Readonly<Record<string, string | readonly string[] | undefined>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) =>
      value === undefined || isWithheld(name)
        ? []
        : [[name, Array.isArray(value) ? value.join(', ') : (value as string)]],
    ),
  );
}

/**
 * Builds the request for an aggregated API server. Headers that identify the user replace the client's
 * credentials.
 */
export function forwardedRequest(
  { method, query, headers, signal }: ApiRequest,
  path: string,
  user: User,
): BackendRequest {
  const text = query.toString();
  return {
    method,
    path: text === '' ? path : `${path}?${text}`,
    headers: { ...endToEnd(headers), ...userHeaders(user) },
    signal,
  };
}

const TIMEOUT_MS = 5_000;
const ANSWER_BYTES_MAX = 4 * 1024 * 1024;
const CHECKER: User = { name: 'system:kube-aggregator', groups: ['system:masters'] };

/** Sends a GET request to an aggregated server with this server's own identity. */
export type Ask = (
  path: string,
  headers?: Readonly<Record<string, string>>,
) => Promise<{ readonly code: number; readonly etag: string | undefined; readonly json: unknown }>;

export function askBackend(backends: Backends, apiService: APIService): Ask {
  return async (path, more = {}) => {
    const headers = { accept: 'application/json', ...more, ...userHeaders(CHECKER) };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await backends.send(apiService, { method: 'GET', path, headers, signal });
    return { code: response.statusCode ?? 0, etag: response.headers.etag, json: await jsonOf(response) };
  };
}

async function jsonOf(response: IncomingMessage): Promise<unknown> {
  const body = await readAtMost(response, ANSWER_BYTES_MAX);
  if (body === undefined) throw new Error('the response is too large');
  return attempt<unknown>(() => JSON.parse(body.toString('utf8')));
}
