import { join } from 'node:path';
import { pathExists } from '@kubelab/component-base/path-exists';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import { namesIn, textOrEmpty } from '../files.ts';
import { runCommand } from '../machine/commands.ts';
import type { HostPathGuard } from './host-path.ts';
import { PodMounts, unmount } from './pod-mounts.ts';

const CSI = 'kubernetes.io~csi';

/**
 * Shows the folder of a claim among its pod's volumes, where backup tools look for it. Containers mount the
 * folder itself, unless the view has mount options. Upstream's plugins create the same bind mounts.
 */
export class VolumeViews {
  readonly #rootDir: string;
  readonly #guard: HostPathGuard;
  readonly #csi: PodMounts;
  /** `LocalDevices` unmounts these, together with its own. */
  readonly #local: PodMounts;

  constructor(rootDir: string, guard: HostPathGuard) {
    this.#rootDir = rootDir;
    this.#guard = guard;
    this.#csi = new PodMounts(rootDir, CSI);
    this.#local = new PodMounts(rootDir, 'kubernetes.io~local-volume');
  }

  showLabVolume(uid: string, volume: string, folder: string, options: readonly string[]): Promise<string> {
    return this.#csi.setUp(uid, join(volume, 'mount'), (view) => bind(folder, view, options));
  }

  /** Returns the view, if the folder can have one. */
  async showLocalVolume(
    uid: string,
    volume: string,
    folder: string,
    options: readonly string[],
  ): Promise<string | undefined> {
    // HOSTPATH-1: a view would reveal the protected paths in the folder, and whatever its mounts cover.
    const mounts = mountsWithin(await textOrEmpty('/proc/self/mountinfo'), folder.replace(/\/$/, ''));
    if (mounts.some((point) => point !== folder) || (await this.#guard.hiddenBelow(folder)).length > 0)
      return undefined;
    return this.#local.setUp(uid, volume, (view) => bind(folder, view, options));
  }

  /**
   * Unmounts the lab's volumes. The volumes of real CSI drivers have a record, and are left to their drivers.
   */
  async tearDown(uid: string): Promise<void> {
    const parent = join(this.#rootDir, 'pods', uid, 'volumes', CSI);
    const names = (await namesIn(parent)).filter((name) => !pathExists(join(parent, name, 'vol_data.json')));
    await unmount(names.map((name) => join(parent, name, 'mount')));
  }
}

/** The view is private, so that unmounting it cannot unmount anything in the folder. */
async function bind(folder: string, view: string, options: readonly string[]): Promise<void> {
  const words = options.length === 0 ? [] : ['-o', options.join(',')];
  await runCommand('mount', ['--bind', '--make-private', ...words, folder, view]);
}
