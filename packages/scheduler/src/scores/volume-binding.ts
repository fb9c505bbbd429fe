import { bytesOf, storageCapacity, storageClassOf, storageRequest } from '@kubelab/api';
import type { ClusterObjects, ScorePlugin } from '../core/framework.ts';
import type { AnyNode } from '../core/node-info.ts';
import { capacityFor, type ChosenVolumes, openClaims, volumeChooser } from '../filters/volume-binding.ts';
import { scoreAt, type UtilizationScore } from './node-resources-fit.ts';

/** Prefers the nodes with the most storage for the pod's unbound claims. */
export const volumeBindingScore = volumeBindingScoreWith([
  { utilization: 0, score: 10 },
  { utilization: 100, score: 0 },
]);

/** Scores a node by the share of each StorageClass's capacity that the claims would use there. */
export function volumeBindingScoreWith(shape: readonly UtilizationScore[]): ScorePlugin {
  return {
    name: 'VolumeBinding',
    score({ pod }, { objects }) {
      const claims = openClaims(pod, objects);
      if (claims.length === 0) return undefined;

      const volumesOn = volumeChooser(new Set(claims), objects);
      return {
        score({ node }) {
          const scores = usageOf(volumesOn(node), node, objects).map(({ requested, capacity }) =>
            scoreAt(shape, requested >= capacity ? 100 : Math.floor((100 * requested) / capacity)),
          );
          return scores.length === 0 ? 0 : Math.round(scores.reduce((a, b) => a + b) / scores.length);
        },
      };
    },
  };
}

/**
 * Returns the requested and the available bytes for each StorageClass. If a claim gets an existing volume,
 * only such claims count. Otherwise, the claims count whose CSI driver reports its free space.
 */
function usageOf(chosen: ChosenVolumes, node: AnyNode, objects: ClusterObjects) {
  const usesExisting = chosen.values().some((volume) => volume !== undefined);
  const byClass = new Map<string, { requested: number; capacity: number }>();
  for (const [claim, volume] of chosen) {
    const name = storageClassOf(claim);
    const isReported = objects.csiDriver(objects.storageClass(name)?.provisioner ?? '')?.spec.storageCapacity;
    const free = usesExisting || !isReported ? undefined : capacityFor(claim, node, objects);
    if (volume === undefined && free === undefined) continue;

    const usage = byClass.getOrInsert(name, { requested: 0, capacity: 0 });
    usage.requested += storageRequest(claim);
    // Each claim gets its own existing volume, whereas new volumes share the free space.
    if (volume !== undefined) usage.capacity += storageCapacity(volume);
    else usage.capacity = bytesOf(free?.capacity ?? 0);
  }
  return [...byClass.values()];
}
