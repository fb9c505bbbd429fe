/**
 * Ephemeral volume controller — creates the claims of pods' `ephemeral` volumes, which are deleted together
 * with the pod.
 * Reads: pods, persistentvolumeclaims (cache). Writes: persistentvolumeclaims.
 * Invariants
 *   EPH-1  an existing claim with the same name is left alone if the pod does not own it
 */
import {
  isPodTerminal,
  isTerminating,
  newControllerRef,
  type NewObject,
  objectKey,
  PersistentVolumeClaim,
  type PersistentVolumeClaimTemplate,
  Pod,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import { copyOf } from '../shared/objects.ts';
import { indexByClaim } from '../shared/claim-index.ts';
import type { CachedPod } from '../shared/pods.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { ifFree } from '../shared/writes.ts';

export function ephemeralVolumeController({ client, informers, events }: ControllerDeps): ControllerSpec {
  const pods = informers.of(Pod);
  const podsOf = indexByClaim(pods);
  const claims = informers.of(PersistentVolumeClaim);

  return {
    name: 'ephemeral-volume',
    workers: 2,
    watch(enqueue) {
      const wake = (pod: CachedPod) => {
        if (pod.spec.volumes?.some(({ ephemeral }) => ephemeral !== undefined) === true)
          enqueue(objectKey(pod));
      };
      pods.addHandler({ onAdd: wake });
      claims.addHandler({
        // Requeue the affected pods: the deleted claim may have belonged to a pod, or may have occupied a
        // name that a pod needs.
        onDelete: (claim) => podsOf(claim).forEach(wake),
      });
    },
    async reconcile(key) {
      const pod = pods.get(key);
      if (pod === undefined || isTerminating(pod) || isPodTerminal(pod)) return done;
      await allOrThrow(
        claimsOf(pod).map(async (claim) => {
          try {
            await provide(pod, claim);
          } catch (error) {
            const volume = claim.metadata.name?.slice(pod.metadata.name.length + 1);
            events.event(
              pod,
              'Warning',
              'FailedBinding',
              `ephemeral volume ${volume}: ${errorMessage(error)}`,
            );
            throw error;
          }
        }),
      );
      return done;
    },
  };

  async function provide(pod: CachedPod, claim: NewObject<PersistentVolumeClaim>): Promise<void> {
    const key = `${pod.metadata.namespace}/${claim.metadata.name}`;
    const seen = claims.get(key);
    if (seen === undefined) await ifFree(() => client.create(PersistentVolumeClaim, claim));
    else if (seen.metadata.ownerReferences?.some(({ uid }) => uid === pod.metadata.uid) !== true)
      throw new Error(`PVC ${key} was not created for pod ${objectKey(pod)} (pod is not owner)`); // EPH-1
  }
}

function claimsOf(pod: CachedPod): NewObject<PersistentVolumeClaim>[] {
  return (pod.spec.volumes ?? []).flatMap(({ name, ephemeral }) => {
    const template = ephemeral?.volumeClaimTemplate;
    if (template === undefined) return [];
    const { metadata, spec } = copyOf<PersistentVolumeClaimTemplate>(template);
    return [
      {
        metadata: {
          ...metadata,
          name: `${pod.metadata.name}-${name}`,
          namespace: pod.metadata.namespace,
          ownerReferences: [newControllerRef(pod, Pod)],
        },
        spec,
      },
    ];
  });
}
