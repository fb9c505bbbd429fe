/**
 * Reads one repository of a registry, as the OCI distribution specification describes.
 * Invariants
 *   IMG-3  the client has no credentials, so it only ever gets public images
 *   IMG-4  an anonymous token is only sent to the server that asked for it, and not to the target of a
 *          redirect
 */
import { hash } from 'node:crypto';
import type { Agent, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { attempt, readAtMost } from '@kubelab/component-base';
import { followRedirects, keepingTls, send } from '@kubelab/component-base/download';
import { http } from '@kubelab/component-base/http';
import { isDigest } from '@kubelab/lab/images';

export interface Connection {
  /** Throws if the URL must not be requested. */
  readonly agentFor: (url: URL) => Agent | undefined;
  /** Appended to the path of each request. */
  readonly query?: string;
}

export interface Limits {
  /** How long a server may send nothing. */
  readonly silenceMs: number;
  readonly signal?: AbortSignal;
}

/** A server responded, but with an error. */
export class RegistryError extends Error {
  readonly status: number;
  /**
   * True if the registry itself responded, and not a token server, the target of a redirect or a web filter.
   */
  readonly isFromRegistry: boolean;
  constructor(host: string, status: number, isFromRegistry: boolean) {
    super(`${host} responded with ${status} ${http.STATUS_CODES[status] ?? ''}`.trim());
    this.status = status;
    this.isFromRegistry = isFromRegistry;
  }
}

export const MANIFEST_BYTES_MAX = 4 << 20;
const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ');
const TOKEN_BYTES_MAX = 1 << 20;

export class RegistryClient {
  readonly endpoint: string;
  readonly #repository: string;
  readonly #connection: Connection;
  /** IMG-4: the tokens, by the origin that asked for each. */
  readonly #tokens = new Map<string, string>();

  /** `endpoint` is a URL such as `https://quay.io`, and `repository` a path such as `library/nginx`. */
  constructor(endpoint: string, repository: string, connection: Connection) {
    this.endpoint = endpoint;
    this.#repository = repository;
    this.#connection = connection;
  }

  /**
   * Returns the digest that a tag points to, or checks that a digest exists. Docker Hub does not count this
   * as a pull.
   */
  async resolve(reference: string, limits: Limits): Promise<string> {
    const ask = (method: string) =>
      this.#request(method, `manifests/${reference}`, { accept: MANIFEST_TYPES }, limits);
    const head = await ask('HEAD').catch((error: unknown) => {
      if (!(error instanceof RegistryError && error.status === 405)) throw error;
    });
    head?.resume();
    const digest = head && (isDigest(reference) ? reference : head.headers['docker-content-digest']);
    if (isDigest(digest)) return digest;

    // Some registries and proxies leave out the header, or do not support HEAD.
    const manifest = await readAtMost(await ask('GET'), MANIFEST_BYTES_MAX);
    if (manifest === undefined) throw new Error('the manifest is too large');
    // A captive portal answers every request with its own page.
    if (!String(manifest).includes('"schemaVersion"')) throw new Error('the response is not a manifest');
    return isDigest(reference) ? reference : `sha256:${hash('sha256', manifest)}`;
  }

  /** Requests a manifest or a blob from `offset` on. Unless the status is 206, the response starts at 0. */
  open(
    kind: 'manifests' | 'blobs',
    digest: string,
    offset: number,
    limits: Limits,
  ): Promise<IncomingMessage> {
    const headers = {
      ...(kind === 'manifests' && { accept: MANIFEST_TYPES }),
      ...(offset > 0 && { range: `bytes=${offset}-` }),
    };
    return this.#request('GET', `${kind}/${digest}`, headers, limits);
  }

  async #request(method: string, path: string, headers: OutgoingHttpHeaders, limits: Limits) {
    const base = this.endpoint.replace(/\/+$/, '');
    const start = new URL(`${base}/v2/${this.#repository}/${path}${this.#connection.query ?? ''}`);
    const { url, response } = await followRedirects(start, async (next) => {
      const first = await this.#send(method, next, headers, limits);
      const challenge = /\bBearer .*/i.exec(first.headers['www-authenticate'] ?? '')?.[0];
      if (first.statusCode !== 401 || challenge === undefined) return first;
      first.resume();
      this.#tokens.set(next.origin, await this.#token(challenge, next, limits));
      return this.#send(method, next, headers, limits);
    });

    const speaksApi =
      this.#tokens.has(url.origin) ||
      'docker-distribution-api-version' in response.headers ||
      /json/.test(response.headers['content-type'] ?? '');
    return successful(response, url, url.origin === start.origin && speaksApi);
  }

  async #token(challenge: string, from: URL, limits: Limits): Promise<string> {
    const parameter = (name: string) =>
      new RegExp(`\\b${name}=("[^"]*"|[^\\s,]*)`, 'i').exec(challenge)?.[1]?.replaceAll('"', '');
    const realm = keepingTls(new URL(parameter('realm') ?? ''), from);
    const service = parameter('service');
    if (service !== undefined) realm.searchParams.set('service', service);
    realm.searchParams.set('scope', parameter('scope') ?? `repository:${this.#repository}:pull`);

    // A token server may have the registry's origin, and must not get an expired token.
    this.#tokens.delete(from.origin);
    const { url, response } = await followRedirects(realm, (next) => this.#send('GET', next, {}, limits));
    const body = await readAtMost(successful(response, url, false), TOKEN_BYTES_MAX);
    const granted = attempt(
      () => JSON.parse(String(body)) as { token?: string; access_token?: string } | null,
    );
    const token = granted?.token || granted?.access_token;
    if (!token) throw new Error(`${url.host} sent no token`);
    return token;
  }

  #send(method: string, url: URL, headers: OutgoingHttpHeaders, { silenceMs, signal }: Limits) {
    const token = this.#tokens.get(url.origin);
    const all = { ...headers, 'user-agent': 'kubelab', ...(token && { authorization: `Bearer ${token}` }) };
    return send(url, { method, headers: all, agent: this.#connection.agentFor(url), signal }, silenceMs);
  }
}

function successful(response: IncomingMessage, { host }: URL, isFromRegistry: boolean): IncomingMessage {
  if (response.statusCode === 200 || response.statusCode === 206) return response;
  response.resume();
  throw new RegistryError(host, response.statusCode ?? 0, isFromRegistry);
}
