import type { IncomingMessage } from 'node:http';
import { type Agent, request as httpsRequest } from 'node:https';
import type { WebhookClientConfig } from '@kubelab/api';
import { parseExactJson } from '@kubelab/api/server';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { HEADER_BYTES_MAX } from '@kubelab/component-base/http';
import { SERVICE_PORT_DEFAULT } from './client-config.ts';
import type { WebhookCredentials } from './credentials.ts';
import { lookupWithHost } from './host-lookup.ts';
import type { Credentials } from './json-client.ts';
import { readAnswer } from './read-answer.ts';
import { responseError } from './response-error.ts';
import { type DialService, type PickEndpoint, ServiceAgent, TrustingAgent } from './service-agent.ts';
import { connectionErrorText } from './trust.ts';

const ANSWER_BYTES_MAX = 3 * 1024 * 1024;
const AGENTS_MAX = 200;

interface WebhookClientDeps {
  readonly dial: DialService;
  /** If given, each call goes to an endpoint that this picks, so that all replicas of a webhook get calls. */
  readonly pick?: PickEndpoint;
  readonly clock: Clock;
}

/** Posts JSON to webhooks over TLS, using keep-alive connections. */
export class WebhookClient {
  readonly #deps: WebhookClientDeps;
  /** Agents, keyed by all settings that affect a connection. If there are too many, the oldest is closed. */
  readonly #agents = new Map<string, Agent>();

  constructor(deps: WebhookClientDeps) {
    this.#deps = deps;
  }

  /**
   * Posts the body to a webhook. Error messages match those of Go's HTTP client, which users know from
   * Kubernetes.
   */
  async post(
    config: WebhookClientConfig,
    body: string,
    timeoutSeconds: number,
    credentials?: WebhookCredentials,
  ): Promise<unknown> {
    const url = urlOf(config);
    // Remove duplicate and trailing slashes, as Go's client does. envtest relies on this, because it uses
    // URLs such as https://host//validate.
    url.pathname = url.pathname.replaceAll(/\/+/g, '/').replace(/\/$/, '');
    url.searchParams.set('timeout', `${Math.ceil(timeoutSeconds)}s`);
    const signal = AbortSignal.timeout(Math.ceil(timeoutSeconds * 1000));
    // As in Kubernetes, error messages include the default port 443 if the webhook is configured with a
    // Service, but not with a URL.
    const shownUrl =
      config.service !== undefined && url.port === '' ? url.href.replace('.svc/', '.svc:443/') : url.href;
    const failed = (why: string) => new Error(`failed to call webhook: Post "${shownUrl}": ${why}`);
    let response: IncomingMessage;
    let text: string;
    try {
      [response, text] = await this.#send(url, config, body, { ...credentials?.(url), signal });
    } catch (error) {
      throw failed(signal.aborted ? 'context deadline exceeded' : goText(error, url));
    }
    const code = response.statusCode ?? 0;
    const contentType = response.headers['content-type'] ?? '';
    if (code < 200 || code > 299) throw responseError(code, contentType, text);
    if (text === '') {
      const what = `0-length response with status code: ${code} and content type: ${contentType}`;
      throw new Error(`failed to call webhook: ${what}`);
    }
    try {
      return parseExactJson(text);
    } catch (error) {
      const what = `couldn't get version/kind; json parse error: ${errorMessage(error)}`;
      throw new Error(`failed to call webhook: ${what}`, { cause: error });
    }
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
    this.#agents.clear();
  }

  async #send(
    url: URL,
    config: WebhookClientConfig,
    body: string,
    { token, ...given }: Credentials & { readonly signal: AbortSignal },
  ) {
    const { signal } = given;
    const { service } = config;
    const endpoint =
      service && (await this.#deps.pick?.({ ...service, port: service.port ?? SERVICE_PORT_DEFAULT }));
    const headers = {
      'content-type': 'application/json',
      accept: 'application/json',
      'content-length': Buffer.byteLength(body),
      ...(token !== undefined && { authorization: `Bearer ${token}` }),
    };
    const options = {
      ...given,
      endpoint,
      method: 'POST',
      headers,
      lookup: lookupWithHost,
      maxHeaderSize: HEADER_BYTES_MAX,
    };
    const send = () => httpsRequest(url, { ...options, agent: this.#agentFor(config) }).end(body);
    const limits = { signal, bytesMax: ANSWER_BYTES_MAX, tooLarge: 'http: response body too large' };
    return readAnswer(send, limits);
  }

  #agentFor({ service, caBundle, url }: WebhookClientConfig): Agent {
    const key = JSON.stringify([
      service?.namespace,
      service?.name,
      service?.port,
      url === undefined,
      caBundle,
    ]);
    const known = this.#agents.get(key);
    if (known !== undefined) return known;
    // Without a CA bundle, the default trust roots are used.
    const options = caBundle === undefined ? {} : { ca: Buffer.from(caBundle, 'base64').toString() };
    const agent =
      service === undefined
        ? new TrustingAgent(options, this.#deps.clock)
        : new ServiceAgent({ ...service, port: service.port ?? SERVICE_PORT_DEFAULT }, options, this.#deps);
    const oldest = this.#agents.keys().next().value;
    if (this.#agents.size >= AGENTS_MAX && oldest !== undefined) {
      this.#agents.get(oldest)?.destroy();
      this.#agents.delete(oldest);
    }
    this.#agents.set(key, agent);
    return agent;
  }
}

function urlOf({ url, service }: WebhookClientConfig): URL {
  if (service !== undefined) {
    const { name, namespace, port = SERVICE_PORT_DEFAULT, path = '' } = service;
    return new URL(
      `https://${name}.${namespace}.svc:${port}${path.startsWith('/') || path === '' ? path : `/${path}`}`,
    );
  }
  if (url === undefined) throw new Error('webhook configuration must have either service or URL');
  return new URL(url);
}

/** Describes a failed connection in the words of Go's HTTP client. */
export function goText(error: unknown, { hostname, port }: URL): string {
  const { code = '', address = hostname, name } = error as Error & { code?: string; address?: string };
  if (name === 'AbortError' || name === 'TimeoutError') return 'context deadline exceeded';
  const at = `${address}:${port || '443'}`;
  if (code === 'ECONNREFUSED') return `dial tcp ${at}: connect: connection refused`;
  if (code === 'EHOSTUNREACH') return `dial tcp ${at}: connect: no route to host`;
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return `dial tcp: lookup ${hostname}: no such host`;
  if (code === 'ECONNRESET') return 'EOF';
  if (code.startsWith('HPE_')) return `malformed HTTP response: ${errorMessage(error)}`;
  return connectionErrorText(error);
}
