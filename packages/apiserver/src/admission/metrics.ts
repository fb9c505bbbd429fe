import { metricsText } from '@kubelab/component-base';
import type { Attributes } from '../contracts/admission.ts';
import { Histogram } from '../core/histogram.ts';
import { PodSecurityMetrics } from './pod-security/metrics.ts';

const BUCKETS_SECONDS = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25];
const PREFIX = 'apiserver';
const SERIES_MAX = 2000;
const CODE_MAX = 600;

/** Why a write was rejected: the webhook denied it, the call failed, or the response could not be applied. */
export type RejectionCause = 'no_error' | 'calling_webhook_error' | 'apiserver_internal_error';

/** Metrics for webhook calls, webhook rejections and policy results, with upstream's names. */
export class AdmissionMetrics {
  readonly podSecurity = new PodSecurityMetrics();
  readonly #counters = new Map<string, Map<string, number>>();
  readonly #durations = new Map<string, Histogram>();

  observe(
    { name, type }: { readonly name: string; readonly type: 'admit' | 'validating' },
    { operation }: Attributes,
    result: { readonly seconds: number; readonly code: number; readonly rejected: boolean },
  ): void {
    const { seconds, code, rejected } = result;
    const who = `name="${label(name)}",operation="${operation}"`;
    this.#count(
      'webhook_request_total',
      `code="${Math.min(code, CODE_MAX)}",${who},rejected="${rejected}",type="${type}"`,
    );
    const key = `${who},rejected="${rejected}",type="${type}"`;
    let series = this.#durations.get(key);
    if (series === undefined) {
      if (this.#durations.size >= SERIES_MAX) return;
      series = new Histogram(BUCKETS_SECONDS);
      this.#durations.set(key, series);
    }
    series.observe(seconds);
  }

  rejected(name: string, type: string, { operation }: Attributes, error: RejectionCause, code: number): void {
    const who = `name="${label(name)}",operation="${operation}"`;
    const why = `rejection_code="${Math.min(code, CODE_MAX)}"`;
    this.#count('admission_webhook_rejection_count', `error_type="${error}",${who},${why},type="${type}"`);
  }

  failedOpen(name: string, type: string): void {
    this.#count('admission_webhook_fail_open_count', `name="${label(name)}",type="${type}"`);
  }

  /** Records that a webhook's match conditions excluded the request or failed to evaluate. */
  conditions(
    what: 'exclusions' | 'evaluation_errors',
    name: string,
    type: 'admit' | 'validating',
    { operation }: Attributes,
  ): void {
    const who = `kind="webhook",name="${label(name)}",operation="${operation}"`;
    this.#count(
      `admission_match_condition_${what}_total`,
      `${who},type="${type === 'admit' ? 'admit' : 'validate'}"`,
    );
  }

  /** Records that a policy rejected or changed a write, or failed to evaluate. `action` is the binding's validation action. */
  policy(
    kind: 'validating' | 'mutating',
    { policy, binding }: { readonly policy: string; readonly binding: string },
    result: { readonly problem?: string | undefined; readonly action?: string | undefined },
  ): void {
    const { problem, action } = result;
    const taken = action === undefined ? '' : `enforcement_action="${action}",`;
    const who = `policy="${label(policy)}",policy_binding="${label(binding)}"`;
    this.#count(
      `${kind}_admission_policy_check_total`,
      `${taken}error_type="${errorTypeOf(problem)}",${who}`,
    );
  }

  /** Returns the metrics in the Prometheus text format. */
  text(): string {
    const lines: string[] = [];
    for (const [name, samples] of this.#counters) {
      lines.push(
        `# HELP ${PREFIX}_${name} Calls and results of admission webhooks and policies.`,
        `# TYPE ${PREFIX}_${name} counter`,
      );
      for (const [labels, value] of samples) lines.push(`${PREFIX}_${name}{${labels}} ${value}`);
    }
    const duration = `${PREFIX}_admission_webhook_admission_duration_seconds`;
    if (this.#durations.size > 0)
      lines.push(`# HELP ${duration} Webhook call latency in seconds.`, `# TYPE ${duration} histogram`);
    for (const [labels, series] of this.#durations) lines.push(series.text(duration, labels));
    return [...lines, metricsText(this.podSecurity.families)].join('\n');
  }

  #count(name: string, labels: string): void {
    const samples = this.#counters.get(name) ?? new Map<string, number>();
    if (samples.size < SERIES_MAX || samples.has(labels)) samples.set(labels, (samples.get(labels) ?? 0) + 1);
    this.#counters.set(name, samples);
  }
}

/** Returns the value of the `error_type` label. As in upstream, a failed validation also counts as an error. */
function errorTypeOf(problem: string | undefined): string {
  if (problem === undefined) return 'no_error';
  if (problem.startsWith('compilation')) return 'compile_error';
  return problem.startsWith('validation failed due to running out') ? 'out_of_budget' : 'invalid_error';
}

function label(text: string): string {
  return text.replaceAll(/["\\\n]/g, '_');
}
