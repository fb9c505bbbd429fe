import { claimNamesOf } from '@kubelab/api';
import type { FilterPlugin } from '../core/framework.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { usesClaim } from './volume-binding.ts';

const ONE_POD = 'ReadWriteOncePod';

/** Ensures that a ReadWriteOncePod claim is used by only one pod at a time, across all nodes. */
export const volumeRestrictions: FilterPlugin = {
  name: 'VolumeRestrictions',
  wakesOn: ['AssignedPodDelete', 'Volume'],
  hints: {
    assignedPod: ({ pod }, { before }) =>
      before !== undefined &&
      before.pod.metadata.namespace === pod.metadata.namespace &&
      claimNamesOf(before.pod).some((name) => claimNamesOf(pod).includes(name)),
    claim: usesClaim,
  },
  isPreparedOnce: true,
  filter({ key, pod }, { nodes, objects }) {
    const { namespace = '' } = pod.metadata;
    const exclusive = claimNamesOf(pod).filter(
      (name) => objects.volumeClaim(namespace, name)?.spec?.accessModes?.includes(ONE_POD) === true,
    );
    if (exclusive.length === 0) return undefined;
    const isUser = (other: PodInfo) =>
      other.key !== key &&
      other.pod.metadata.namespace === namespace &&
      claimNamesOf(other.pod).some((name) => exclusive.includes(name));
    const userCount = nodes.reduce((sum, node) => sum + [...node.pods().filter(isUser)].length, 0);
    if (userCount === 0) return undefined;
    const isUsedOn = new Set(nodes.filter((node) => node.pods().some(isUser)).map(({ name }) => name));
    const reasons = [
      'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode',
    ];
    // Preemption can only help on the node that runs the pod that is using the claim.
    return (node, removed = []) =>
      removed.filter(isUser).length === userCount
        ? undefined
        : { reasons, isUnresolvable: !isUsedOn.has(node.name) };
  },
};
