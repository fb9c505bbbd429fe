import {
  BIND_COMPLETED,
  BOUND_BY_CONTROLLER,
  findVolume,
  isReservedFor,
  NO_PROVISIONER,
  type PersistentVolume,
  type PersistentVolumeClaim,
  SELECTED_NODE,
  type StorageClass,
  volumeMismatch,
} from '@kubelab/api';
import { compareText } from '@kubelab/component-base/text';
import type { Cached } from '../shared/objects.ts';

export type CachedVolume = Cached<PersistentVolume>;
export type CachedClaim = Cached<PersistentVolumeClaim>;
export type CachedClass = Cached<StorageClass>;

export const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';
const IS_DEFAULT = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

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
  const className = claim.spec?.storageClassName ?? '';
  const storageClass = className === '' ? undefined : view.storageClass(className);
  const waitsForPod =
    storageClass?.volumeBindingMode === 'WaitForFirstConsumer' &&
    claim.metadata.annotations?.[SELECTED_NODE] === undefined;
  const volume = findVolume(claim, view.volumes(), { onlyReserved: waitsForPod });
  if (volume !== undefined) return { do: 'bind', volume };
  const hasClass =
    (claim.spec?.storageClassName ?? claim.metadata.annotations?.[CLASS_ANNOTATION]) !== undefined;
  const storageClassName = hasClass ? undefined : defaultClassOf(view.storageClasses());
  if (storageClassName !== undefined) return { do: 'setClass', storageClassName };
  if (waitsForPod) return waitForPod(view.unscheduledUsers(claim));
  if (storageClass !== undefined && storageClass.provisioner !== NO_PROVISIONER)
    return { do: 'provision', storageClass };
  if (className === '') {
    const message = 'no persistent volumes available for this claim and no storage class is set';
    return wait('Normal', 'FailedBinding', message);
  }
  if (storageClass === undefined)
    return wait('Warning', 'ProvisioningFailed', `storageclass.storage.k8s.io "${className}" not found`);
  return wait('Normal', 'FailedBinding', 'no persistent volumes available for this claim');
}

/** Returns the name of the newest default class. Ties are broken by name. */
function defaultClassOf(classes: readonly CachedClass[]): string | undefined {
  return classes
    .map(({ metadata }) => metadata)
    .filter(({ annotations }) => IS_DEFAULT.some((mark) => annotations?.[mark] === 'true'))
    .toSorted(
      (a, b) => compareText(b.creationTimestamp, a.creationTimestamp) || compareText(a.name, b.name),
    )[0]?.name;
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
  /**
   * Makes the volume available again. With `keepsReservation`, the claimRef keeps the claim's name, so that an administrator's reservation
   * stays in place.
   */
  | { readonly do: 'unbind'; readonly keepsReservation: boolean }
  | { readonly do: 'delete' | 'recycle' };

export function planVolume(volume: CachedVolume, claim: CachedClaim | undefined): VolumePlan {
  const ref = volume.spec?.claimRef;
  if (ref === undefined || (ref.uid ?? '') === '') return { do: 'nothing', phase: 'Available' };
  if (claim !== undefined) {
    const name = claim.spec?.volumeName ?? '';
    // The binding is in progress: the claim does not reference this volume yet.
    if (name === '') return { do: 'nothing', phase: undefined };
    if (name === volume.metadata.name) return { do: 'nothing', phase: 'Bound' };
    if (!isMadeFor(volume)) {
      const keepsReservation = volume.metadata.annotations?.[BOUND_BY_CONTROLLER] === undefined;
      return { do: 'unbind', keepsReservation };
    }
  }
  switch (volume.spec?.persistentVolumeReclaimPolicy) {
    case 'Delete':
      return { do: 'delete' };
    case 'Recycle':
      return { do: 'recycle' };
    default:
      return { do: 'nothing', phase: 'Released' };
  }
}

/** Whether the volume was provisioned for one claim and is of no use to others. */
function isMadeFor(volume: CachedVolume): boolean {
  return (
    volume.metadata.annotations?.[PROVISIONED_BY] !== undefined &&
    volume.spec?.persistentVolumeReclaimPolicy === 'Delete'
  );
}
