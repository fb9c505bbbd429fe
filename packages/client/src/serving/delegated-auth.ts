import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { type KubeObject, type ResourceType, SubjectAccessReview, TokenReview } from '@kubelab/api';
import type { Clock } from '@kubelab/component-base';
import { resourcePath } from '../requests.ts';
import type { KubeClient } from '../types.ts';

export interface RequestUser {
  readonly username: string;
  readonly groups: readonly string[];
}

/** The request for which access is checked: the attributes of a SubjectAccessReview. */
export type AccessAttributes =
  | { readonly resourceAttributes: Readonly<Record<string, string>> }
  | { readonly nonResourceAttributes: { readonly path: string; readonly verb: string } };

/** Separate clients for token and access reviews. The default is the component's own client. */
export interface ReviewClients {
  readonly tokenClient?: KubeClient | undefined;
  readonly accessClient?: KubeClient | undefined;
  /**
   * If true and `--client-ca-file` is not set, the component trusts the client CA that the API server
   * publishes.
   */
  readonly looksUpClientCa?: boolean | undefined;
  /** If true, a request without credentials is authorized as `system:anonymous` instead of getting 401. */
  readonly allowsAnonymous?: boolean | undefined;
  /** Paths that need no review. A trailing `*` matches a prefix. */
  readonly publicPaths?: readonly string[] | undefined;
}

const BEARER = /^Bearer (.+)$/i;
const CACHE_MS = 10_000;
const CACHE_ENTRIES_MAX = 200;

/**
 * Delegates authentication and authorization to the API server with TokenReviews and SubjectAccessReviews.
 * Results are cached for ten seconds.
 */
export class DelegatedAuth {
  readonly #tokenClient: KubeClient;
  readonly #accessClient: KubeClient;
  readonly #clock: Clock;
  readonly #cache = new Map<string, { readonly untilMs: number; readonly value: Promise<unknown> }>();

  constructor(deps: ReviewClients & { readonly client: KubeClient; readonly clock: Clock }) {
    this.#tokenClient = deps.tokenClient ?? deps.client;
    this.#accessClient = deps.accessClient ?? deps.client;
    this.#clock = deps.clock;
  }

  /** Authenticates the request by client certificate or token. Returns undefined if the user is unknown. */
  async identify(request: IncomingMessage): Promise<RequestUser | undefined> {
    return certificateUser(request) ?? (await this.#tokenUser(request));
  }

  mayAccess({ username, groups }: RequestUser, attributes: AccessAttributes): Promise<boolean> {
    const spec = { user: username, groups, ...attributes };
    return this.#cached(`access/${JSON.stringify(spec)}`, async () => {
      const review = await requestReview(this.#accessClient, SubjectAccessReview, spec);
      return review.status?.allowed === true;
    });
  }

  #tokenUser(request: IncomingMessage): Promise<RequestUser | undefined> {
    const token = BEARER.exec(request.headers.authorization ?? '')?.[1];
    if (token === undefined) return Promise.resolve(undefined);
    return this.#cached(`token/${token}`, async () => {
      const review = await requestReview(this.#tokenClient, TokenReview, { token });
      const { authenticated, user } = review.status ?? {};
      return authenticated === true && user?.username !== undefined
        ? { username: user.username, groups: user.groups ?? [] }
        : undefined;
    });
  }

  async #cached<T>(key: string, ask: () => Promise<T>): Promise<T> {
    const now = this.#clock.monotonic();
    const held = this.#cache.get(key);
    if (held !== undefined && held.untilMs > now) return held.value as Promise<T>;
    if (this.#cache.size >= CACHE_ENTRIES_MAX) this.#cache.clear();
    const value = ask();
    this.#cache.set(key, { untilMs: now + CACHE_MS, value });
    value.catch(() => {
      // The caller gets the error, which must not be cached.
      this.#cache.delete(key);
    });
    return value;
  }
}

function requestReview<R extends KubeObject>(client: KubeClient, type: ResourceType<R>, spec: object) {
  const { apiVersion, kind } = type;
  return client.raw<R>('create', resourcePath(type, {}), { apiVersion, kind, metadata: {}, spec });
}

/** Returns the anonymous user if the request has neither a token nor a client certificate. */
export function anonymousUser({ headers, socket }: IncomingMessage): RequestUser | undefined {
  const hasCertificate = socket instanceof TLSSocket && 'raw' in socket.getPeerCertificate();
  if (hasCertificate || BEARER.test(headers.authorization ?? '')) return undefined;
  return { username: 'system:anonymous', groups: ['system:unauthenticated'] };
}

/**
 * Returns the user from the client certificate's subject, if the TLS layer has verified the certificate
 * against the client CA.
 */
export function certificateUser(request: IncomingMessage): RequestUser | undefined {
  const { socket } = request;
  if (!(socket instanceof TLSSocket) || !socket.authorized) return undefined;
  const subject = socket.getPeerCertificate().subject as
    | Readonly<Record<string, string | readonly string[] | undefined>>
    | undefined;
  const name = subject?.['CN'];
  if (typeof name !== 'string' || name === '') return undefined;
  const organizations = subject?.['O'] ?? [];
  const groups = typeof organizations === 'string' ? [organizations] : organizations;
  return { username: name, groups: [...groups, 'system:authenticated'] };
}
