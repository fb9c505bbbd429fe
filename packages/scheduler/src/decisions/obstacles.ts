/** Explanations for pods that wait for a reason other than a node filter. */
import { isTerminating } from '@kubelab/api';
import { GANG } from '../core/gang.ts';
import type { AnyPod } from '../core/pod-info.ts';
import { missingClaims } from '../core/queue.ts';
import type { Diagnosis } from '../core/select-node.ts';

/**
 * Returns the reason why the scheduler does not attempt to schedule this pod, or undefined if it does attempt
 * to.
 */
export function whyUntried(pod: AnyPod, isOurs: boolean): string | undefined {
  if (isTerminating(pod)) return 'It is being deleted, so it will not be scheduled.';
  const gates = (pod.spec.schedulingGates ?? []).map(({ name }) => name);
  if (gates.length > 0) return `It waits until its scheduling gates are removed: ${gates.join(', ')}.`;
  if (!isOurs)
    return `It waits for the scheduler "${pod.spec.schedulerName}", which its schedulerName names.`;
  const claims = missingClaims(pod);
  return claims.length === 0
    ? undefined
    : `It waits until resource claims are created from its templates: ${claims.join(', ')}.`;
}

/**
 * Explains a scheduling attempt that failed for a reason other than the profile's filters. For example, the
 * pod may be waiting for preempted pods to terminate.
 */
export function obstacleOf(
  { preFilter, verdicts }: Diagnosis,
  rules: ReadonlySet<string>,
  nominatedNode: string | undefined,
): string | undefined {
  if (nominatedNode !== undefined)
    return `It waits until the preempted pods of lower priority on ${nominatedNode} have terminated.`;
  if (preFilter?.plugin === GANG)
    return `It is placed only together with its group: ${preFilter.reasons.join(', ')}.`;
  const others = [...verdicts.values()].filter(({ plugin }) => !rules.has(plugin));
  const reasons = new Set(
    others.flatMap(({ plugin, reasons: texts }) => texts.map((text) => `${plugin}: ${text}`)),
  );
  return reasons.size === 0
    ? undefined
    : `Nodes were also rejected by ${[...reasons].slice(0, REASONS_MAX).join('; ')}.`;
}

const REASONS_MAX = 3;
