import type { TokenReview } from '@kubelab/api';
import type { Clock, Logger } from '@kubelab/component-base';
import { hash } from 'node:crypto';
import type { FoundToken, TokenAuthenticator } from '../../contracts/authenticator.ts';
import type { ReviewVersion } from '../../core/review-version.ts';
import { ofFlag } from '../../flag-files.ts';
import { JsonClient, remoteOfFile } from '../../outbound/json-client.ts';
import { waitOutside } from '../../request/outside-waits.ts';

const TIMEOUT_MS = 30_000;
const ANSWERS_MAX = 10_000;

interface TokenWebhookOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly ttlMs: number;
  readonly version: ReviewVersion;
}

/**
 * Verifies tokens by calling the webhook in `--authentication-token-webhook-config-file`, and caches the
 * responses.
 */
export class TokenWebhook implements TokenAuthenticator {
  readonly #client: JsonClient;
  readonly #options: TokenWebhookOptions;
  /** Keyed by digest, so that no token stays in memory. */
  readonly #answers = new Map<
    string,
    { readonly untilMs: number; readonly answer: FoundToken | undefined }
  >();

  constructor(kubeconfig: string, options: TokenWebhookOptions) {
    this.#client = new JsonClient(
      ofFlag('authentication-token-webhook-config-file', () => remoteOfFile(kubeconfig)),
    );
    this.#options = options;
  }

  async authenticate(token: string, audiences: readonly string[]): Promise<FoundToken | undefined> {
    const key = hash('sha256', JSON.stringify([token, audiences]), 'base64');
    const { ttlMs, version, clock, log } = this.#options;
    const nowMs = clock.now();
    const known = this.#answers.get(key);
    if (known !== undefined && known.untilMs > nowMs) return known.answer;
    const review = {
      apiVersion: `authentication.k8s.io/${version}`,
      kind: 'TokenReview',
      spec: { token, audiences },
    };
    // Only log a failure, because another authenticator may accept the token. If none does, the token is
    // rejected.
    const reviewed = await waitOutside(() =>
      this.#client
        .askWithRetries<TokenReview>(TIMEOUT_MS, review, { clock })
        .catch((err: unknown) => log.warn('failed to call the token webhook', { err })),
    );
    if (!reviewed) return undefined;
    const answer = userOf(reviewed.status, audiences);
    const oldest = this.#answers.keys().next().value;
    if (this.#answers.size >= ANSWERS_MAX && oldest !== undefined) this.#answers.delete(oldest);
    this.#answers.set(key, { untilMs: nowMs + ttlMs, answer });
    return answer;
  }
}

function userOf(status: TokenReview['status'], asked: readonly string[]): FoundToken | undefined {
  const { authenticated, user, audiences } = status ?? {};
  if (authenticated !== true || !user?.username) return undefined;
  const isForAll = audiences === undefined || audiences.length === 0;
  const good = isForAll ? undefined : asked.filter((one) => audiences.includes(one));
  if (good?.length === 0) return undefined;
  const { username, uid, groups = [], extra } = user;
  return { user: { name: username, uid, groups, extra }, audiences: good };
}
