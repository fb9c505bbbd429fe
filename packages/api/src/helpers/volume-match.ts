/**
 * Finds the PersistentVolume for a claim. Used by the volume binder, and by the scheduler for a particular
 * node.
 */
import type {
  ObjectReference,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Volume,
} from '../generated/types.ts';
import { bytesOf } from '../quantity.ts';
import { labelSelectorMatcher } from '../selectors/labels.ts';
import type { DeepReadonly } from './deep-readonly.ts';
import { storageClassOf } from './storage-class.ts';

type AnyVolume = DeepReadonly<PersistentVolume>;
type AnyClaim = DeepReadonly<PersistentVolumeClaim>;

/** Set once the claim is bound. Before that, `volumeName` is only the desired volume. */
export const BIND_COMPLETED = 'pv.kubernetes.io/bind-completed';
/** Set on a volume or a claim that Kubernetes has bound, as opposed to one that a user has reserved. */
export const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
/** The node that the scheduler has chosen for the claim's first pod. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
/** The provisioner of classes whose volumes are created manually by an administrator. */
export const NO_PROVISIONER = 'kubernetes.io/no-provisioner';

/**
 * Returns the name of the PersistentVolumeClaim that a pod's volume references, or of the claim that is
 * created for an ephemeral volume.
 */
export function claimNameOf(
  { metadata }: DeepReadonly<Pod>,
  volume: DeepReadonly<Volume>,
): string | undefined {
  return volume.ephemeral === undefined
    ? volume.persistentVolumeClaim?.claimName
    : `${metadata.name}-${volume.name}`;
}

export function claimNamesOf(pod: DeepReadonly<Pod>): string[] {
  return (pod.spec.volumes ?? []).flatMap((volume) => claimNameOf(pod, volume) ?? []);
}

export function claimRefOf(claim: AnyClaim): ObjectReference {
  const { name, namespace, uid, resourceVersion } = claim.metadata;
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', name, namespace, uid, resourceVersion };
}

export function storageRequest(claim: AnyClaim): number {
  return bytesOf(claim.spec?.resources?.requests?.storage ?? 0);
}

export function storageCapacity(volume: AnyVolume): number {
  return bytesOf(volume.spec?.capacity?.storage ?? 0);
}

/**
 * Whether the volume's `claimRef` refers to this claim. The uid is only compared if it is set, because a
 * volume can be reserved before the claim exists.
 */
export function isReservedFor(volume: AnyVolume, claim: AnyClaim): boolean {
  const { name, namespace, uid } = volume.spec?.claimRef ?? {};
  return (
    name === claim.metadata.name &&
    namespace === claim.metadata.namespace &&
    ((uid ?? '') === '' || uid === claim.metadata.uid)
  );
}

/** Returns the reason why the volume is unsuitable for the claim, or undefined if it is suitable. */
export function volumeMismatch(volume: AnyVolume, claim: AnyClaim): string | undefined {
  const { name, deletionTimestamp } = volume.metadata;
  if (deletionTimestamp !== undefined) return `the volume is marked for deletion "${name}"`;
  if (storageCapacity(volume) < storageRequest(claim)) return 'requested PV is too small';
  // A reservation overrides the class, but none of the other requirements.
  if (storageClassOf(volume) !== storageClassOf(claim) && !isReservedFor(volume, claim))
    return 'storageClassName does not match';
  if ((volume.spec?.volumeAttributesClassName ?? '') !== (claim.spec?.volumeAttributesClassName ?? ''))
    return 'volumeAttributesClassName does not match';
  if (volumeModeOf(volume) !== volumeModeOf(claim)) return 'incompatible volumeMode';
  return hasModes(volume, claim) ? undefined : 'incompatible accessMode';
}

export interface MatchOptions {
  /** Whether the volume is accessible from the pod's node. Default: all volumes are. */
  readonly isReachable?: (volume: AnyVolume) => boolean;
  /**
   * If true, only volumes that are pre-bound to the claim can match. Other volumes must not be bound until a
   * pod uses the claim.
   */
  readonly onlyReserved?: boolean;
  /** If true, the smallest volume is chosen, however many access modes it has. */
  readonly onlyBySize?: boolean;
  /** Whether the volume was just assigned to another claim. */
  readonly isTaken?: (volume: AnyVolume) => boolean;
}

/**
 * Returns the volume that is reserved for the claim, or else a suitable free one. Among free volumes, it
 * picks the one with the fewest access modes, so that more versatile volumes stay free. The smallest size
 * breaks a tie.
 */
export function findVolume(
  claim: AnyClaim,
  volumes: Iterable<AnyVolume>,
  {
    isReachable = () => true,
    onlyReserved = false,
    onlyBySize = false,
    isTaken = () => false,
  }: MatchOptions = {},
): AnyVolume | undefined {
  const selector = claim.spec?.selector === undefined ? undefined : labelSelectorMatcher(claim.spec.selector);
  let best: AnyVolume | undefined;
  for (const volume of volumes) {
    const isReserved = isReservedFor(volume, claim);
    const isFree = volume.spec?.claimRef === undefined && volume.status?.phase === 'Available';
    if (!isReserved && (onlyReserved || !isFree)) continue;
    if (isTaken(volume) || volumeMismatch(volume, claim) !== undefined) continue;
    if (isReserved) return isReachable(volume) ? volume : undefined;
    if (!isReachable(volume)) continue;
    if (selector !== undefined && !selector.matches(volume.metadata.labels)) continue;
    if (best === undefined || compareForClaim(volume, best, onlyBySize) < 0) best = volume;
  }
  return best;
}

function compareForClaim(a: AnyVolume, b: AnyVolume, onlyBySize: boolean): number {
  const modeCount = ({ spec }: AnyVolume) => spec?.accessModes?.length ?? 0;
  return (onlyBySize ? 0 : modeCount(a) - modeCount(b)) || storageCapacity(a) - storageCapacity(b);
}

function hasModes(volume: AnyVolume, claim: AnyClaim): boolean {
  return (claim.spec?.accessModes ?? []).every((mode) => volume.spec?.accessModes?.includes(mode) === true);
}

export function volumeModeOf({ spec }: AnyVolume | AnyClaim): string {
  return spec?.volumeMode ?? 'Filesystem';
}
