import type { NFSVolumeSource } from '@kubelab/api';
import { errorMessage } from '@kubelab/component-base';
import { runCommand } from '../machine/commands.ts';
import { isInUserNamespace } from '../machine/user-namespace.ts';
import { PodMounts } from './pod-mounts.ts';
import { VolumeError } from './volume-error.ts';

type MountShare = (folder: string, share: NFSVolumeSource, options: readonly string[]) => Promise<void>;

/**
 * Mounts NFS shares for each pod. If `mount` is undefined, as on a hollow node, the volumes are empty
 * folders.
 */
export class NfsVolumes {
  readonly #mounts: PodMounts;

  readonly #mount: MountShare | undefined;

  constructor(rootDir: string, mount: MountShare | undefined) {
    this.#mount = mount;
    this.#mounts = new PodMounts(rootDir, 'kubernetes.io~nfs');
  }

  setUp(uid: string, name: string, share: NFSVolumeSource, mountOptions: readonly string[]): Promise<string> {
    return this.#mounts.setUp(uid, name, async (folder) => this.#mount?.(folder, share, mountOptions));
  }

  tearDown(uid: string): Promise<void> {
    return this.#mounts.tearDown(uid);
  }
}

/** Mounts an NFS share with the machine's `mount.nfs`. */
export async function mountShare(
  folder: string,
  share: NFSVolumeSource,
  mountOptions: readonly string[],
): Promise<void> {
  const options = [...mountOptions, ...(share.readOnly === true ? ['ro'] : [])];
  const source = `${share.server.includes(':') ? `[${share.server}]` : share.server}:${share.path}`;
  const flags = options.length === 0 ? [] : ['-o', options.join(',')];
  try {
    await runCommand('mount.nfs', [source, folder, ...flags]);
  } catch (error) {
    if (await isInUserNamespace())
      throw new VolumeError(
        `cannot mount ${source}: NFS mounts are not available on a rootless container engine`,
      );
    if ((error as NodeJS.ErrnoException).code === 'ENOENT')
      throw new VolumeError(
        `cannot mount ${source}: this node has no mount.nfs; install the package nfs-common (nfs-utils) on it`,
      );
    throw new VolumeError(`mounting ${source} failed: ${errorMessage(error)}`);
  }
}
