import { execFile } from 'node:child_process';
import { mkdir, realpath, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { ifMissing } from '@kubelab/component-base/errors';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import { namesIn, textOrEmpty } from '../files.ts';
import { runCommand } from '../machine/commands.ts';

/**
 * Manages the mount points that the kubelet itself creates in pod folders, for one volume plugin.
 * Invariants
 *   MOUNT-1  nothing below a mount is ever removed: only empty folders are deleted
 */
export class PodMounts {
  readonly #rootDir: string;
  readonly #plugin: string;

  /** `plugin` is upstream's folder name for the volume plugin, such as `kubernetes.io~nfs`. */
  constructor(rootDir: string, plugin: string) {
    this.#rootDir = rootDir;
    this.#plugin = plugin;
  }

  /** Creates and returns the volume's folder, and calls `mount` on it unless it is already a mount point. */
  async setUp(uid: string, volume: string, mount: (folder: string) => Promise<void>): Promise<string> {
    const folder = join(this.#folder(uid), volume);
    if (await isMounted(folder)) return folder;
    await mkdir(folder, { recursive: true, mode: 0o750 });
    await mount(folder);
    return folder;
  }

  async tearDown(uid: string): Promise<void> {
    const parent = this.#folder(uid);
    for (const name of await namesIn(parent)) {
      const folder = join(parent, name);
      if (await isMounted(folder)) await runCommand('umount', [folder]);
      await rmdir(folder); // MOUNT-1
    }
  }

  #folder(uid: string): string {
    return join(this.#rootDir, 'pods', uid, 'volumes', this.#plugin);
  }
}

async function isMounted(folder: string): Promise<boolean> {
  // Only the parent is resolved, because any access to the mount hangs if its NFS server is down.
  const parent = await realpath(dirname(folder)).catch(ifMissing);
  if (parent === undefined) return false;
  const point = join(parent, basename(folder));
  return mountsWithin(await textOrEmpty('/proc/self/mountinfo'), point).includes(point);
}

const run = promisify(execFile);

/** Mounts a tmpfs, whose files are never written to disk. Returns false if it was already mounted. */
export async function mountMemory(folder: string, sizeBytes?: number): Promise<boolean> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  if (await isMounted(folder)) return false;
  const size = sizeBytes === undefined ? [] : ['-o', `size=${sizeBytes}`];
  await run('mount', ['-t', 'tmpfs', ...size, 'tmpfs', folder]);
  return true;
}

export async function unmount(folder: string): Promise<void> {
  if (await isMounted(folder)) await run('umount', ['-l', folder]);
}
