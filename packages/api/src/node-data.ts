/**
 * Decides which paths on a node hold the data of pods, and describes the records that the kubelet keeps of
 * them. The kubelet writes the records, and every command that copies, restores or deletes data reads them.
 */
import type { DeepReadonly, PodSpec } from './index.ts';

export const MANIFESTS = '/etc/kubernetes/manifests';

/**
 * The Node annotation that asks the kubelet to remove folders, as comma-separated `node/pvc-…` and
 * `shared/pvc-…` entries.
 */
export const REMOVE_FOLDERS = 'storage.kubelab.dev/remove';

/** The folders below the kubelet's root folder. */
export const HOST_PATH_RECORDS = 'host-paths';
export const KEPT_FILES = 'host-files';
/** A folder in a pod's folder, with one `VolumeUser` for each volume that outlives the pod. */
export const VOLUME_USERS = 'lasting-volumes';

/**
 * A folder on each node that lists the files of the node's image, at the same paths below it. For a `netns`
 * node, those are the files that it gets from the host.
 */
export const IMAGE_TREE = '/.image';

/** Describes a path that a pod has mounted as a `hostPath` or `local` volume. It outlasts the pod. */
export interface HostPathRecord {
  readonly path: string;
  /** The folder's entries when a pod could first write to it. `['.']` stands for all that is at the path. */
  readonly before: readonly string[];
  /** Set until a pod can write to the path. */
  readonly isReadOnly?: true;
  /** Set if the files are stored below `KEPT_FILES`, from where the kubelet mounts them at `path`. */
  readonly isKept?: true;
  /** Set if the folder also has files of the operating system. Only its other entries are data. */
  readonly hasSystemFiles?: true;
}

export interface VolumeUser {
  readonly uid: string;
  /** Absent for a claim that is not a path on the node. */
  readonly path?: string | undefined;
  /** Set if the pod is part of the control plane. What it writes, such as an audit log, is not data. */
  readonly isControlPlane?: true;
}

/** Where the node of Docker Desktop for Windows sees the user's disks. Guides put their volumes there. */
export const DESKTOP_DISKS = '/run/desktop/mnt/host';

/** The folders that a node mounts from its data folder, with their names there. */
export const STORED_FOLDERS = { '/var/log': 'log', [DESKTOP_DISKS]: 'desktop' } as const;

/** The folders in which users keep their own files on a node, whether or not they are volumes. */
export const USER_FOLDERS: readonly string[] = below('', 'data home mnt root srv');

/** The state and logs of the kernel, the kubelet, the container runtime, network plugins and kubelab. */
export const NODE_STATE: readonly string[] = [
  IMAGE_TREE,
  ...below('', 'boot dev kubelab lib/modules proc run sys'),
  ...below('/etc', 'cni containerd docker kubelab kubelab-members kubernetes systemd'),
  ...below('/opt', 'cni containerd kubelab'),
  ...below('/root', '.kube .ssh'),
  ...below('/usr', 'lib/modules'),
  ...below('/var', 'lock run'),
  ...below('/var/cache', 'apt debconf ldconfig'),
  ...below('/var/lib', 'apt calico cilium cni containerd containers docker dpkg etcd systemd weave'),
  ...below('/var/lib', 'kubelab kubelab-volumes kubelet shared-volumes'),
  ...below('/var/log', 'apt audit calico containers crio journal kubelab-audit kubernetes pods removed-pods'),
  ...below('/var/log', 'alternatives.log btmp dpkg.log lastlog messages private syslog wtmp'),
];
/** The system files that kubelab adds to a running node. They count as part of the node's image. */
export const ADDED_SYSTEM_FILES: readonly string[] = [
  ...below(
    '/etc',
    'containers/registries.conf.d crictl.yaml default/kubelet machine-id nerdctl/nerdctl.toml',
  ),
  ...below('/etc/ssh', 'ssh_config.d sshd_config.d'),
  ...below('/usr', 'bin/kubelet lib/systemd/system local/lib/systemd/system'),
  ...below('/usr/local/bin', 'crictl helm kube-proxy kubectl'),
];
/** The folders of the operating system. */
const SYSTEM = below('', 'bin etc lib lib32 lib64 libx32 nix sbin snap usr');
/** These contain too much of the node to be told apart from it. */
const WHOLE_NODE = new Set(['/', '/var', '/var/cache', '/var/lib', '/var/log', ...SYSTEM]);
/** The package manager adds files to these folders, which a reset must not delete. */
const OF_PACKAGES = /^\/usr\/(s?bin|include|libexec|share|lib(32|64|x32)?(\/\w+-linux-\w+)?)$/;
/** A record's entries become the arguments of a program, and Linux limits their size. */
const ENTRIES_BYTES_MAX = 64 * 1024;

function below(parent: string, names: string): string[] {
  return names.split(' ').map((name) => `${parent}/${name}`);
}

/**
 * Classifies a normalized, absolute path. A `system` path may hold data, as `/etc/shop` does, or files of the
 * operating system, as `/etc/ssl` does, or both. `IMAGE_TREE` tells them apart.
 */
export function hostPathKind(path: string): 'data' | 'system' | 'node' {
  if (isAtOrBelow(path, DESKTOP_DISKS)) return 'data';
  if (WHOLE_NODE.has(path) || OF_PACKAGES.test(path)) return 'node';
  if (NODE_STATE.some((folder) => isAtOrBelow(path, folder))) return 'node';
  return SYSTEM.some((folder) => isAtOrBelow(path, folder)) ? 'system' : 'data';
}

/** Returns a record's `before` for these names. If they are too many or not UTF-8, it is the whole folder. */
export function recordedEntries(names: readonly string[]): readonly string[] {
  const text = JSON.stringify(names);
  return text.includes('\uFFFD') || new TextEncoder().encode(text).length > ENTRIES_BYTES_MAX ? ['.'] : names;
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
