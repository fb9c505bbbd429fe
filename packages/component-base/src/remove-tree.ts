/** Recursive deletion that never reaches into a mount, such as a user's folder or an NFS volume. */
import { lstatSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

/** Like `rm -rf`, but fails with EBUSY and deletes nothing if anything is mounted at or below the path. */
export async function removeTree(path: string): Promise<void> {
  rejectMounts(path);
  await rm(path, { recursive: true, force: true });
}

export function removeTreeSync(path: string): void {
  rejectMounts(path);
  rmSync(path, { recursive: true, force: true });
}

function rejectMounts(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  const folder = realpathSync(path);
  const mount =
    process.platform === 'linux'
      ? mountsWithin(readFileSync('/proc/self/mountinfo', 'utf8'), folder)[0]
      : otherDevice(folder, lstatSync(join(folder, '..')).dev);
  if (mount === undefined) return;
  const message = `Cannot delete ${path}, because ${mount} is a mount point. Unmount it and try again.`;
  throw Object.assign(new Error(message), { code: 'EBUSY', path: mount });
}

/** Returns the mount points in the text of `/proc/PID/mountinfo` that are at or below the folder. */
export function mountsWithin(mountInfo: string, folder: string): string[] {
  const decode = (_: string, octal: string) => String.fromCharCode(Number.parseInt(octal, 8));
  return mountInfo
    .split('\n')
    .map((line) => (line.split(' ')[4] ?? '').replace(/\\([0-7]{3})/g, decode))
    .filter((point) => point === folder || point.startsWith(`${folder}/`));
}

/** macOS has no mount table to read, but it has no bind mounts either, so every mount is another device. */
function otherDevice(folder: string, device: number): string | undefined {
  if (lstatSync(folder).dev !== device) return folder;
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const found = entry.isDirectory() ? otherDevice(join(folder, entry.name), device) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}
