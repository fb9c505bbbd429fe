import type { SubjectAccessReview } from '@kubelab/api';
import { DYN, Environment, EvaluationError, fromJson, type Program } from '@kubelab/cel';
import { type Clock, errorMessage, type Logger } from '@kubelab/component-base';
import type { AccessRequest, Authorizer, Decision, ListedRules } from '../contracts/authorizer.ts';
import type { ReviewVersion } from '../core/review-version.ts';
import { JsonClient, type Remote } from '../outbound/json-client.ts';
import { waitOutside } from '../request/outside-waits.ts';
import { selectorAttributes } from './selectors.ts';

export interface WebhookAuthorizerConfig {
  readonly name: string;
  readonly remote: Remote;
  readonly version: ReviewVersion;
  readonly timeoutMs: number;
  readonly authorizedTtlMs: number;
  readonly unauthorizedTtlMs: number;
  /** The result if the webhook cannot be called. */
  readonly failurePolicy: 'NoOpinion' | 'Deny';
  /** The webhook is only called if all of these are true for the review's spec. */
  readonly matchConditions: readonly string[];
}

const DECISIONS_MAX = 10_000;

/** Sends a SubjectAccessReview to a webhook, and caches the decision. */
export class WebhookAuthorizer implements Authorizer {
  readonly #config: WebhookAuthorizerConfig;
  readonly #client: JsonClient;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #conditions: readonly Program[];
  readonly #decisions = new Map<string, { readonly untilMs: number; readonly decision: Decision }>();

  /** Throws CompileError. */
  constructor(
    config: WebhookAuthorizerConfig,
    { clock, log }: { readonly clock: Clock; readonly log: Logger },
  ) {
    this.#config = config;
    this.#client = new JsonClient(config.remote);
    this.#clock = clock;
    this.#log = log;
    const environment = new Environment({ variables: { request: DYN } });
    this.#conditions = config.matchConditions.map((source) => environment.compile(source));
  }

  listRules(): ListedRules {
    return { rules: [], problem: 'webhook authorizer does not support user rule resolution' };
  }

  async authorize(request: AccessRequest): Promise<Decision> {
    const spec = reviewSpec(request);
    const failed: Decision = {
      allowed: false,
      reason: '',
      ...(this.#config.failurePolicy === 'Deny' ? { isFinal: true } : {}),
    };
    const match = this.#matches(spec);
    if (match !== true) return match === false ? { allowed: false, reason: '' } : failed;
    const key = JSON.stringify(spec);
    const nowMs = this.#clock.now();
    const known = this.#decisions.get(key);
    if (known !== undefined && known.untilMs > nowMs) return known.decision;
    const { name, version, timeoutMs } = this.#config;
    const review = reviewOf(spec, version);
    const answer = await waitOutside(() =>
      this.#client
        .askWithRetries<SubjectAccessReview>(timeoutMs, review, { clock: this.#clock })
        .catch((error: unknown) =>
          this.#log.warn('failed to call the authorization webhook', { name, err: errorMessage(error) }),
        ),
    );
    if (!answer) return failed;
    const { allowed = false, denied = false, reason = '' } = answer.status ?? {};
    const decision: Decision = { allowed: allowed && !denied, reason, ...(denied ? { isFinal: true } : {}) };
    const ttlMs = decision.allowed ? this.#config.authorizedTtlMs : this.#config.unauthorizedTtlMs;
    const oldest = this.#decisions.keys().next().value;
    if (this.#decisions.size >= DECISIONS_MAX && oldest !== undefined) this.#decisions.delete(oldest);
    if (ttlMs > 0) this.#decisions.set(key, { untilMs: nowMs + ttlMs, decision });
    return decision;
  }

  /**
   * Evaluates the match conditions. Returns false if any condition is false. Otherwise returns true if all of
   * them could be evaluated, and undefined if one failed.
   */
  #matches(spec: SubjectAccessReview['spec']): boolean | undefined {
    const request = fromJson(spec);
    let isKnown = true;
    for (const condition of this.#conditions) {
      try {
        if (condition.evaluate({ request }).value !== true) return false;
      } catch (error) {
        if (!(error instanceof EvaluationError)) throw error;
        isKnown = false;
      }
    }
    return isKnown || undefined;
  }
}

function reviewOf(spec: SubjectAccessReview['spec'], version: ReviewVersion): object {
  const { groups, ...rest } = spec;
  // In v1beta1, the `groups` field is called `group`.
  const shaped = version === 'v1' ? spec : { ...rest, group: groups };
  return { apiVersion: `authorization.k8s.io/${version}`, kind: 'SubjectAccessReview', spec: shaped };
}

function reviewSpec(request: AccessRequest): SubjectAccessReview['spec'] {
  const { user, verb, path, group, version, resource, subresource, namespace, name } = request;
  const who = {
    user: user.name,
    groups: [...user.groups],
    ...(user.uid === undefined ? {} : { uid: user.uid }),
    ...(user.extra === undefined
      ? {}
      : { extra: Object.fromEntries(Object.entries(user.extra).map(([key, values]) => [key, [...values]])) }),
  };
  if (!request.isResource) return { ...who, nonResourceAttributes: { path, verb } };
  const given = Object.entries({ verb, group, version, resource, subresource, namespace, name }).filter(
    ([, text]) => text !== '',
  );
  return {
    ...who,
    resourceAttributes: { ...Object.fromEntries(given), ...selectorAttributes(request) },
  };
}
