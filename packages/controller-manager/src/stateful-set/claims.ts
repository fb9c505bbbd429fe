import {
  newControllerRef,
  type OwnerReference,
  type PersistentVolumeClaim,
  Pod,
  semanticEqual,
  StatefulSet,
} from '@kubelab/api';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import type { CachedStatefulSet } from './pod.ts';

type CachedClaim = Cached<PersistentVolumeClaim>;

/**
 * The owners of a claim according to `persistentVolumeClaimRetentionPolicy`. A claim that should be deleted with its set, or with a
 * pod that is scaled down, is owned by that object, and the garbage collector deletes it. Other owners are kept, and a claim that
 * has another controller gets no new owner. Returns undefined if nothing changes.
 */
export function claimOwners(
  set: CachedStatefulSet,
  claim: CachedClaim,
  /** The claim's pod, if it is being removed by scaling down. */
  condemned: CachedPod | undefined,
): Cached<OwnerReference>[] | undefined {
  const { whenDeleted = 'Retain', whenScaled = 'Retain' } =
    set.spec.persistentVolumeClaimRetentionPolicy ?? {};
  const old = claim.metadata.ownerReferences ?? [];
  const isSets = ({ uid }: Cached<OwnerReference>) => uid === set.metadata.uid;
  const isPods = ({ apiVersion, kind }: Cached<OwnerReference>) =>
    apiVersion === Pod.apiVersion && kind === Pod.kind;
  const others = old.filter((ref) => !isSets(ref) && !isPods(ref));
  const wanted: Cached<OwnerReference>[] = [...others];
  if (!others.some(({ controller }) => controller === true)) {
    if (condemned !== undefined && whenScaled === 'Delete') wanted.push(newControllerRef(condemned, Pod));
    else if (whenDeleted === 'Delete') wanted.push(newControllerRef(set, StatefulSet));
  }
  const isSame =
    wanted.length === old.length && wanted.every((ref) => old.some((each) => semanticEqual(each, ref)));
  return isSame ? undefined : wanted;
}
