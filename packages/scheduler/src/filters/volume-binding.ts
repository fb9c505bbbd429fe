import {
  allowsTopology,
  BIND_COMPLETED,
  bytesOf,
  claimNameOf,
  claimNamesOf,
  controllerOf,
  type DeepReadonly,
  findVolume,
  isReservedFor,
  labelSelectorMatcher,
  NO_PROVISIONER,
  nodeSelectorMatcher,
  objectKey,
  type PersistentVolume,
  type PersistentVolumeClaim,
  SELECTED_NODE,
  storageCapacity,
  storageClassOf,
  storageRequest,
} from '@kubelab/api';
import { type ClusterObjects, type FilterPlugin, unresolvable } from '../core/framework.ts';
import type { AnyNode } from '../core/node-info.ts';
import type { AnyPod, PodInfo } from '../core/pod-info.ts';

type AnyClaim = DeepReadonly<PersistentVolumeClaim>;
type AnyVolume = DeepReadonly<PersistentVolume>;
export type ChosenVolumes = ReadonlyMap<AnyClaim, AnyVolume | undefined>;

/**
 * Requires bound volumes to be accessible from the node. A WaitForFirstConsumer claim needs either an
 * accessible free volume or a provisioner that can create one for the node.
 */
export const volumeBinding: FilterPlugin = {
  name: 'VolumeBinding',
  wakesOn: ['NodeAdd', 'NodeLabel', 'Volume'],
  hints: { claim: usesClaim },
  isPreparedOnce: true,
  filter({ pod }, { objects }) {
    const names = claimNamesOf(pod);
    if (names.length === 0) return undefined;
    const problem = whyUnusable(pod, objects);
    if (problem !== undefined) return unresolvable(problem);
    const checks: ((node: AnyNode) => string | undefined)[] = [];
    const open = new Set<AnyClaim>();
    for (const claim of names.flatMap(
      (name) => objects.volumeClaim(pod.metadata.namespace ?? '', name) ?? [],
    )) {
      if (waitsForConsumer(claim, objects)) {
        open.add(claim);
        continue;
      }
      const volumeName = claim.spec?.volumeName ?? '';
      if (volumeName === '' || claim.metadata.annotations?.[BIND_COMPLETED] === undefined)
        return unresolvable('pod has unbound immediate PersistentVolumeClaims');
      const volume = objects.volume(volumeName);
      if (volume === undefined) return unresolvable(`persistentvolume "${volumeName}" not found`);
      const required = volume.spec?.nodeAffinity?.required;
      if (required === undefined) continue;
      const matches = nodeSelectorMatcher(required);
      checks.push((node) =>
        matches(node) ? undefined : "node(s) didn't match PersistentVolume's node affinity",
      );
    }
    if (open.size > 0) {
      const volumesOn = volumeChooser(open, objects);
      checks.push((node) => whyUnbindable(volumesOn(node), node, objects));
    }
    if (checks.length === 0) return undefined;
    return ({ node }) => {
      const reasons = [...new Set(checks.flatMap((check) => check(node) ?? []))];
      return reasons.length === 0 ? undefined : { reasons, isUnresolvable: true };
    };
  },
};

/** Returns the pod's claims that get a volume once the pod has a node. */
export function openClaims(pod: AnyPod, objects: ClusterObjects): AnyClaim[] {
  return claimNamesOf(pod)
    .flatMap((name) => objects.volumeClaim(pod.metadata.namespace ?? '', name) ?? [])
    .filter((claim) => waitsForConsumer(claim, objects));
}

export function usesClaim({ pod }: PodInfo, { metadata }: AnyClaim): boolean {
  return metadata.namespace === pod.metadata.namespace && claimNamesOf(pod).includes(metadata.name);
}

/** Returns why the pod cannot use one of its claims on any node, whether or not that claim is bound. */
function whyUnusable(pod: AnyPod, objects: ClusterObjects): string | undefined {
  for (const volume of pod.spec.volumes ?? []) {
    const name = claimNameOf(pod, volume);
    if (name === undefined) continue;
    const claim = objects.volumeClaim(pod.metadata.namespace ?? '', name);
    const title = `persistentvolumeclaim "${name}"`;
    if (claim === undefined)
      return volume.ephemeral
        ? `waiting for ephemeral volume controller to create the ${title}`
        : `${title} not found`;
    if (claim.status?.phase === 'Lost')
      return `${title} bound to non-existent persistentvolume "${claim.spec?.volumeName}"`;
    if (claim.metadata.deletionTimestamp !== undefined) return `${title} is being deleted`;
    if (volume.ephemeral && controllerOf(claim)?.uid !== pod.metadata.uid)
      return `PVC ${objectKey(claim)} was not created for pod ${objectKey(pod)} (pod is not owner)`;
  }
  return undefined;
}

/**
 * Returns why one of the unbound claims cannot get a volume that is accessible from the node, or undefined if
 * all can.
 */
export function whyUnbindable(
  chosen: ChosenVolumes,
  node: AnyNode,
  objects: ClusterObjects,
): string | undefined {
  for (const [claim, volume] of chosen) {
    if (volume !== undefined) continue;
    const storageClass = objects.storageClass(storageClassOf(claim));
    const provisioner = storageClass?.provisioner ?? NO_PROVISIONER;
    const isAllowed = storageClass !== undefined && allowsTopology(storageClass, node.metadata.labels);
    const selectedNode = claim.metadata.annotations?.[SELECTED_NODE] ?? node.metadata.name;
    if (provisioner === NO_PROVISIONER || !isAllowed || selectedNode !== node.metadata.name)
      return "node(s) didn't find available persistent volumes to bind";
    if (!hasCapacity(claim, node, provisioner, objects)) return 'node(s) did not have enough free storage';
  }
  return undefined;
}

/**
 * Returns a function that gives each claim its own free volume on a node, smallest claim first. A claim gets
 * none if it needs a provisioner, or if provisioning has already started.
 */
export function volumeChooser(
  claims: Iterable<AnyClaim>,
  objects: ClusterObjects,
): (node: AnyNode) => ChosenVolumes {
  const volumes = objects.volumes();
  const choices = [...claims]
    .sort((a, b) => storageRequest(a) - storageRequest(b))
    .map((claim) => ({ claim, suitable: suitableVolumes(claim, volumes) }));
  return (node) => {
    const chosen = new Map<AnyClaim, AnyVolume | undefined>();
    const taken = new Set<AnyVolume | undefined>();
    for (const { claim, suitable } of choices) {
      const volume = suitable.find((each) => !taken.has(each) && isAccessible(each, node));
      chosen.set(claim, volume);
      taken.add(volume);
    }
    return chosen;
  };
}

/**
 * Returns the volume that is reserved for the claim, or else all free volumes that suit it, smallest first.
 */
function suitableVolumes(claim: AnyClaim, volumes: readonly AnyVolume[]): AnyVolume[] {
  if (claim.metadata.annotations?.[SELECTED_NODE] !== undefined) return [];
  const suitable = volumes.filter((volume) => findVolume(claim, [volume]) !== undefined);
  const reserved = suitable.find((volume) => isReservedFor(volume, claim));
  if (reserved !== undefined) return [reserved];
  return suitable
    .map((volume) => ({ volume, bytes: storageCapacity(volume) }))
    .sort((a, b) => a.bytes - b.bytes)
    .map(({ volume }) => volume);
}

/** The compiled node affinity of each volume, because many nodes are checked against it. */
const nodeMatchers = new WeakMap<AnyVolume, (node: AnyNode) => boolean>();

export function isAccessible(volume: AnyVolume, node: AnyNode): boolean {
  const required = volume.spec?.nodeAffinity?.required;
  if (required === undefined) return true;
  const matches = nodeMatchers.getOrInsertComputed(volume, () => nodeSelectorMatcher(required));
  return matches(node);
}

/**
 * Reports whether the driver has enough capacity for the claim on this node. Capacity is only checked for
 * drivers that opt in with `storageCapacity`.
 */
function hasCapacity(claim: AnyClaim, node: AnyNode, driver: string, objects: ClusterObjects): boolean {
  return (
    objects.csiDriver(driver)?.spec.storageCapacity !== true ||
    capacityFor(claim, node, objects) !== undefined
  );
}

/** Returns the first CSIStorageCapacity that has room for the claim's volume on this node. */
export function capacityFor(claim: AnyClaim, node: AnyNode, objects: ClusterObjects) {
  return objects
    .storageCapacities(node)
    .find(({ storageClassName, nodeTopology, capacity, maximumVolumeSize }) => {
      if (storageClassName !== storageClassOf(claim) || nodeTopology === undefined) return false;
      const room = maximumVolumeSize ?? capacity;
      return (
        room !== undefined &&
        bytesOf(room) >= storageRequest(claim) &&
        labelSelectorMatcher(nodeTopology).matches(node.metadata.labels)
      );
    });
}

/**
 * Reports whether the claim names no volume and its StorageClass uses WaitForFirstConsumer, which delays
 * binding until a pod that uses the claim is scheduled.
 */
function waitsForConsumer(claim: AnyClaim, objects: ClusterObjects): boolean {
  if (claim.spec?.volumeName) return false;
  const className = storageClassOf(claim);
  return className !== '' && objects.storageClass(className)?.volumeBindingMode === 'WaitForFirstConsumer';
}
