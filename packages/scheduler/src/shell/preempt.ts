import { isStatus, isTerminating, Pod } from '@kubelab/api';
import type { EventRecorder, KubeClient } from '@kubelab/client';
import { type Clock, rfc3339 } from '@kubelab/component-base';
import { type Candidate, PREEMPTED } from '../core/preemption.ts';
import type { AnyPod } from '../core/pod-info.ts';
import { patchPodStatus } from './pod-status.ts';

/**
 * Adds a `DisruptionTarget` condition to each victim, deletes it, and emits a `Preempted` event. The
 * preemptor is retried once the victims are deleted.
 */
export async function evictVictims(
  pod: AnyPod,
  { nodeName, victims }: Candidate,
  deps: { readonly client: KubeClient; readonly events: EventRecorder; readonly clock: Clock },
): Promise<void> {
  const { client, events, clock } = deps;
  await Promise.all(
    victims.map(async ({ pod: victim }) => {
      if (isTerminating(victim)) return;
      const { name, namespace, uid } = victim.metadata;
      const condition = {
        type: 'DisruptionTarget',
        status: 'True',
        reason: PREEMPTED,
        message: `${pod.spec.schedulerName ?? 'default-scheduler'}: preempting to accommodate a higher priority pod`,
        observedGeneration: victim.metadata.generation,
        lastTransitionTime: rfc3339(clock.now()),
      };
      try {
        await patchPodStatus(client, victim, { conditions: [condition] });
        await client.delete(Pod, { name, namespace }, { preconditions: { uid } });
        const message = `Preempted by pod ${pod.metadata.uid} on node ${nodeName}`;
        events.event(victim, 'Normal', 'Preempted', message);
      } catch (error) {
        // NotFound and Conflict mean that the victim has already been deleted.
        if (!isStatus(error, 'NotFound', 'Conflict')) throw error;
      }
    }),
  );
}
