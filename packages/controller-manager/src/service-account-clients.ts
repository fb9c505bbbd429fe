import { ignoring, ServiceAccount, type TokenRequest } from '@kubelab/api';
import { type ClientConfig, createClient, type KubeClient, type RuntimeDeps } from '@kubelab/client';
import { controllerNamed } from './controllers.ts';

const NAMESPACE = 'kube-system';
const TOKEN_SECONDS = 3600;
/** A token is replaced after this part of its life. */
const RENEW_AFTER = 0.8;

/** Undefined for the controller that writes tokens. It cannot wait for one, so it keeps the identity of the process, as upstream. */
export function accountOf(controller: string): string | undefined {
  return controller === 'serviceaccount-token-controller'
    ? undefined
    : (controllerNamed(controller)?.account ?? controller);
}

export interface ServiceAccountClientsDeps extends RuntimeDeps {
  /** Of the process itself: makes the accounts and asks for their tokens. */
  readonly client: KubeClient;
  readonly config: ClientConfig;
}

/**
 * For `--use-service-account-credentials`: each controller writes as a service account that may do no more than its work needs.
 * ROLE-1: upstream's roles are enough for upstream's work.
 */
export class ServiceAccountClients {
  readonly #deps: ServiceAccountClientsDeps;
  readonly #clients = new Map<string, KubeClient>();

  constructor(deps: ServiceAccountClientsDeps) {
    this.#deps = deps;
  }

  /** Controllers with one role share a client. */
  of(controller: string): KubeClient {
    const account = accountOf(controller);
    if (account === undefined) return this.#deps.client;
    let client = this.#clients.get(account);
    if (client === undefined) {
      const { servers, ca, serverName, userAgent } = this.#deps.config;
      const freshToken = this.#tokens(account);
      client = createClient({ servers, ca, serverName, userAgent, freshToken }, this.#deps);
      this.#clients.set(account, client);
    }
    return client;
  }

  close(): void {
    for (const client of this.#clients.values()) client.close({ isFinal: true });
  }

  /** Asks for a token when one is needed and the last one is old. Requests at the same time wait for the same token. */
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
        if (last === mine) last = undefined; // the next request asks again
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
