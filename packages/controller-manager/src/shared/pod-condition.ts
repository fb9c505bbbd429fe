import { getCondition, Pod, type PodCondition, transitionTime } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { refOf } from './objects.ts';
import type { CachedPod } from './pods.ts';
import { ifThere } from './writes.ts';

/**
 * Sets one condition of a pod, with the pod's uid as a precondition. Conditions of other types are left
 * unchanged, so that several controllers can write conditions of the same pod without conflicts.
 */
export async function setPodCondition(
  client: KubeClient,
  pod: CachedPod,
  condition: Pick<PodCondition, 'type' | 'status' | 'reason' | 'message'>,
  nowText: string,
): Promise<void> {
  const old = getCondition(pod.status?.conditions, condition.type);
  const lastTransitionTime = transitionTime(old, condition.status, nowText);
  // The kubelet owns the `Ready` condition, so leave its `observedGeneration` unchanged.
  const observed = condition.type === 'Ready' ? {} : { observedGeneration: pod.metadata.generation };
  const patch = {
    metadata: { uid: pod.metadata.uid },
    status: { conditions: [{ ...condition, ...observed, lastTransitionTime }] },
  };
  await client.patch(Pod, refOf(pod), patch, { type: 'strategic', subresource: 'status' });
}

/**
 * Sets the pod's `DisruptionTarget` condition, which tells Jobs and users why the pod was terminated, and
 * then deletes the pod. Both requests have the pod's uid as a precondition.
 */
export async function evictPod(
  client: KubeClient,
  pod: CachedPod,
  why: { readonly reason: string; readonly message: string },
  nowText: string,
): Promise<void> {
  await ifThere(async () => {
    await setPodCondition(client, pod, { type: 'DisruptionTarget', status: 'True', ...why }, nowText);
    await client.delete(Pod, refOf(pod), { preconditions: { uid: pod.metadata.uid } });
  });
}
