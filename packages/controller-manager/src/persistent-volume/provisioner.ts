/**
 * The lab's built-in provisioner. Its volumes are folders, either local to one node or shared by all nodes.
 * The kubelet creates the folder when a pod mounts the volume. It removes the folder when the Node's
 * `REMOVE_FOLDERS` annotation lists it.
 */
import {
  claimRefOf,
  type NewObject,
  type Node,
  type PersistentVolume,
  type StorageClass,
} from '@kubelab/api';
import { LAB_VOLUMES_DIR } from '@kubelab/api/storage-class';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { type CachedClaim, type CachedClass, type CachedVolume, PROVISIONED_BY } from './plan.ts';

export const NODE_DRIVER = 'node.storage.kubelab.dev';
export const SHARED_DRIVER = 'shared.storage.kubelab.dev';
/**
 * The name of the provisioner in kind and k3s, which appears in their tutorials. Like `NODE_DRIVER`, that
 * provisioner stores each volume as a folder on one node.
 */
const LOCAL_PATH = 'rancher.io/local-path';
/**
 * The provisioners of minikube and Docker Desktop, which appear in tutorials too, and the names of their
 * classes. Their volumes are not tied to a node, like those of `SHARED_DRIVER`.
 */
const HOST_PATH_CLASSES: ReadonlyMap<string, string> = new Map([
  ['k8s.io/minikube-hostpath', 'standard'],
  ['docker.io/hostpath', 'hostpath'],
]);
export const HOSTNAME = 'kubernetes.io/hostname';

export function isOurs(provisioner: string | undefined): boolean {
  return provisioner === NODE_DRIVER || provisioner === SHARED_DRIVER;
}

/** Returns the built-in driver that can handle a provisioner's claims, if there is one. */
export function driverFor(provisioner: string): string | undefined {
  if (isOurs(provisioner)) return provisioner;
  if (HOST_PATH_CLASSES.has(provisioner)) return SHARED_DRIVER;
  return provisioner === LOCAL_PATH ? NODE_DRIVER : undefined;
}

/** Returns the provisioner that a pod runs, if it is one whose claims a built-in driver would handle. */
export function provisionerIn({ metadata, spec }: CachedPod): string | undefined {
  const runs = (name: string) => spec.containers.some(({ image }) => image?.includes(name));
  if (metadata.labels?.['app'] === 'local-path-provisioner' || runs('local-path-provisioner'))
    return LOCAL_PATH;
  return runs('k8s-minikube/storage-provisioner') ? 'k8s.io/minikube-hostpath' : undefined;
}

/**
 * Returns the event message for a claim that is waiting for an external provisioner. The message begins with
 * upstream's text.
 */
export function waitingFor(provisioner: string): string {
  return (
    `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the ` +
    'system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered. ' +
    `For a folder on a node of the lab, use a class with "provisioner: ${NODE_DRIVER}".`
  );
}

/**
 * Returns an error message if the claim sets `dataSource`, `dataSourceRef` or `selector`. The built-in
 * provisioners only create new, empty volumes, which would not satisfy such a claim.
 */
export function unsupportedField({ spec }: CachedClaim): string | undefined {
  const field = (['dataSource', 'dataSourceRef', 'selector'] as const).find(
    (name) => spec?.[name] !== undefined,
  );
  return field && `kubelab does not implement spec.${field} for its built-in provisioners`;
}

/**
 * Returns local-path's own error message if the claim asks that provisioner for a volume that several nodes
 * can mount.
 */
export function unsupportedMode(
  { spec }: CachedClaim,
  { metadata, provisioner }: CachedClass,
): string | undefined {
  if (provisioner !== LOCAL_PATH || !spec?.accessModes?.some((mode) => mode.endsWith('Many')))
    return undefined;
  return (
    `failed to provision volume with StorageClass "${metadata.name}": ` +
    'NodePath only supports ReadWriteOnce and ReadWriteOncePod (1.22+) access modes'
  );
}

/** The storage classes of a new lab. */
export const classes: readonly NewObject<StorageClass>[] = [
  {
    metadata: { name: 'standard', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
    provisioner: NODE_DRIVER,
    reclaimPolicy: 'Delete',
    // The folder is created on the pod's node, so the pod has to be scheduled first.
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  },
  {
    metadata: { name: 'shared' },
    provisioner: SHARED_DRIVER,
    reclaimPolicy: 'Delete',
    volumeBindingMode: 'Immediate',
    allowVolumeExpansion: true,
  },
];

/**
 * Returns the storage classes of a new lab. A lab like minikube or Docker Desktop has only that tool's class.
 */
export function classesFor(provisioner: string | undefined): readonly NewObject<StorageClass>[] {
  if (provisioner === undefined) return classes;

  const metadata = { ...classes[0]?.metadata, name: HOST_PATH_CLASSES.get(provisioner) ?? 'standard' };
  return [{ metadata, provisioner, reclaimPolicy: 'Delete', volumeBindingMode: 'Immediate' }];
}

/**
 * Builds the PersistentVolume for a claim. Returns undefined if the volume is limited to some nodes, and
 * there is no `node`.
 */
export function volumeFor(
  claim: CachedClaim,
  storageClass: CachedClass,
  node: Cached<Node> | undefined,
): NewObject<PersistentVolume> | undefined {
  const {
    provisioner: driver,
    reclaimPolicy = 'Delete',
    mountOptions,
    allowedTopologies = [],
  } = storageClass;
  const isLimited = driver === NODE_DRIVER || allowedTopologies.length > 0;
  if (isLimited && node === undefined) return undefined;
  const name = `pvc-${claim.metadata.uid}`;
  const values = [node?.metadata.labels?.[HOSTNAME] ?? node?.metadata.name ?? ''];
  const terms =
    driver === NODE_DRIVER ? [{ matchLabelExpressions: [{ key: HOSTNAME, values }] }] : allowedTopologies;
  const nodeSelectorTerms = terms.map(({ matchLabelExpressions = [] }) => ({
    matchExpressions: matchLabelExpressions.map((one) => ({
      key: one.key,
      operator: 'In',
      values: [...one.values],
    })),
  }));
  // The path is for users who look for the volume's files. The kubelet only uses the handle.
  const path = `${LAB_VOLUMES_DIR}/${driver === NODE_DRIVER ? 'node' : 'shared'}/${name}`;
  return {
    metadata: { name, annotations: { [PROVISIONED_BY]: driver } },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.storage ?? '1Gi' },
      accessModes: [...(claim.spec?.accessModes ?? ['ReadWriteOnce'])],
      volumeMode: claim.spec?.volumeMode ?? 'Filesystem',
      persistentVolumeReclaimPolicy: reclaimPolicy,
      storageClassName: storageClass.metadata.name,
      ...(mountOptions === undefined ? {} : { mountOptions: [...mountOptions] }),
      ...(claim.spec?.volumeAttributesClassName === undefined
        ? {}
        : { volumeAttributesClassName: claim.spec.volumeAttributesClassName }),
      claimRef: claimRefOf(claim),
      csi: { driver, volumeHandle: name, volumeAttributes: { path } },
      ...(isLimited ? { nodeAffinity: { required: { nodeSelectorTerms } } } : {}),
    },
  };
}

/**
 * Locates a volume's folder. `entry` identifies the folder in the `REMOVE_FOLDERS` annotation. `hostname` is
 * the node that has the folder, or undefined if the folder is shared.
 */
export function folderOf(
  volume: CachedVolume,
): { readonly entry: string; readonly hostname?: string } | undefined {
  const { driver, volumeHandle = '' } = volume.spec?.csi ?? {};
  if (driver === SHARED_DRIVER) return { entry: `shared/${volumeHandle}` };
  if (driver !== NODE_DRIVER) return undefined;
  const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const hostname = terms.flatMap((term) => term.matchExpressions ?? []).find(({ key }) => key === HOSTNAME)
    ?.values?.[0];
  return hostname === undefined ? undefined : { entry: `node/${volumeHandle}`, hostname };
}

export function withEntry(annotation: string | undefined, entry: string): string {
  return [...new Set([...(annotation ?? '').split(',').filter((other) => other !== ''), entry])].join(',');
}
