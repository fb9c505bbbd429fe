/** Builds the condition in which a DeviceTaintRule reports the evictions that it causes. Pure. */
import type { DeviceTaintRule } from '@kubelab/api';
import type { Cached } from '../../../shared/objects.ts';
import type { CachedPod } from '../../../shared/pods.ts';

export const EVICTION_IN_PROGRESS = 'EvictionInProgress';

/** What a rule selects, and which pods it evicts if its effect is NoExecute. */
export interface RuleImpact {
  readonly publishedDevices: number;
  readonly allocatedDevices: number;
  readonly pendingPods: readonly CachedPod[];
  readonly evictedPods: number;
}

export function ruleCondition({ metadata, spec }: Cached<DeviceTaintRule>, impact: RuleImpact) {
  const { publishedDevices, allocatedDevices, pendingPods, evictedPods } = impact;
  const condition = (status: string, reason: string, ...sentences: string[]) => {
    if (evictedPods > 0)
      sentences.push(`${counted(evictedPods, 'pod')} evicted since starting the controller.`);
    const message = sentences.join(' ');
    return { type: EVICTION_IN_PROGRESS, status, reason, message, observedGeneration: metadata.generation };
  };
  const pods = counted(pendingPods.length, 'pod');
  const namespaceCount = new Set(pendingPods.map((pod) => pod.metadata.namespace)).size;
  const namespaces = namespaceCount === 1 ? '1 namespace' : `${namespaceCount} different namespaces`;

  // The effect None is a dry run.
  if (spec.taint.effect === 'None')
    return condition(
      'False',
      'NoEffect',
      `${counted(publishedDevices, 'published device')} selected.`,
      `${counted(allocatedDevices, 'allocated device')} selected.`,
      `${pods} would be evicted in ${namespaces} if the effect was NoExecute.`,
      'This information will not be updated again. Recreate the DeviceTaintRule to trigger an update.',
    );
  if (spec.taint.effect !== 'NoExecute')
    return condition('False', 'OtherEffect', 'Eviction only happens for the NoExecute effect.');
  if (pendingPods.length === 0) return condition('False', evictedPods > 0 ? 'Completed' : 'NotStarted');
  const verb = pendingPods.length === 1 ? 'needs' : 'need';
  return condition('True', 'PodsPendingEviction', `${pods} ${verb} to be evicted in ${namespaces}.`);
}

const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
