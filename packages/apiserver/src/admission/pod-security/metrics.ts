import { KUBERNETES_MINOR, type MetricFamily, Tally } from '@kubelab/component-base';
import { type Attributes, isCore } from '../../contracts/admission.ts';
import type { LevelVersion, Policy } from './policy.ts';

/** Counts the decisions and exemptions of Pod Security admission, with upstream's names and labels. */
export class PodSecurityMetrics {
  readonly #evaluations = new Tally('pod_security_evaluations_total', 'Evaluations of Pod Security levels.');
  readonly #exemptions = new Tally('pod_security_exemptions_total', 'Requests exempt from Pod Security.');

  constructor() {
    // As in upstream, the metric exists before the first exemption.
    this.#exemptions.add({ request_operation: 'create', resource: 'pod', subresource: '' }, 0);
  }

  get families(): MetricFamily[] {
    return [this.#evaluations.family, this.#exemptions.family];
  }

  evaluated(attributes: Attributes, mode: keyof Policy, policy: LevelVersion, isAllowed: boolean): void {
    const { level, minor } = policy;
    const isLatest = minor === 'latest' || level === 'privileged';
    const version = isLatest ? 'latest' : minor > KUBERNETES_MINOR ? 'future' : `v1.${minor}`;
    const decision = isAllowed ? 'allow' : 'deny';
    this.#evaluations.add({
      decision,
      mode,
      policy_level: level,
      policy_version: version,
      ...labelsOf(attributes),
    });
  }

  exempted(attributes: Attributes): void {
    this.#exemptions.add(labelsOf(attributes));
  }
}

function labelsOf(attributes: Attributes): Record<string, string> {
  const { operation, subresource } = attributes;
  const resource = isCore(attributes, 'pods') ? 'pod' : 'controller';
  return { request_operation: operation.toLowerCase(), resource, subresource };
}
