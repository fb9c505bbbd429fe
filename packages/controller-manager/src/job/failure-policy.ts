import type { Job, PodFailurePolicyRule } from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';

/** How a failed pod affects its Job, according to the first matching rule of `podFailurePolicy`. */
export interface FailureVerdict {
  readonly action: 'Count' | 'Ignore' | 'FailIndex' | 'FailJob';
  readonly message?: string;
}

export function judgeFailure(job: Cached<Job>, pod: CachedPod): FailureVerdict {
  for (const [index, rule] of (job.spec.podFailurePolicy?.rules ?? []).entries()) {
    const why = matchExitCodes(rule, pod) ?? matchConditions(rule, pod);
    if (why === undefined) continue;
    const action = rule.action as FailureVerdict['action'];
    return { action, message: `${why} matching ${action} rule at index ${index}` };
  }
  return { action: 'Count' };
}

function matchExitCodes({ onExitCodes }: Cached<PodFailurePolicyRule>, pod: CachedPod): string | undefined {
  if (onExitCodes === undefined) return undefined;
  const { containerName, operator, values } = onExitCodes;
  const ended = [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])];
  for (const { name, state } of ended) {
    const exitCode = state?.terminated?.exitCode ?? 0;
    if (exitCode === 0 || (containerName !== undefined && containerName !== name)) continue;
    if (values.includes(exitCode) !== (operator === 'In')) continue;
    return `Container ${name} for pod ${pod.metadata.namespace}/${pod.metadata.name} failed with exit code ${exitCode}`;
  }
  return undefined;
}

function matchConditions(
  { onPodConditions }: Cached<PodFailurePolicyRule>,
  pod: CachedPod,
): string | undefined {
  for (const { type, status = 'True' } of onPodConditions ?? []) {
    if (!(pod.status?.conditions ?? []).some((other) => other.type === type && other.status === status))
      continue;
    return `Pod ${pod.metadata.namespace}/${pod.metadata.name} has condition ${type}`;
  }
  return undefined;
}
