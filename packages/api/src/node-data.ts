/**
 * Decides which paths on a node hold the data of pods, and describes the records that the kubelet keeps of them.
 * The kubelet writes the records, and every command that copies, restores or deletes data reads them.
 */
import type { DeepReadonly, PodSpec } from './index.ts';

export const MANIFESTS = '/etc/kubernetes/manifests';

/** The Node annotation that asks the kubelet to remove folders, as comma-separated `node/pvc-…` and `shared/pvc-…` entries. */
export const REMOVE_FOLDERS = 'storage.kubelab.dev/remove';

/** The folders below the kubelet's root folder. */
export const HOST_PATH_RECORDS = 'host-paths';
export const KEPT_FILES = 'host-files';
/** A folder in a pod's folder, with one `VolumeUser` for each volume that outlives the pod. */
export const VOLUME_USERS = 'lasting-volumes';

/** Describes a path that a pod has mounted as a `hostPath` or `local` volume. It outlasts the pod. */
export interface HostPathRecord {
  readonly path: string;
  /** The folder's entries when a pod first mounted it. For a file that was not empty, this is `['.']`. */
  readonly before: readonly string[];
  /** Set if the files are stored below `KEPT_FILES`, from where the kubelet mounts them at `path`. */
  readonly isKept?: true;
}

export interface VolumeUser {
  readonly uid: string;
  /** Absent for a claim that is not a path on the node. */
  readonly path?: string | undefined;
}

/** The state of the kernel, the kubelet, the container runtime, network plugins and kubelab itself. */
export const NODE_STATE: readonly string[] = [
  ...below('', 'boot dev kubelab proc run sys'),
  ...below('/etc', 'cni containerd docker kubelab kubelab-members kubernetes systemd'),
  ...below('/opt', 'cni containerd kubelab'),
  ...below('/root', '.kube .ssh'),
  ...below('/usr', 'lib/modules src'),
  ...below('/var', 'lock log run'),
  ...below('/var/cache', 'apt debconf ldconfig'),
  ...below('/var/lib', 'apt calico cilium cni containerd containers docker dpkg etcd systemd weave'),
  ...below('/var/lib', 'kubelab kubelab-volumes kubelet shared-volumes'),
];
/** The folders of the operating system. */
const SYSTEM = below('', 'bin etc lib lib32 lib64 libx32 nix sbin snap usr');
/** These contain too much of the node to be told apart from it. */
const WHOLE_NODE = new Set(['/', '/var', '/var/cache', '/var/lib', ...SYSTEM]);

function below(parent: string, names: string): string[] {
  return names.split(' ').map((name) => `${parent}/${name}`);
}

/**
 * Classifies a normalized, absolute path. A `system` path, such as `/etc/shop`, holds data only if it has no
 * files of the operating system, as `/etc/ssl` has. The kubelet checks that when a pod first mounts it.
 */
export function hostPathKind(path: string): 'data' | 'system' | 'node' {
  if (WHOLE_NODE.has(path) || NODE_STATE.some((folder) => isAtOrBelow(path, folder))) return 'node';
  return SYSTEM.some((folder) => isAtOrBelow(path, folder)) ? 'system' : 'data';
}

/** Both paths must be normalized and absolute. */
export function isAtOrBelow(path: string, folder: string): boolean {
  return folder === '/' || path === folder || path.startsWith(`${folder}/`);
}

/** Reports whether any container of a pod can write to the volume with this name. */
export function canWriteTo(spec: DeepReadonly<PodSpec>, name: string): boolean {
  const volume = spec.volumes?.find((each) => each.name === name);
  if (volume?.persistentVolumeClaim?.readOnly === true) return false;

  return [...(spec.initContainers ?? []), ...spec.containers, ...(spec.ephemeralContainers ?? [])].some(
    ({ volumeMounts = [], volumeDevices = [] }) =>
      volumeMounts.some((mount) => mount.name === name && mount.readOnly !== true) ||
      volumeDevices.some((device) => device.name === name),
  );
}
