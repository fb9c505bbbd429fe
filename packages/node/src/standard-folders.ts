/**
 * Gives a node the folders of a kubeadm node. They are stored in its data folder, so they survive a restart.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { DOCKER_DIR, KUBELET_DIR } from '@kubelab/lab/plan';
import { movePluginFolder } from './migrations.ts';

/**
 * Creates the folders, and returns each with the path at which it must be mounted. On a `netns` node, these
 * mounts also hide the folders of the host's engine.
 */
export async function createStandardFolders(data: string, nodeName: string): Promise<Map<string, string>> {
  await movePluginFolder(data);

  // Add-ons mount these with `type: Directory`, before any pod exists. Backup tools also expect a folder for
  // each mirror pod, and the pods that represent the node's own processes have the node's name as their ID.
  for (const folder of [
    'kubelet/plugins',
    `kubelet/pods/${nodeName}`,
    'docker/containers',
    'containerd/root',
  ])
    await mkdir(join(data, folder), { recursive: true });

  return new Map([
    [join(data, 'kubelet'), KUBELET_DIR],
    [join(data, 'docker'), DOCKER_DIR],
    [join(data, 'containerd/root'), '/var/lib/containerd'],
  ]);
}
