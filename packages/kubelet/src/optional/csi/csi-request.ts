import { hash } from 'node:crypto';
import type { PersistentVolume } from '@kubelab/api';
import type { PodObject, VolumeSpec } from '../../core/types.ts';
import { VolumeError } from '../../volumes/volume-error.ts';
import type { CsiDriver } from './driver.ts';

/** A pod's request for a CSI volume. */
export interface CsiRequest {
  /** True if a container of the pod has already had this persistent volume. */
  readonly wasMounted?: boolean;
  /** The volume's name in the pod spec, or the name of the PersistentVolume. */
  readonly name: string;
  readonly driver: string;
  readonly handle: string;
  /** Whether the volume only exists as long as the pod. */
  readonly isEphemeral: boolean;
  readonly isReadOnly: boolean;
  readonly fsType: string;
  readonly mountFlags: readonly string[];
  readonly accessModes: readonly string[];
  readonly attributes: Readonly<Record<string, string>>;
  readonly stageSecret?: SecretRef | undefined;
  readonly publishSecret?: SecretRef | undefined;
  readonly expandSecret?: SecretRef | undefined;
  /** True if the pod gets a raw block device instead of a file system. */
  readonly isBlock?: boolean;
  /** The name of the volume in the pod. */
  readonly podVolume?: string;
}

export interface SecretRef {
  readonly namespace: string;
  readonly name: string;
}

/** Builds the request for a PersistentVolume. Returns undefined if it is not a CSI volume. */
export function requestOf({ metadata, spec }: PersistentVolume, isReadOnly: boolean): CsiRequest | undefined {
  const { csi, mountOptions, accessModes } = spec;
  if (csi === undefined) return undefined;
  const secret = (ref: { name?: string | undefined; namespace?: string | undefined } | undefined) =>
    ref?.name === undefined ? undefined : { name: ref.name, namespace: ref.namespace ?? '' };
  return {
    name: metadata.name,
    driver: csi.driver,
    handle: csi.volumeHandle,
    isEphemeral: false,
    isReadOnly: isReadOnly || csi.readOnly === true,
    fsType: csi.fsType ?? '',
    mountFlags: mountOptions ?? [],
    accessModes: accessModes ?? [],
    attributes: csi.volumeAttributes ?? {},
    stageSecret: secret(csi.nodeStageSecretRef),
    publishSecret: secret(csi.nodePublishSecretRef),
    expandSecret: secret(csi.nodeExpandSecretRef),
    isBlock: spec.volumeMode === 'Block',
  };
}

/** Builds the request for an inline ephemeral volume, which is created and deleted with the pod. */
export function ephemeralRequest(pod: PodObject, { name, csi }: VolumeSpec): CsiRequest | undefined {
  if (csi === undefined) return undefined;
  const secret = csi.nodePublishSecretRef?.name;
  const handle = hash('sha256', `${name}${pod.metadata.namespace}${pod.metadata.uid}`);
  return {
    name,
    driver: csi.driver,
    handle: `csi-${handle}`,
    isEphemeral: true,
    isReadOnly: csi.readOnly === true,
    fsType: csi.fsType ?? '',
    mountFlags: [],
    accessModes: ['ReadWriteOnce'],
    attributes: csi.volumeAttributes ?? {},
    publishSecret:
      secret === undefined ? undefined : { name: secret, namespace: pod.metadata.namespace ?? '' },
  };
}

/**
 * Throws unless the driver supports this kind of volume. `modes` is undefined if the driver has no CSIDriver
 * object.
 */
export function checkLifecycleMode(
  { driver, isEphemeral }: CsiRequest,
  modes: readonly string[] | undefined,
): void {
  const mode = isEphemeral ? 'Ephemeral' : 'Persistent';
  if ((modes ?? ['Persistent']).includes(mode)) return;
  const why = modes === undefined ? 'no CSIDriver object' : `only supports ["${modes.join('" "')}"]`;
  throw new VolumeError(`volume mode "${mode}" not supported by driver ${driver} (${why})`);
}

/** The CSI enum value for each access mode. */
const ACCESS: Readonly<Record<string, number>> = { ReadWriteMany: 5, ReadOnlyMany: 3, ReadWriteOnce: 1 };
const SINGLE_WRITER = 6;
const SEVERAL_WRITERS_OF_ONE_NODE = 7;

/** Builds the CSI `VolumeCapability` for a request: its access type and access mode. */
export function capabilityOf(request: CsiRequest, { knowsSingleWriter }: CsiDriver): object {
  const { accessModes, fsType, mountFlags } = request;
  const [widest = 'ReadWriteOnce'] = Object.keys(ACCESS).filter((mode) => accessModes.includes(mode));
  const isSingle = accessModes.includes('ReadWriteOncePod');
  const ofOneNode = knowsSingleWriter ? (isSingle ? SINGLE_WRITER : SEVERAL_WRITERS_OF_ONE_NODE) : 1;
  const mode = widest === 'ReadWriteOnce' ? ofOneNode : ACCESS[widest];
  return request.isBlock === true
    ? { block: {}, accessMode: { mode } }
    : { mount: { fsType, mountFlags }, accessMode: { mode } };
}

/** Returns the volume attributes that identify the pod to the driver. */
export function podInfo(pod: PodObject, { isEphemeral }: CsiRequest): Record<string, string> {
  const { name, namespace = '', uid } = pod.metadata;
  return {
    'csi.storage.k8s.io/pod.name': name,
    'csi.storage.k8s.io/pod.namespace': namespace,
    'csi.storage.k8s.io/pod.uid': uid,
    'csi.storage.k8s.io/serviceAccount.name': pod.spec.serviceAccountName ?? 'default',
    'csi.storage.k8s.io/ephemeral': String(isEphemeral),
  };
}

/** Reports whether the kubelet should change the group of the volume's files to the pod's `fsGroup`. */
export function takesGroup(
  policy: string | undefined,
  { isReadOnly, fsType, accessModes }: CsiRequest,
): boolean {
  if (isReadOnly || policy === 'None') return false;
  return policy === 'File' || (fsType !== '' && accessModes.some((mode) => mode.startsWith('ReadWriteOnce')));
}
