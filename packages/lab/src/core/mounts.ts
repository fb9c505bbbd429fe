/** Describes mounts of host files, and resolves paths inside them. Pure. */
import { posix } from 'node:path';
import { isAtOrBelow } from '@kubelab/api/node-data';

/** A host folder that is mounted into the node. Pods can access it through a `hostPath` volume. */
export interface NodeMount {
  readonly hostPath: string;
  readonly containerPath: string;
  readonly readOnly: boolean;
  /** True if `hostPath` is relative to the lab's folder. */
  readonly isInLab?: boolean | undefined;
}

/**
 * Finds the innermost mount that contains `path`, and returns a mount of just that path. Undefined if no
 * mount contains the path.
 */
export function mountAt(mounts: readonly NodeMount[], path: string): NodeMount | undefined {
  const containerPath = posix.resolve('/', path);
  const [mount] = mounts
    .filter((each) => isWithin(containerPath, each.containerPath))
    .toSorted((a, b) => b.containerPath.length - a.containerPath.length);
  if (mount === undefined) return undefined;
  const rest = posix.relative(posix.resolve('/', mount.containerPath), containerPath);
  return { ...mount, hostPath: posix.join(mount.hostPath, rest), containerPath };
}

/** Like `isAtOrBelow`, for paths that may not be normalized. A relative path starts at the root. */
export function isWithin(path: string, folder: string): boolean {
  return isAtOrBelow(posix.resolve('/', path), posix.resolve('/', folder));
}

/** Returns the mount's absolute path on the host. */
export function hostPathOf({ hostPath, isInLab }: NodeMount, labFolder: string): string {
  return isInLab === true ? posix.join(labFolder, hostPath) : hostPath;
}

export const NODE_LOGS = '/var/log';

/**
 * Whether a mount at this path would overlap the kubelet's pod log folders. The kubelet deletes unknown files
 * in those folders.
 */
export function holdsPodLogs(path: string): boolean {
  const folders = ['pods', 'containers', 'removed-pods'].map((name) => `${NODE_LOGS}/${name}`);
  return folders.some((folder) => isWithin(path, folder) || isWithin(folder, path));
}

export const KUBELET_DIR = '/var/lib/kubelet';
export const DOCKER_DIR = '/var/lib/docker';

/**
 * Whether a mount at this path would overlap a folder whose files the kubelet or the runtime creates and
 * deletes.
 */
export function holdsNodeState(path: string): boolean {
  const ofKubelet = ['pods', 'volumes', 'lab-stop', 'sandboxes'].map((name) => `${KUBELET_DIR}/${name}`);
  const folders = [...ofKubelet, DOCKER_DIR, '/var/lib/containerd'];
  return holdsPodLogs(path) || folders.some((folder) => isWithin(path, folder) || isWithin(folder, path));
}
