/**
 * Resets the `DisruptionTarget` condition of a pod that was never deleted. Whoever evicts or preempts a pod
 * sets the condition first, and may fail before it deletes the pod. A Job's failure policy would later
 * mistake the pod's own failure for a disruption.
 */
import { getCondition, isPodActive, Pod } from '@kubelab/api';
import { type ControllerDeps, done, type Result } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { timeMs } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { ifThere, patchSeen } from '../shared/writes.ts';

const STALE_MS = 120_000;

/**
 * Returns the condition if the pod is still waiting to be deleted. The kubelet terminates pods without
 * deleting them.
 */
export function pendingDisruption(pod: CachedPod) {
  const target = getCondition(pod.status?.conditions, 'DisruptionTarget');
  const isPending = target?.status === 'True' && target.reason !== 'TerminationByKubelet' && isPodActive(pod);
  return isPending ? target : undefined;
}

export async function resetIfStale({ client, clock }: ControllerDeps, pod: CachedPod): Promise<Result> {
  const target = pendingDisruption(pod);
  if (target === undefined) return done;
  const leftMs = timeMs(target.lastTransitionTime) + STALE_MS - clock.now();
  if (leftMs > 0) return { requeueAfterMs: leftMs };
  const reset = {
    type: target.type,
    status: 'False',
    observedGeneration: pod.metadata.generation,
    lastTransitionTime: rfc3339(clock.now()),
  };
  const conditions = pod.status?.conditions?.map((condition) => (condition === target ? reset : condition));
  await ifThere(() => patchSeen(client, Pod, pod, { status: { conditions } }));
  return done;
}
