import { counter, KUBERNETES_MINOR, type Labels, type Metrics } from '@kubelab/component-base';
import { type Attributes, isCore } from '../../contracts/admission.ts';
import type { LevelVersion, Policy } from './policy.ts';

const REQUEST = ['request_operation', 'resource', 'subresource'] as const;
const EVALUATIONS = counter('pod_security_evaluations_total', 'Evaluations of Pod Security levels.', [
  'decision',
  'mode',
  'policy_level',
  'policy_version',
  ...REQUEST,
]);
const EXEMPTIONS = counter('pod_security_exemptions_total', 'Requests exempt from Pod Security.', REQUEST);
const ERRORS = counter(
  'pod_security_errors_total',
  'Evaluations in namespaces with invalid Pod Security labels.',
  ['fatal', ...REQUEST],
);

/** Counts the decisions and exemptions of Pod Security admission, with upstream's names and labels. */
export class PodSecurityMetrics {
  readonly #metrics: Metrics;

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
    // As in upstream, the metric exists before the first exemption.
    metrics.add(EXEMPTIONS, { request_operation: 'create', resource: 'pod', subresource: '' }, 0);
  }

  hadInvalidLabels(attributes: Attributes): void {
    this.#metrics.add(ERRORS, { fatal: false, ...labelsOf(attributes) });
  }

  evaluated(attributes: Attributes, mode: keyof Policy, policy: LevelVersion, isAllowed: boolean): void {
    const { level, minor } = policy;
    const isLatest = minor === 'latest' || level === 'privileged';
    const version = isLatest ? 'latest' : minor > KUBERNETES_MINOR ? 'future' : `v1.${minor}`;
    const decision = isAllowed ? 'allow' : 'deny';
    this.#metrics.add(EVALUATIONS, {
      decision,
      mode,
      policy_level: level,
      policy_version: version,
      ...labelsOf(attributes),
    });
  }

  exempted(attributes: Attributes): void {
    this.#metrics.add(EXEMPTIONS, labelsOf(attributes));
  }
}

function labelsOf(attributes: Attributes): Labels<(typeof REQUEST)[number]> {
  const { operation, subresource } = attributes;
  const resource = isCore(attributes, 'pods') ? 'pod' : 'controller';
  return { request_operation: operation.toLowerCase(), resource, subresource };
}
