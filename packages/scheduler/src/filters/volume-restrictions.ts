import { claimNamesOf } from '@kubelab/api';
import type { FilterPlugin } from '../core/framework.ts';

const ONE_POD = 'ReadWriteOncePod';

/** Ensures that a ReadWriteOncePod claim is used by only one pod at a time, across all nodes. */
export const volumeRestrictions: FilterPlugin = {
  name: 'VolumeRestrictions',
  wakesOn: ['AssignedPodDelete', 'Volume'],
  filter({ key, pod }, { nodes, objects }) {
    const { namespace = '' } = pod.metadata;
    const exclusive = claimNamesOf(pod).filter(
      (name) => objects.volumeClaim(namespace, name)?.spec?.accessModes?.includes(ONE_POD) === true,
    );
    if (exclusive.length === 0) return undefined;
    const isUsedOn = new Set<string>();
    for (const node of nodes) {
      for (const other of node.pods()) {
        if (other.key === key || other.pod.metadata.namespace !== namespace) continue;
        if (claimNamesOf(other.pod).some((name) => exclusive.includes(name))) isUsedOn.add(node.name);
      }
    }
    if (isUsedOn.size === 0) return undefined;
    const reasons = [
      'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode',
    ];
    // Preemption can only help on the node that runs the pod that is using the claim.
    return (node) => ({ reasons, isUnresolvable: !isUsedOn.has(node.name) });
  },
};
