import { ignoring, ServiceAccount, type TokenRequest } from '@kubelab/api';
import { type ClientConfig, createClient, type KubeClient, type RuntimeDeps } from '@kubelab/client';
import { controllerNamed } from './controllers.ts';

const NAMESPACE = 'kube-system';
const TOKEN_SECONDS = 3600;
/** A token is renewed after this fraction of its lifetime. */
const RENEW_AFTER = 0.8;

/**
 * Returns a controller's service account, or undefined for the token controller. As in upstream, that controller uses the process's own
 * identity, because it cannot wait for a token.
 */
export function accountOf(controller: string): string | undefined {
  return controller === 'serviceaccount-token-controller'
    ? undefined
    : (controllerNamed(controller)?.account ?? controller);
}

export interface ServiceAccountClientsDeps extends RuntimeDeps {
  /** The process's own client, which creates the service accounts and requests their tokens. */
  readonly client: KubeClient;
  readonly config: ClientConfig;
}

/**
 * For `--use-service-account-credentials`: each controller writes as its own least-privilege service account. ROLE-1: upstream's
 * roles are sufficient for every controller that upstream also has.
 */
export class ServiceAccountClients {
  readonly #deps: ServiceAccountClientsDeps;
  readonly #clients = new Map<string, KubeClient>();

  constructor(deps: ServiceAccountClientsDeps) {
    this.#deps = deps;
  }

  /** Controllers with the same service account share a client. */
  of(controller: string): KubeClient {
    const account = accountOf(controller);
    if (account === undefined) return this.#deps.client;
    let client = this.#clients.get(account);
    if (client === undefined) {
      const { servers, ca, serverName, userAgent, rateLimit, ignoresWarnings } = this.#deps.config;
      const freshToken = this.#tokens(account);
      client = createClient(
        { servers, ca, serverName, userAgent, rateLimit, ignoresWarnings, freshToken },
        this.#deps,
      );
      this.#clients.set(account, client);
    }
    return client;
  }

  close(): void {
    for (const client of this.#clients.values()) client.close({ isFinal: true });
  }

  /** Returns a function that requests a new token when the last one is due for renewal. Concurrent calls share one request. */
  #tokens(account: string): () => Promise<string> {
    const { clock } = this.#deps;
    let last: { readonly token: Promise<string>; readonly renewAtMs: number } | undefined;
    return () => {
      if (last !== undefined && clock.monotonic() < last.renewAtMs) return last.token;
      const token = this.#request(account);
      const renewAtMs = clock.monotonic() + TOKEN_SECONDS * 1000 * RENEW_AFTER;
      const mine = { token, renewAtMs };
      last = mine;
      token.catch(() => {
        // The caller gets the error. Forget the failed request, so that the next call retries.
        if (last === mine) last = undefined;
      });
      return token;
    };
  }

  async #request(account: string): Promise<string> {
    const { client } = this.#deps;
    const metadata = { name: account, namespace: NAMESPACE };
    await client.create(ServiceAccount, { metadata }).catch(ignoring('AlreadyExists'));
    const { status } = await client.createSubresource<TokenRequest>(
      ServiceAccount,
      { namespace: NAMESPACE, name: account },
      'token',
      {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { audiences: [], expirationSeconds: TOKEN_SECONDS },
      },
    );
    return status?.token ?? '';
  }
}
