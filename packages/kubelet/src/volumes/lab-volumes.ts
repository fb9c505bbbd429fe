import { mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type DeepReadonly, Node } from '@kubelab/api';
import { REMOVE_FOLDERS } from '@kubelab/api/node-data';
import type { KubeClient } from '@kubelab/client';
import { pathExists } from '@kubelab/component-base/path-exists';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { growFile } from './block-devices.ts';
import { detachLoop, detachLoops } from './loop-devices.ts';
import { setFolderMode } from './ownership.ts';
import { VolumeError } from './volume-error.ts';

/**
 * The drivers of the lab's built-in storage classes. `standard` uses a folder on one node, and `shared` uses a folder that all nodes can
 * access.
 */
const NODE_DRIVER = 'node.storage.kubelab.dev';
const SHARED_DRIVER = 'shared.storage.kubelab.dev';

/** The backing file of a raw block volume. */
const DEVICE_FILE = 'disk.img';
const LOST_DEVICE = /\/pvc-[0-9a-f-]+\/disk\.img \(deleted\)$/;
const HANDLE = /^pvc-[0-9a-f-]+$/;

export interface LabVolumesOptions {
  readonly nodeDir: string;
  /** Absent if this node has no shared folder. */
  readonly sharedDir?: string | undefined;
}

/**
 * Deletes the volume folders listed in the Node's `REMOVE_FOLDERS` annotation, and then updates the annotation to list only the remaining
 * entries.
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
  // The resourceVersion makes the patch fail if the Node has changed. The next pass then handles any entries that were added to the
  // annotation in the meantime.
  const annotations = { [REMOVE_FOLDERS]: left === '' ? null : left };
  const patch = { metadata: { uid, resourceVersion, annotations } };
  await client.patch(Node, { name }, patch, { type: 'merge' });
}

/**
 * The folders that back volumes of the lab's own storage classes. They are created when a pod mounts them for the first time, and outlive
 * the pod, the kubelet and the node.
 * Invariants
 *   LABVOL-1  a volume handle never resolves to a path outside its driver's folder
 */
export class LabVolumes {
  readonly #options: LabVolumesOptions;

  constructor(options: LabVolumesOptions) {
    this.#options = options;
  }

  /** Creates a lab volume if necessary and returns its path. Returns undefined if the volume belongs to another driver. */
  async setUp(
    { driver, volumeHandle }: { readonly driver: string; readonly volumeHandle: string },
    { groupId, deviceBytes }: { groupId?: number | undefined; deviceBytes?: number | undefined } = {},
  ): Promise<string | undefined> {
    const { nodeDir, sharedDir } = this.#options;
    if (driver !== NODE_DRIVER && driver !== SHARED_DRIVER) return undefined;
    const parent = driver === NODE_DRIVER ? nodeDir : sharedDir;
    if (parent === undefined) throw new VolumeError('this node has no shared folder for lab volumes');
    if (!HANDLE.test(volumeHandle))
      throw new VolumeError(`volume handle "${volumeHandle}" does not belong to a lab volume`); // LABVOL-1
    const folder = join(parent, volumeHandle);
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

  /** Detaches the loop devices that the nodes of an earlier lab left behind. */
  static async forgetDevices(): Promise<void> {
    await detachLoops((file) => LOST_DEVICE.test(file));
  }

  /**
   * Removes the folders that the annotation lists. Returns the remaining entries, separated by commas: those that are invalid or that this
   * node cannot handle.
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
