/** Recursive deletion that never reaches into a mount, such as a user's folder or an NFS volume. */
import { execFile } from 'node:child_process';
import { lstatSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { expecting, hasCode } from './errors.ts';

const MOUNT_INFO = '/proc/self/mountinfo';
/** Another process may be deleting the same files. */
const ifGone = expecting('ENOENT', 'ENOTDIR');

/** Like `rm -rf`, but fails with EBUSY and deletes nothing if anything is mounted at or below the path. */
export async function removeTree(path: string): Promise<void> {
  const folder = realFolder(path);
  if (folder !== undefined)
    rejectMounts(path, folder, process.platform === 'linux' ? await readFile(MOUNT_INFO, 'utf8') : undefined);
  await rm(path, { recursive: true, force: true }).catch(async (error: unknown) => {
    // A pod can nest folders beyond the system's limit for a path, which Node.js cannot delete.
    if (!hasCode(error, 'ENAMETOOLONG')) throw error;
    await promisify(execFile)('rm', ['-rf', '--', path]);
  });
}

export function removeTreeSync(path: string): void {
  const folder = realFolder(path);
  if (folder !== undefined)
    rejectMounts(path, folder, process.platform === 'linux' ? readFileSync(MOUNT_INFO, 'utf8') : undefined);
  rmSync(path, { recursive: true, force: true });
}

/** Returns undefined for a file, a symlink or a missing path, none of which needs the mount table. */
function realFolder(path: string): string | undefined {
  try {
    const isFolder = lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
    return isFolder ? realpathSync(path) : undefined;
  } catch (error) {
    return ifGone(error);
  }
}

function rejectMounts(path: string, folder: string, mountInfo: string | undefined): void {
  const mount = mountInfo === undefined ? otherDevice(folder) : mountsWithin(mountInfo, folder)[0];
  if (mount === undefined) return;
  const message = `Cannot delete ${path}, because ${mount} is a mount point. Unmount it and try again.`;
  throw Object.assign(new Error(message), { code: 'EBUSY', path: mount });
}

export interface Mount {
  readonly device: string;
  /** The mounted folder's path within its file system. */
  readonly root: string;
  readonly point: string;
  readonly type: string;
}

/** Parses the text of `/proc/PID/mountinfo`. */
export function parseMounts(mountInfo: string): Mount[] {
  const decode = (_: string, octal: string) => String.fromCharCode(Number.parseInt(octal, 8));
  return mountInfo.split('\n').map((line) => {
    const [, , device = '', root = '', point = ''] = line
      .split(' ', 5)
      .map((field) => field.replace(/\\([0-7]{3})/g, decode));
    return { device, root, point, type: / - (\S+)/.exec(line)?.[1] ?? '' };
  });
}

/** Returns the mount points in the text of `/proc/PID/mountinfo` that are at or below the folder. */
export function mountsWithin(mountInfo: string, folder: string): string[] {
  return parseMounts(mountInfo)
    .map(({ point }) => point)
    .filter((point) => point === folder || point.startsWith(`${folder}/`));
}

/** macOS has no mount table to read, but it has no bind mounts either, so every mount is another device. */
function otherDevice(folder: string): string | undefined {
  try {
    if (lstatSync(folder).dev !== lstatSync(dirname(folder)).dev) return folder;
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const found = entry.isDirectory() ? otherDevice(join(folder, entry.name)) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  } catch (error) {
    return ifGone(error);
  }
}
