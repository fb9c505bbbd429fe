import { stat } from 'node:fs/promises';
import { errorMessage } from '@kubelab/component-base';
import { expecting } from '@kubelab/component-base/errors';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { runCommand } from '../machine/commands.ts';
import { loopDevice, updateLoopSize } from './loop-devices.ts';
import { PodMounts } from './pod-mounts.ts';
import { VolumeError } from './volume-error.ts';

const DEFAULT_TYPE = 'ext4';

export interface LocalDevice {
  /** The path of a block device or a disk image file. */
  readonly path: string;
  readonly fsType?: string | undefined;
  readonly isReadOnly: boolean;
  readonly mountOptions: readonly string[];
}

/** Mounts the devices that back `local` volumes. An empty device is formatted first. */
export class LocalDevices {
  readonly #mounts: PodMounts;
  /** Without this lock, two pods that start together would both find the device empty. */
  readonly #turn = new Semaphore(1);

  constructor(rootDir: string) {
    this.#mounts = new PodMounts(rootDir, 'kubernetes.io~local-volume');
  }

  static async isDevice(path: string): Promise<boolean> {
    const info = await stat(path).catch(expecting('ENOENT', 'ENOTDIR'));
    return info !== undefined && (info.isBlockDevice() || info.isFile());
  }

  setUp(uid: string, volume: string, source: LocalDevice): Promise<string> {
    return this.#turn.run(() => this.#mounts.setUp(uid, volume, (folder) => mountDevice(folder, source)));
  }

  tearDown(uid: string): Promise<void> {
    return this.#mounts.tearDown(uid);
  }
}

async function mountDevice(folder: string, source: LocalDevice): Promise<void> {
  const { path, isReadOnly, mountOptions } = source;
  const fsType = source.fsType || DEFAULT_TYPE;
  const isFile = (await stat(path)).isFile();
  const device = isFile ? await loopDevice(path) : path;
  try {
    if ((await contentOf(device)) === '') {
      if (isReadOnly)
        throw new VolumeError(`${path} has no file system, and cannot be formatted for a read-only mount`);
      await runCommand(`mkfs.${fsType}`, [...(QUIET[fsType] ?? []), device]);
    }
    const options = [...mountOptions, ...(isReadOnly ? ['ro'] : [])];
    await runCommand('mount', [...(options.length === 0 ? [] : ['-o', options.join(',')]), device, folder]);
  } catch (error) {
    if (error instanceof VolumeError) throw error;
    throw new VolumeError(`${path} cannot be mounted as ${fsType}: ${errorMessage(error)}`);
  } finally {
    // Detaching a mounted loop device is deferred: the kernel detaches it once it is unmounted.
    if (isFile) await runCommand('losetup', ['--detach', device]);
  }
}

/** Expands the file system that is mounted on `folder` to the size of its device. */
export async function expandFileSystem(folder: string): Promise<void> {
  const mount = await runCommand('findmnt', ['--noheadings', '--output', 'SOURCE,FSTYPE', folder]);
  const [device = '', fsType = ''] = mount.split(/\s+/);
  await updateLoopSize(device);
  if (fsType === 'xfs') await runCommand('xfs_growfs', ['-d', folder]);
  else if (fsType === 'ext3' || fsType === 'ext4') await runCommand('resize2fs', [device]);
  else throw new VolumeError(`cannot expand a file system of type ${fsType}`);
}

/** Options that make mkfs run without prompting (`-F`) and reserve no blocks for root (`-m0`). */
const QUIET: Readonly<Record<string, readonly string[]>> = {
  ext3: ['-F', '-m0'],
  ext4: ['-F', '-m0'],
};

/**
 * Returns the type of the file system or partition table on a device, or an empty string if the device is
 * blank.
 */
async function contentOf(device: string): Promise<string> {
  // Exit code 2 means that nothing was found, in which case there is no output.
  const script = 'blkid -p -s TYPE -s PTTYPE -o export "$1" || [ $? = 2 ]';
  return (await runCommand('sh', ['-c', script, 'sh', device])).trim();
}
