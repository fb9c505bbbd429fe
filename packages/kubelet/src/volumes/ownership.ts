import { chmodSync, chownSync } from 'node:fs';
import { chmod, lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from '@kubelab/component-base';
import { podContainers, type PodObject } from '../core/types.ts';

const READ_WRITE = 0o660;
const EXECUTE = 0o110;
const SET_GROUP_ID = 0o2000;

/** False if the kubelet is not root, as may be the case on a hollow node. */
export function canChangeOwners(): boolean {
  return process.getuid?.() === 0;
}

/**
 * Returns the user and group that own the pod's volume files. The user is `runAsUser` if all containers agree
 * on it, and the group is `fsGroup`. Both are undefined if the kubelet cannot change owners.
 */
export function ownersOf(pod: PodObject): {
  readonly userId?: number | undefined;
  readonly groupId?: number | undefined;
} {
  if (!canChangeOwners()) return {};
  const { runAsUser, fsGroup } = pod.spec.securityContext ?? {};
  const [first, ...others] = podContainers(pod).map(
    ({ spec }) => spec.securityContext?.runAsUser ?? runAsUser,
  );
  return { userId: others.every((user) => user === first) ? first : undefined, groupId: fsGroup };
}

/** Sets a folder's mode regardless of the umask. With an fsGroup, new files in it inherit that group. */
export function setFolderMode(folder: string, mode: number, groupId: number | undefined): void {
  if (groupId !== undefined) chownSync(folder, -1, groupId);
  chmodSync(folder, groupId === undefined ? mode : mode | SET_GROUP_ID);
}

/**
 * Applies the pod's fsGroup to a volume: the owner and the group may read and write all files, and new files
 * inherit the group. With `OnRootMismatch`, nothing is done if the volume's root already has the right group
 * and permissions. A change that the file system refuses is only logged, because shared folders and NFS
 * often do not allow it. Upstream: `volume/volume_linux.go`.
 */
export async function takeOwnership(
  folder: string,
  groupId: number,
  policy: string | undefined,
  log: Logger | undefined,
): Promise<void> {
  if (policy === 'OnRootMismatch' && (await isOwned(folder, groupId))) return;
  let refusal: unknown;
  await takeOne(folder, groupId, (error) => void (refusal ??= error));
  if (refusal !== undefined) log?.warn('failed to apply the fsGroup to a volume', { folder, err: refusal });
}

async function isOwned(folder: string, groupId: number): Promise<boolean> {
  const { gid, mode } = await lstat(folder);
  const wanted = READ_WRITE | EXECUTE | SET_GROUP_ID;
  return gid === groupId && (mode & wanted) === wanted;
}

/**
 * Changes the group recursively. The volume's root is changed last, so that an interrupted change is repeated
 * at the next start.
 */
async function takeOne(path: string, groupId: number, onRefusal: (error: unknown) => void): Promise<void> {
  const info = await lstat(path);
  if (info.isDirectory()) {
    for (const name of await readdir(path))
      await takeOne(join(path, name), groupId, onRefusal).catch(skipDeleted);
  }
  await lchown(path, info.uid, groupId).catch(onRefusal);
  if (info.isSymbolicLink()) return; // chmod would follow the link out of the volume
  const extra = info.isDirectory() ? EXECUTE | SET_GROUP_ID : 0;
  await chmod(path, (info.mode & 0o7777) | READ_WRITE | extra).catch(onRefusal);
}

/** Another pod may be using the volume, and delete a file at any time. */
function skipDeleted(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ENOENT') throw error;
}
