import {
  BIND_COMPLETED,
  defaultClassName,
  findVolume,
  isReservedFor,
  type PersistentVolume,
  type PersistentVolumeClaim,
  SELECTED_NODE,
  type StorageClass,
  storageClassOf,
  volumeMismatch,
  volumeModeOf,
  wantsDefaultClass,
} from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';

export type CachedVolume = Cached<PersistentVolume>;
export type CachedClaim = Cached<PersistentVolumeClaim>;
export type CachedClass = Cached<StorageClass>;

export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
/** Names with this prefix belong to in-tree volume plugins. Any other name is an external provisioner. */
const IN_TREE = 'kubernetes.io/';
/** The in-tree provisioners that CSI drivers have replaced. No other in-tree plugin provisions volumes. */
const MIGRATED = /\/(aws-ebs|azure-disk|azure-file|cinder|gce-pd|portworx-volume|vsphere-volume)$/;

export interface Notice {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

/** The next step for a claim. */
export type ClaimPlan =
  | { readonly do: 'bind'; readonly volume: CachedVolume }
  /** A volume has to be provisioned. */
  | { readonly do: 'provision'; readonly storageClass: CachedClass }
  /** The claim was created without a class before there was a default class. */
  | { readonly do: 'setClass'; readonly storageClassName: string }
  | { readonly do: 'wait'; readonly notice?: Notice }
  | { readonly do: 'lose'; readonly notice: Notice };

export interface VolumeView {
  volume(name: string): CachedVolume | undefined;
  volumes(): readonly CachedVolume[];
  storageClass(name: string): CachedClass | undefined;
  storageClasses(): readonly CachedClass[];
  /** The names of the unscheduled pods that use the claim. */
  unscheduledUsers(claim: CachedClaim): readonly string[];
}

export function isBindCompleted(claim: CachedClaim): boolean {
  return claim.metadata.annotations?.[BIND_COMPLETED] !== undefined;
}

export function planClaim(claim: CachedClaim, view: VolumeView): ClaimPlan {
  const wanted = claim.spec?.volumeName ?? '';
  if (isBindCompleted(claim)) return planBoundClaim(claim, wanted, view);
  if (wanted !== '') return planNamedVolume(claim, wanted, view);
  const className = storageClassOf(claim);
  const storageClass = className === '' ? undefined : view.storageClass(className);
  // Only the scheduler may pick a free volume for such a claim, because the binder ignores node affinity.
  const isDelayed = storageClass?.volumeBindingMode === 'WaitForFirstConsumer';
  const volume = findVolume(claim, view.volumes(), { onlyReserved: isDelayed });
  if (volume !== undefined) return { do: 'bind', volume };
  const storageClassName = wantsDefaultClass(claim) ? defaultClassName(view.storageClasses()) : undefined;
  if (storageClassName !== undefined) return { do: 'setClass', storageClassName };
  if (isDelayed && claim.metadata.annotations?.[SELECTED_NODE] === undefined)
    return waitForPod(view.unscheduledUsers(claim));
  if (className === '') {
    const message = 'no persistent volumes available for this claim and no storage class is set';
    return wait('Normal', 'FailedBinding', message);
  }
  if (storageClass === undefined)
    return wait('Warning', 'ProvisioningFailed', `storageclass.storage.k8s.io "${className}" not found`);
  const { provisioner } = storageClass;
  if (isExternal(provisioner)) return { do: 'provision', storageClass };
  return wait('Warning', 'ProvisioningFailed', `no volume plugin matched name: ${provisioner}`);
}

function isExternal(provisioner: string): boolean {
  return !provisioner.startsWith(IN_TREE) || MIGRATED.test(provisioner);
}

function waitForPod(names: readonly string[]): ClaimPlan {
  if (names.length === 0)
    return wait('Normal', 'WaitForFirstConsumer', 'waiting for first consumer to be created before binding');
  const pods = `${names.length === 1 ? 'pod' : 'pods'} ${names.toSorted().join(',')}`;
  return wait('Normal', 'WaitForPodScheduled', `waiting for ${pods} to be scheduled`);
}

function planNamedVolume(claim: CachedClaim, name: string, view: VolumeView): ClaimPlan {
  const volume = view.volume(name);
  if (volume === undefined) return { do: 'wait' };
  if (volume.spec?.claimRef !== undefined) {
    return isReservedFor(volume, claim)
      ? { do: 'bind', volume }
      : wait('Warning', 'FailedBinding', `volume "${name}" already bound to a different claim.`);
  }
  const why = volumeMismatch(volume, claim);
  if (why === undefined) return { do: 'bind', volume };
  return wait('Warning', 'VolumeMismatch', `Cannot bind to requested volume "${name}": ${why}`);
}

function planBoundClaim(claim: CachedClaim, name: string, view: VolumeView): ClaimPlan {
  const lose = (reason: string, message: string): ClaimPlan => ({
    do: 'lose',
    notice: { type: 'Warning', reason, message },
  });
  if (name === '') {
    const message = 'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!';
    return lose('ClaimLost', message);
  }
  const volume = view.volume(name);
  if (volume === undefined)
    return lose('ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!');
  if (volume.spec?.claimRef === undefined || isReservedFor(volume, claim)) return { do: 'bind', volume };
  const message = 'Two claims are bound to the same volume, this one is bound incorrectly';
  return lose('ClaimMisbound', message);
}

function wait(type: Notice['type'], reason: string, message: string): ClaimPlan {
  return { do: 'wait', notice: { type, reason, message } };
}

/** The next action for a volume. It depends on the claim whose uid is in the volume's claimRef. */
export type VolumePlan =
  | { readonly do: 'nothing'; readonly phase: 'Available' | 'Bound' | 'Released' | undefined }
  /** The volume is reserved for a claim with another volume mode. */
  | { readonly do: 'reportMismatch'; readonly claim: CachedClaim }
  | { readonly do: 'unbind' | 'delete' | 'recycle' };

export function planVolume(volume: CachedVolume, claim: CachedClaim | undefined): VolumePlan {
  const ref = volume.spec?.claimRef;
  if (ref === undefined || (ref.uid ?? '') === '') return { do: 'nothing', phase: 'Available' };
  if (claim !== undefined) {
    const name = claim.spec?.volumeName ?? '';
    if (name === '' && volumeModeOf(volume) !== volumeModeOf(claim)) return { do: 'reportMismatch', claim };
    // The binding is in progress: the claim does not reference this volume yet.
    if (name === '') return { do: 'nothing', phase: undefined };
    if (name === volume.metadata.name) return { do: 'nothing', phase: 'Bound' };
    if (!isMadeFor(volume)) return { do: 'unbind' };
  }
  switch (volume.spec?.persistentVolumeReclaimPolicy) {
    case 'Delete':
      return { do: 'delete' };
    case 'Recycle':
      return { do: 'recycle' };
    default:
      return { do: 'nothing', phase: volume.status?.phase === 'Failed' ? undefined : 'Released' };
  }
}

/** Returns why nothing can delete the volume's storage, or undefined if that is up to a provisioner. */
export function whyUndeletable({ metadata, spec }: CachedVolume): string | undefined {
  const provisioner = metadata.annotations?.[PROVISIONED_BY];
  if (spec?.csi !== undefined || (provisioner && isExternal(provisioner))) return undefined;
  // The folder of a hostPath volume is never deleted. This is upstream's error for paths outside /tmp.
  return spec?.hostPath === undefined
    ? `error getting deleter volume plugin for volume "${metadata.name}": no deletable volume plugin matched`
    : `host_path deleter only supports /tmp/.+ but received provided ${spec.hostPath.path}`;
}

/** Whether the volume was provisioned for one claim and is of no use to others. */
function isMadeFor(volume: CachedVolume): boolean {
  return (
    volume.metadata.annotations?.[PROVISIONED_BY] !== undefined &&
    volume.spec?.persistentVolumeReclaimPolicy === 'Delete'
  );
}
