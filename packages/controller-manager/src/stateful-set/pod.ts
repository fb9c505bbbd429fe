import {
  newControllerRef,
  type NewObject,
  type PersistentVolumeClaim,
  type PodTemplateSpec,
  StatefulSet,
  type OwnerReference,
  Pod,
  semanticEqual,
} from '@kubelab/api';
import { copyOf, type Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';

export type CachedStatefulSet = Cached<StatefulSet>;

export const REVISION_HASH = 'controller-revision-hash';
const POD_NAME = 'statefulset.kubernetes.io/pod-name';
const POD_INDEX = 'apps.kubernetes.io/pod-index';

export function podName(set: CachedStatefulSet, ordinal: number): string {
  return `${set.metadata.name}-${ordinal}`;
}

/** Returns the pod's ordinal (3 for `web-3`), or undefined if the pod's name does not belong to this set. */
export function ordinalOf(set: CachedStatefulSet, pod: CachedPod): number | undefined {
  const prefix = `${set.metadata.name}-`;
  const text = pod.metadata.name.startsWith(prefix) ? pod.metadata.name.slice(prefix.length) : '';
  return /^(0|[1-9]\d*)$/.test(text) ? Number(text) : undefined;
}

export function revisionOfPod(pod: CachedPod): string {
  return pod.metadata.labels?.[REVISION_HASH] ?? '';
}

/** Builds the pod for an ordinal. Its name, hostname and claim names are derived from the ordinal. */
export function statefulPod(
  set: CachedStatefulSet,
  ordinal: number,
  template: PodTemplateSpec,
  revision: string,
): NewObject<Pod> {
  const name = podName(set, ordinal);
  const claims = (set.spec.volumeClaimTemplates ?? []).map((claim) => claim.metadata.name ?? '');
  const others = (template.spec.volumes ?? []).filter((volume) => !claims.includes(volume.name));
  const volumes = [
    ...others,
    ...claims.map((claim) => ({ name: claim, persistentVolumeClaim: { claimName: `${claim}-${name}` } })),
  ];
  return {
    metadata: {
      ...template.metadata,
      name,
      generateName: `${set.metadata.name}-`,
      namespace: set.metadata.namespace,
      labels: {
        ...template.metadata?.labels,
        [POD_NAME]: name,
        [POD_INDEX]: String(ordinal),
        [REVISION_HASH]: revision,
      },
      ownerReferences: [newControllerRef(set, StatefulSet)],
    },
    spec: {
      ...template.spec,
      hostname: name,
      ...(set.spec.serviceName === undefined ? {} : { subdomain: set.spec.serviceName }),
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  };
}

// #region claims-of-member
/** Returns the claims that the pod with this ordinal needs. The claims outlive the pod. */
export function claimsFor(set: CachedStatefulSet, ordinal: number): NewObject<PersistentVolumeClaim>[] {
  return (set.spec.volumeClaimTemplates ?? []).map((template) => {
    const claim = copyOf<NewObject<PersistentVolumeClaim>>(template);
    const labels = { ...claim.metadata.labels, ...set.spec.selector.matchLabels };
    const name = `${claim.metadata.name}-${podName(set, ordinal)}`;
    return { ...claim, metadata: { ...claim.metadata, name, namespace: set.metadata.namespace, labels } };
  });
}
// #endregion

type CachedClaim = Cached<PersistentVolumeClaim>;

/**
 * Computes a claim's `ownerReferences` from `persistentVolumeClaimRetentionPolicy`. Returns undefined if
 * nothing changes.
 *
 * The policy may require deleting the claim with its StatefulSet, or with its pod on scale-down. That
 * StatefulSet or pod then becomes the owner, so that the garbage collector deletes the claim. Other owners
 * are retained. No owner is added if the claim has another controller.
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
