import {
  bytesOf,
  claimNamesOf,
  type DeepReadonly,
  findVolume,
  labelSelectorMatcher,
  NO_PROVISIONER,
  nodeSelectorMatcher,
  type PersistentVolume,
  type PersistentVolumeClaim,
  SELECTED_NODE,
  storageRequest,
  type TopologySelectorTerm,
} from '@kubelab/api';
import { type ClusterObjects, type FilterPlugin, unresolvable } from '../core/framework.ts';
import type { AnyNode } from '../core/node-info.ts';

type AnyClaim = DeepReadonly<PersistentVolumeClaim>;

/**
 * Requires bound volumes to be accessible from the node. A WaitForFirstConsumer claim needs either an accessible free volume or a
 * provisioner that can create one for the node.
 */
export const volumeBinding: FilterPlugin = {
  name: 'VolumeBinding',
  wakesOn: ['NodeAdd', 'NodeLabel', 'Volume'],
  filter({ pod }, { objects }) {
    const names = claimNamesOf(pod);
    if (names.length === 0) return undefined;
    const checks: ((node: AnyNode) => string | undefined)[] = [];
    for (const name of names) {
      const claim = objects.volumeClaim(pod.metadata.namespace ?? '', name);
      if (claim === undefined) return unresolvable(`persistentvolumeclaim "${name}" not found`);
      if (claim.metadata.deletionTimestamp !== undefined) {
        return unresolvable(`persistentvolumeclaim "${name}" is being deleted`);
      }
      if (claim.status?.phase === 'Lost')
        return unresolvable(
          `persistentvolumeclaim "${name}" bound to non-existent persistentvolume "${claim.spec?.volumeName}"`,
        );
      const volumeName = claim.spec?.volumeName ?? '';
      if (volumeName === '') {
        if (!waitsForConsumer(claim, objects))
          return unresolvable('pod has unbound immediate PersistentVolumeClaims');
        checks.push(unboundCheck(claim, objects));
        continue;
      }
      const volume = objects.volume(volumeName);
      if (volume === undefined) return unresolvable(`persistentvolume "${volumeName}" not found`);
      const required = volume.spec?.nodeAffinity?.required;
      if (required === undefined) continue;
      const matches = nodeSelectorMatcher(required);
      checks.push((node) =>
        matches(node) ? undefined : "node(s) didn't match PersistentVolume's node affinity",
      );
    }
    if (checks.length === 0) return undefined;
    return ({ node }) => {
      for (const check of checks) {
        const why = check(node);
        if (why !== undefined) return unresolvable(why);
      }
      return undefined;
    };
  },
};

/** Returns a function that checks whether an unbound claim can get a volume that is accessible from the node. */
function unboundCheck(claim: AnyClaim, objects: ClusterObjects): (node: AnyNode) => string | undefined {
  const storageClass = objects.storageClass(claim.spec?.storageClassName ?? '');
  const provisioner = storageClass?.provisioner ?? NO_PROVISIONER;
  const selectedNode = claim.metadata.annotations?.[SELECTED_NODE];
  return (node) => {
    if (selectedNode !== undefined && selectedNode !== node.metadata.name)
      return "node(s) didn't match PersistentVolume's node affinity";
    if (volumeOnNode(claim, node, objects) !== undefined) return undefined;
    if (provisioner === NO_PROVISIONER) return "node(s) didn't find available persistent volumes to bind";
    if (!(storageClass?.allowedTopologies ?? [{}]).some((term) => isWithin(term, node)))
      return "node(s) didn't find available persistent volumes to bind";
    return hasCapacity(claim, node, provisioner, objects)
      ? undefined
      : 'node(s) did not have enough free storage';
  };
}

/** Returns the free volume that the claim would be bound to on this node. */
export function volumeOnNode(
  claim: AnyClaim,
  node: AnyNode,
  objects: ClusterObjects,
): DeepReadonly<PersistentVolume> | undefined {
  return findVolume(claim, objects.volumes(), {
    isReachable: ({ spec }) =>
      spec?.nodeAffinity?.required === undefined || nodeSelectorMatcher(spec.nodeAffinity.required)(node),
  });
}

function isWithin(
  { matchLabelExpressions = [] }: DeepReadonly<TopologySelectorTerm>,
  node: AnyNode,
): boolean {
  return matchLabelExpressions.every(({ key, values }) => values.includes(node.metadata.labels?.[key] ?? ''));
}

/**
 * Reports whether the driver has enough capacity for the claim on this node. Capacity is only checked for drivers that opt in with
 * `storageCapacity`.
 */
function hasCapacity(claim: AnyClaim, node: AnyNode, driver: string, objects: ClusterObjects): boolean {
  if (objects.csiDriver(driver)?.spec.storageCapacity !== true) return true;
  return objects
    .storageCapacities()
    .some(({ storageClassName, nodeTopology, capacity, maximumVolumeSize }) => {
      if (storageClassName !== claim.spec?.storageClassName || nodeTopology === undefined) return false;
      const room = maximumVolumeSize ?? capacity;
      return (
        room !== undefined &&
        bytesOf(room) >= storageRequest(claim) &&
        labelSelectorMatcher(nodeTopology).matches(node.metadata.labels)
      );
    });
}

/**
 * Reports whether the claim's StorageClass uses WaitForFirstConsumer, which delays binding until a pod that uses the claim is scheduled.
 */
export function waitsForConsumer(claim: AnyClaim, objects: ClusterObjects): boolean {
  const className = claim.spec?.storageClassName ?? '';
  return className !== '' && objects.storageClass(className)?.volumeBindingMode === 'WaitForFirstConsumer';
}
