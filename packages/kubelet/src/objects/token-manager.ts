import { ServiceAccount } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';
import type { PodObject } from '../core/types.ts';
import { retryForbidden } from './retry-forbidden.ts';

export interface TokenParameters {
  readonly audience: string | undefined;
  readonly expirationSeconds: number;
}

interface CachedToken {
  readonly status: TokenReply['status'];
  readonly refreshAtMs: number;
}

interface TokenReply {
  readonly status: { readonly token: string; readonly expirationTimestamp: string };
}

/** A token is renewed after four fifths of its lifetime, and at least once a day, as in upstream. */
const REFRESH_AFTER_SHARE = 0.8;
const TOKEN_AGE_MS_MAX = 24 * 3600 * 1000;

/** Requests and caches service account tokens that are bound to pods. */
export class TokenManager {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #held = new Map<string, CachedToken>();

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  async token(pod: PodObject, parameters: TokenParameters): Promise<string> {
    return (await this.status(pod, parameters)).token;
  }

  /** Returns a token and its expiration time. A cached token is reused until it is due for renewal. */
  async status(
    pod: PodObject,
    { audience, expirationSeconds }: TokenParameters,
  ): Promise<TokenReply['status']> {
    const key = `${pod.metadata.uid}/${audience ?? ''}/${expirationSeconds}`;
    const held = this.#held.get(key);
    if (held !== undefined && this.#clock.now() < held.refreshAtMs) return held.status;
    const askedMs = this.#clock.now();
    const ask = () =>
      this.#client.createSubresource<TokenReply>(
        ServiceAccount,
        { namespace: pod.metadata.namespace, name: pod.spec.serviceAccountName ?? 'default' },
        'token',
        {
          apiVersion: 'authentication.k8s.io/v1',
          kind: 'TokenRequest',
          metadata: {},
          spec: {
            audiences: audience === undefined || audience === '' ? [] : [audience],
            expirationSeconds,
            boundObjectRef: {
              apiVersion: 'v1',
              kind: 'Pod',
              name: pod.metadata.name,
              uid: pod.metadata.uid,
            },
          },
        },
      );
    let reply: TokenReply;
    try {
      reply = await retryForbidden(this.#clock, ask);
    } catch (error) {
      // The old token serves until it expires, and the next call tries again.
      if (held !== undefined && askedMs < Date.parse(held.status.expirationTimestamp)) return held.status;
      throw error;
    }
    const lifeMs = Date.parse(reply.status.expirationTimestamp) - askedMs;
    const refreshAtMs = askedMs + Math.min(lifeMs * REFRESH_AFTER_SHARE, TOKEN_AGE_MS_MAX);
    this.#held.set(key, { status: reply.status, refreshAtMs });
    return reply.status;
  }

  forget(podUid: string): void {
    for (const key of this.#held.keys()) if (key.startsWith(`${podUid}/`)) this.#held.delete(key);
  }
}
