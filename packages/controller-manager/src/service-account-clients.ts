import { ignoring, ServiceAccount, type TokenRequest } from '@kubelab/api';
import type { ClientGroup, InformerFactory, KubeClient } from '@kubelab/client';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { controllerNamed } from './controllers.ts';

const NAMESPACE = 'kube-system';
/**
 * Marks the accounts as part of every cluster, like their roles, so that `kubelab export` leaves them out.
 */
const LABELS = { 'kubernetes.io/bootstrapping': 'rbac-defaults' };
const TOKEN_SECONDS = 3600;
/** A token is renewed after this fraction of its lifetime. */
const RENEW_AFTER = 0.8;

/**
 * Returns a controller's service account, or undefined for the token controller. As in upstream, that
 * controller uses the process's own identity, because it cannot wait for a token.
 */
export function accountOf(controller: string): string | undefined {
  return controller === 'serviceaccount-token-controller'
    ? undefined
    : (controllerNamed(controller)?.account ?? controller);
}

/**
 * For `--use-service-account-credentials`: each controller writes as its own least-privilege service account.
 * ROLE-1: upstream's roles are sufficient for every controller that upstream also has.
 */
export class ServiceAccountClients {
  readonly #group: ClientGroup;
  readonly #clock: Clock;
  readonly #clients = new Map<string, KubeClient>();
  /** The creations that `createFor` has begun, by account. They never reject. */
  readonly #creations = new Map<string, Promise<unknown>>();

  /** The group's own client creates the service accounts and requests their tokens. */
  constructor(group: ClientGroup, clock: Clock) {
    this.#group = group;
    this.#clock = clock;
  }

  /** Controllers with the same service account share a client. */
  of(controller: string): KubeClient {
    const account = accountOf(controller);
    if (account === undefined) return this.#group.own;
    return this.#clients.getOrInsertComputed(account, () => this.#group.withToken(this.#tokens(account)));
  }

  /** Creates the missing accounts of these controllers, so that they exist before their first use. */
  createFor(controllers: readonly string[], informers: InformerFactory, signal: AbortSignal): void {
    const existing = informers.of(ServiceAccount);
    const accounts = new Set(controllers.flatMap((controller) => accountOf(controller) ?? []));
    const later = harmless('the first token request creates a missing account, and reports any error');
    const createMissing = () => {
      for (const account of accounts)
        if (existing.get(`${NAMESPACE}/${account}`) === undefined)
          this.#creations.set(account, this.#create(account).catch(later));
    };
    informers.waitForSync(signal).then(createMissing).catch(later);
  }

  close(): void {
    for (const client of this.#clients.values()) client.close({ isFinal: true });
  }

  /**
   * Requests a new token when the last one is due for renewal, or was rejected because someone deleted its
   * account. Concurrent calls share one request.
   */
  #tokens(account: string) {
    const clock = this.#clock;
    let last: { readonly token: Promise<string>; readonly renewAtMs: number } | undefined;
    const freshToken = () => {
      if (last !== undefined && clock.now() < last.renewAtMs) return last.token;
      const token = this.#token(account);
      // Tokens expire by the wall clock, which also advances while a laptop sleeps.
      const mine = { token, renewAtMs: clock.now() + TOKEN_SECONDS * 1000 * RENEW_AFTER };
      last = mine;
      token.catch(() => {
        // The caller gets the error. Forget the failed request, so that the next call retries.
        if (last === mine) last = undefined;
      });
      return token;
    };
    return { freshToken, onUnauthorized: () => void (last = undefined) };
  }

  async #token(account: string): Promise<string> {
    // A request that overtook the account's creation would fail, and then create the account a second time.
    await this.#creations.get(account);

    try {
      const token = await this.#request(account).catch(ignoring('NotFound'));
      if (token !== undefined) return token;
      await this.#create(account);
      return await this.#request(account);
    } catch (cause) {
      // A controller must not take this request's NotFound or Conflict for the answer to its own.
      throw new Error(`cannot get a token for ${NAMESPACE}/${account}: ${errorMessage(cause)}`, { cause });
    }
  }

  async #create(account: string): Promise<void> {
    const metadata = { name: account, namespace: NAMESPACE, labels: LABELS };
    await this.#group.own.create(ServiceAccount, { metadata }).catch(ignoring('AlreadyExists'));
  }

  async #request(account: string): Promise<string> {
    const { status } = await this.#group.own.createSubresource<TokenRequest>(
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
