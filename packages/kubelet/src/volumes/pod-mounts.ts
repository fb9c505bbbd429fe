import { mkdir, realpath, rmdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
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
  /** The set-ups in progress. Two volumes of a pod share a folder if they use the same claim. */
  readonly #running = new Map<string, Promise<void>>();

  /** `plugin` is upstream's folder name for the volume plugin, such as `kubernetes.io~nfs`. */
  constructor(rootDir: string, plugin: string) {
    this.#rootDir = rootDir;
    this.#plugin = plugin;
  }

  /** Creates and returns the volume's folder, and calls `mount` on it unless it is already a mount point. */
  async setUp(uid: string, volume: string, mount: (folder: string) => Promise<void>): Promise<string> {
    const folder = join(this.#folder(uid), volume);
    const mountOnce = async () => {
      if (await isMounted(folder)) return;
      await mkdir(folder, { recursive: true, mode: 0o750 });
      await mount(folder);
    };

    const running = this.#running.get(folder) ?? mountOnce().finally(() => this.#running.delete(folder));
    this.#running.set(folder, running);
    await running;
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

export async function isMounted(folder: string): Promise<boolean> {
  // Only the parent is resolved, because any access to the mount hangs if its NFS server is down.
  const parent = await realpath(dirname(folder)).catch(ifMissing);
  if (parent === undefined) return false;
  const point = join(parent, basename(folder));
  return mountsWithin(await textOrEmpty('/proc/self/mountinfo'), point).includes(point);
}

/** Mounts a tmpfs, whose files are never written to disk. Returns false if it was already mounted. */
export async function mountMemory(folder: string, sizeBytes?: number): Promise<boolean> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  if (await isMounted(folder)) return false;
  const size = sizeBytes === undefined ? [] : ['-o', `size=${sizeBytes}`];
  await runCommand('mount', ['-t', 'tmpfs', ...size, 'tmpfs', folder]);
  return true;
}

/** Unmounts whatever is mounted exactly on these folders. */
export async function unmount(folders: readonly string[]): Promise<void> {
  const mounted = [];
  for (const folder of folders) if (await isMounted(folder)) mounted.push(folder);
  if (mounted.length > 0) await runCommand('umount', ['-l', ...mounted]);
}
