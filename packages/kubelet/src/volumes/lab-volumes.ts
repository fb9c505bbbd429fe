import { mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type DeepReadonly, Node } from '@kubelab/api';
import { REMOVE_FOLDERS } from '@kubelab/api/node-data';
import type { KubeClient } from '@kubelab/client';
import { pathExists } from '@kubelab/component-base/path-exists';
import { mountsWithin, removeTree } from '@kubelab/component-base/remove-tree';
import { growFile } from './block-devices.ts';
import { detachLoop, detachLoops } from './loop-devices.ts';
import { setFolderMode } from './ownership.ts';
import { VolumeError } from './volume-error.ts';

/**
 * The drivers of the lab's built-in storage classes. `standard` uses a folder on one node, and `shared` uses
 * a folder that all nodes can access.
 */
const NODE_DRIVER = 'node.storage.kubelab.dev';
const SHARED_DRIVER = 'shared.storage.kubelab.dev';

/** The backing file of a raw block volume. */
const DEVICE_FILE = 'disk.img';
const LOST_DEVICE = /\/pvc-[0-9a-f-]+\/disk\.img \(deleted\)$/;
const NAME_MAX = 255;
const HANDLE = /^pvc-[0-9a-f-]+$/;

/** Where kind stores volumes. Its users mount a host folder there, so that the data outlasts the cluster. */
export const KIND_VOLUMES_DIR = '/var/local-path-provisioner';

export interface LabVolumesOptions {
  readonly nodeDir: string;
  /** If anything is mounted at this path, new volumes of the node are stored there. */
  readonly hostDir?: string | undefined;
  /** Absent if this node has no shared folder. */
  readonly sharedDir?: string | undefined;
}

interface VolumeUse {
  readonly groupId?: number | undefined;
  /** Set for a raw block volume. */
  readonly deviceBytes?: number | undefined;
  readonly claim?: { readonly namespace?: string | undefined; readonly name: string };
}

/**
 * Deletes the volume folders listed in the Node's `REMOVE_FOLDERS` annotation, and then updates the
 * annotation to list only the remaining entries.
 */
export async function cleanFolders(
  client: KubeClient,
  volumes: LabVolumes,
  node: DeepReadonly<Node>,
): Promise<void> {
  const asked = node.metadata.annotations?.[REMOVE_FOLDERS];
  if (asked === undefined) return;
  const left = await volumes.remove(asked);
  if (left === asked) return;
  const { name, uid, resourceVersion } = node.metadata;
  // The resourceVersion makes the patch fail if the Node has changed. The next pass then handles any entries
  // that were added to the annotation in the meantime.
  const annotations = { [REMOVE_FOLDERS]: left === '' ? null : left };
  const patch = { metadata: { uid, resourceVersion, annotations } };
  await client.patch(Node, { name }, patch, { type: 'merge' });
}

/**
 * The folders that back volumes of the lab's own storage classes. They are created when a pod mounts them for
 * the first time, and outlive the pod, the kubelet and the node.
 * Invariants
 *   LABVOL-1  a volume handle never resolves to a path outside its driver's folder
 *   LABVOL-2  nothing in `hostDir` is ever deleted, because `reset` and `remove` delete claims too
 */
export class LabVolumes {
  readonly #options: LabVolumesOptions;

  constructor(options: LabVolumesOptions) {
    this.#options = options;
  }

  /**
   * Creates a lab volume if necessary and returns its path. Returns undefined if the volume belongs to
   * another driver.
   */
  async setUp(
    { driver, volumeHandle }: { readonly driver: string; readonly volumeHandle: string },
    { groupId, deviceBytes, claim }: VolumeUse = {},
  ): Promise<string | undefined> {
    const { nodeDir, sharedDir } = this.#options;
    if (driver !== NODE_DRIVER && driver !== SHARED_DRIVER) return undefined;
    const parent = driver === NODE_DRIVER ? nodeDir : sharedDir;
    if (parent === undefined) throw new VolumeError('this node has no shared folder for lab volumes');
    if (!HANDLE.test(volumeHandle))
      throw new VolumeError(`volume handle "${volumeHandle}" does not belong to a lab volume`); // LABVOL-1

    const own = join(parent, volumeHandle);
    // A volume from before the mount was added stays where it is. kind has no block volumes.
    const mayBeOnHost = driver === NODE_DRIVER && deviceBytes === undefined && !pathExists(own);
    const folder = (mayBeOnHost ? await this.#onHost(volumeHandle, claim) : undefined) ?? own;
    const made = await mkdir(folder, { recursive: true });
    if (deviceBytes !== undefined) {
      await growFile(join(folder, DEVICE_FILE), deviceBytes);
      return join(folder, DEVICE_FILE);
    }
    if (made !== undefined) setFolderMode(folder, 0o777, groupId);
    // An fsGroup only adds permissions, and keeps the owner that an earlier pod has set.
    else if (groupId !== undefined)
      setFolderMode(folder, ((await stat(folder)).mode & 0o7777) | 0o770, groupId);
    return folder;
  }

  /**
   * Returns the volume's folder in `hostDir`, if that is mounted. As in kind, it is named after the first
   * claim.
   */
  async #onHost(handle: string, claim: VolumeUse['claim']): Promise<string | undefined> {
    const { hostDir } = this.#options;
    if (hostDir === undefined || claim === undefined) return undefined;
    if (!mountsWithin(await readFile('/proc/self/mountinfo', 'utf8'), hostDir).includes(hostDir))
      return undefined;

    const existing = (await readdir(hostDir)).find((name) => name.startsWith(`${handle}_`));
    return join(hostDir, existing ?? `${handle}_${claim.namespace}_${claim.name}`.slice(0, NAME_MAX));
  }

  /** Detaches the loop devices that the nodes of an earlier lab left behind. */
  static async forgetDevices(): Promise<void> {
    await detachLoops((file) => LOST_DEVICE.test(file));
  }

  /**
   * Removes the folders that the annotation lists. Returns the remaining entries, separated by commas: those
   * that are invalid or that this node cannot handle.
   */
  async remove(annotation: string): Promise<string> {
    const { nodeDir, sharedDir } = this.#options;
    const left: string[] = [];
    for (const entry of annotation.split(',').filter((text) => text !== '')) {
      const [kind, handle = '', ...rest] = entry.split('/');
      const parent = kind === 'node' ? nodeDir : kind === 'shared' ? sharedDir : undefined;
      if (parent === undefined || rest.length > 0 || !HANDLE.test(handle)) left.push(entry);
      else {
        const file = join(parent, handle, DEVICE_FILE);
        if (pathExists(file)) await detachLoop(file);
        await removeTree(join(parent, handle));
      }
    }
    return left.join(',');
  }
}
