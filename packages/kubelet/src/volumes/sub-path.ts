/** Resolves and creates the paths inside a volume that mounts need. */
import { constants, existsSync, mkdirSync } from 'node:fs';
import { mkdir, open, realpath, stat } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import type { Mount } from '../core/runtime.ts';
import { contains } from './host-path.ts';
import { VolumeError } from './volume-error.ts';

/** VOL-2 */
export async function subPathIn(volume: string, subPath: string): Promise<string> {
  if (subPath === '') return volume;
  if (subPath.startsWith('/') || subPath.split('/').includes('..')) {
    throw new VolumeError(`subPath "${subPath}" must stay within its volume`);
  }
  const path = join(volume, subPath);
  const root = await realpath(volume);
  // Resolve symlinks in the longest existing prefix of the path first, so that no folder is created outside
  // the volume.
  let existing = path;
  let real = await realpath(existing).catch(ifMissing);
  while (real === undefined) {
    existing = join(existing, '..');
    real = await realpath(existing).catch(ifMissing);
  }
  if (!contains(root, real)) throw new VolumeError(`subPath "${subPath}" must stay within its volume`);
  if (existing === path) return real;
  // New folders get the mode of the volume's root, regardless of the umask.
  const mode = (await stat(root)).mode & 0o7777;
  for (const name of relative(existing, path).split('/')) {
    real = join(real, name);
    await mkdir(real, { recursive: true });
    const folder = await open(real, constants.O_DIRECTORY | constants.O_NOFOLLOW);
    try {
      await folder.chmod(mode);
    } finally {
      await folder.close();
    }
  }
  return path;
}

/**
 * Creates the mount points of the mounts inside `outer`, which the runtime cannot do in a read-only volume.
 */
export function createMountPoints(outer: Mount, mounts: readonly Mount[]): void {
  const inner = mounts
    .map(({ containerPath }) => containerPath)
    .filter((path) => path !== outer.containerPath && contains(outer.containerPath, path));
  for (const path of inner) {
    const point = join(outer.hostPath, relative(outer.containerPath, path));
    if (!existsSync(point)) mkdirSync(point, { recursive: true, mode: 0o755 });
  }
}
