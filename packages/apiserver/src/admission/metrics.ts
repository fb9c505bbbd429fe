import { type Clock, counter, histogram, type Metrics } from '@kubelab/component-base';
import type { Attributes } from '../contracts/admission.ts';
import { PodSecurityMetrics } from './pod-security/metrics.ts';

const CALL = ['name', 'operation', 'rejected', 'type'] as const;
const CONDITION = ['kind', 'name', 'operation', 'type'] as const;
const POLICY = ['error_type', 'policy', 'policy_binding'] as const;
const REQUESTS = counter('apiserver_admission_webhook_request_total', 'Webhook calls.', ['code', ...CALL]);
/** The name that the counter had in kubelab 0.4.0 and earlier. */
const OLD_REQUESTS = counter(
  'apiserver_webhook_request_total',
  'Deprecated: use `apiserver_admission_webhook_request_total`.',
  ['code', ...CALL],
);
const DURATION = histogram(
  'apiserver_admission_webhook_admission_duration_seconds',
  'Webhook call latency.',
  CALL,
  [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25],
);
const REJECTION = ['error_type', 'name', 'operation', 'rejection_code', 'type'] as const;
const REJECTIONS = counter(
  'apiserver_admission_webhook_rejection_total',
  'Writes that a webhook rejected.',
  REJECTION,
);
const OLD_REJECTIONS = counter(
  'apiserver_admission_webhook_rejection_count',
  'Deprecated: use `apiserver_admission_webhook_rejection_total`.',
  REJECTION,
);
const FAILED_OPEN = counter(
  'apiserver_admission_webhook_fail_open_total',
  'Failed webhook calls that were ignored.',
  ['name', 'type'],
);
const OLD_FAILED_OPEN = counter(
  'apiserver_admission_webhook_fail_open_count',
  'Deprecated: use `apiserver_admission_webhook_fail_open_total`.',
  ['name', 'type'],
);
const CONDITIONS = {
  exclusions: counter(
    'apiserver_admission_match_condition_exclusions_total',
    "Requests that a webhook's match conditions excluded.",
    CONDITION,
  ),
  evaluation_errors: counter(
    'apiserver_admission_match_condition_evaluation_errors_total',
    'Match conditions that failed to evaluate.',
    CONDITION,
  ),
};
const VALIDATING = counter(
  'apiserver_validating_admission_policy_check_total',
  'Failed checks of validating policies.',
  ['enforcement_action', ...POLICY],
);
const MUTATING = counter(
  'apiserver_mutating_admission_policy_check_total',
  'Evaluations of mutating policies.',
  POLICY,
);
const CODE_MAX = 600;

/** Why a write was rejected: the webhook denied it, the call failed, or the response could not be applied. */
export type RejectionCause = 'no_error' | 'calling_webhook_error' | 'apiserver_internal_error';

/** Metrics for webhook calls, webhook rejections and policy results, with upstream's names. */
export class AdmissionMetrics {
  readonly podSecurity: PodSecurityMetrics;
  readonly #metrics: Metrics;
  readonly #clock: Clock;
  /** For each request's query: how long the request has waited for webhooks, and when the last call ended. */
  readonly #waits = new WeakMap<URLSearchParams, { readonly ms: number; readonly untilMs: number }>();

  constructor(metrics: Metrics, clock: Clock) {
    this.#metrics = metrics;
    this.#clock = clock;
    this.podSecurity = new PodSecurityMetrics(metrics);
  }

  observe(
    { name, type }: { readonly name: string; readonly type: 'admit' | 'validating' },
    { operation, query }: Attributes,
    {
      seconds,
      code,
      rejected,
    }: { readonly seconds: number; readonly code: number; readonly rejected: boolean },
  ): void {
    const labels = { code: Math.min(code, CODE_MAX), name, operation, rejected, type };
    this.#metrics.add(REQUESTS, labels);
    this.#metrics.add(OLD_REQUESTS, labels);
    this.#metrics.observe(DURATION, labels, seconds);
    // Validating webhooks run concurrently, so only the time since the end of the previous call is added.
    const nowMs = this.#clock.monotonic();
    const { ms = 0, untilMs = Number.NEGATIVE_INFINITY } = this.#waits.get(query) ?? {};
    this.#waits.set(query, { ms: ms + Math.min(seconds * 1000, nowMs - untilMs), untilMs: nowMs });
  }

  webhookMs(query: URLSearchParams): number {
    return this.#waits.get(query)?.ms ?? 0;
  }

  rejected(name: string, type: string, { operation }: Attributes, error: RejectionCause, code: number): void {
    const labels = { error_type: error, name, operation, rejection_code: Math.min(code, CODE_MAX), type };
    this.#metrics.add(REJECTIONS, labels);
    this.#metrics.add(OLD_REJECTIONS, labels);
  }

  failedOpen(name: string, type: string): void {
    this.#metrics.add(FAILED_OPEN, { name, type });
    this.#metrics.add(OLD_FAILED_OPEN, { name, type });
  }

  /** Records that a webhook's match conditions excluded the request or failed to evaluate. */
  conditions(
    what: keyof typeof CONDITIONS,
    name: string,
    type: 'admit' | 'validating',
    { operation }: Attributes,
  ): void {
    this.#metrics.add(CONDITIONS[what], {
      kind: 'webhook',
      name,
      operation,
      type: type === 'admit' ? 'admit' : 'validate',
    });
  }

  /**
   * Records that a policy rejected or changed a write, or failed to evaluate. `action` is the binding's
   * validation action.
   */
  policy(
    kind: 'validating' | 'mutating',
    { policy, binding }: { readonly policy: string; readonly binding: string },
    { problem, action = '' }: { readonly problem?: string | undefined; readonly action?: string | undefined },
  ): void {
    const labels = { error_type: errorTypeOf(problem), policy, policy_binding: binding };
    if (kind === 'mutating') this.#metrics.add(MUTATING, labels);
    else this.#metrics.add(VALIDATING, { ...labels, enforcement_action: action });
  }
}

/**
 * Returns the value of the `error_type` label. As in upstream, a failed validation also counts as an error.
 */
function errorTypeOf(problem: string | undefined): string {
  if (problem === undefined) return 'no_error';
  if (problem.startsWith('compilation')) return 'compile_error';
  return problem.startsWith('validation failed due to running out') ? 'out_of_budget' : 'invalid_error';
}
