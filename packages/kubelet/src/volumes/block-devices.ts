import { appendFile, mkdir, readlink, realpath, rm, stat, symlink, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { namesIn } from '../files.ts';
import { runCommand } from '../machine/commands.ts';
import { detachLoop, loopDevice, loopOf } from './loop-devices.ts';
import { VolumeError } from './volume-error.ts';

/**
 * Raw block volumes. A host device is passed to the container directly, and a file is attached to a loop
 * device first.
 */
export class BlockDevices {
  /** The kubelet's `--root-dir`. The devices of a pod are recorded below `pods/<uid>/volumeDevices`. */
  readonly #rootDir: string;
  /** Serializes looking up and creating a file's loop device. */
  readonly #turn = new Semaphore(1);

  constructor(rootDir: string) {
    this.#rootDir = rootDir;
  }

  /**
   * Returns the block device for a path: the path itself if it is a device, or a loop device if it is a file.
   */
  async open(uid: string, volume: string, path: string): Promise<string> {
    const file = await realpath(path);
    const info = await stat(file);
    if (info.isBlockDevice()) return file;
    if (!info.isFile()) throw new VolumeError(`${path} is neither a block device nor a file`);
    const folder = this.#folder(uid);
    await mkdir(folder, { recursive: true, mode: 0o750 });
    await rm(join(folder, volume), { force: true });
    await symlink(file, join(folder, volume));
    return this.#turn.run(() => loopDevice(file));
  }

  /** Releases the devices of a pod. */
  async close(uid: string): Promise<void> {
    const files = await this.#filesOf(uid);
    if (files.length === 0) return;
    await this.#turn.run(async () => {
      const used = new Set(await this.#filesOfOthers(uid));
      for (const file of files) if (!used.has(file)) await detachLoop(file); // BLOCK-1
      // The records are deleted last, so that a failed step is retried.
      await removeTree(this.#folder(uid));
    });
  }

  async #filesOfOthers(own: string): Promise<string[]> {
    const uids = (await namesIn(join(this.#rootDir, 'pods'))).filter((uid) => uid !== own);
    return (await Promise.all(uids.map((uid) => this.#filesOf(uid)))).flat();
  }

  async #filesOf(uid: string): Promise<string[]> {
    const folder = this.#folder(uid);
    const names = await namesIn(folder);
    return Promise.all(names.map((name) => readlink(join(folder, name))));
  }

  #folder(uid: string): string {
    return join(this.#rootDir, 'pods', uid, 'volumeDevices');
  }
}

/** Creates or extends a sparse file of this size, to back a device. */
export async function growFile(path: string, bytes: number): Promise<void> {
  await appendFile(path, '', { mode: 0o600 });
  if ((await stat(path)).size >= bytes) return;
  await truncate(path, bytes);
  const device = await loopOf(path).catch(ifMissing); // without losetup, there are no loop devices
  if (device !== undefined) await runCommand('losetup', ['--set-capacity', device]);
}
