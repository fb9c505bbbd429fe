/** Warns about volumes whose files will be lost, or will not have the effect that the pod expects. */
import { readdir, readFile } from 'node:fs/promises';
import { harmless } from '@kubelab/component-base/errors';
import { mountsWithin } from '@kubelab/component-base/remove-tree';
import type { KubeletContext } from '../context.ts';
import { type PodObject, podContainers, type VolumeSpec } from '../core/types.ts';
import { contains } from './host-path.ts';

/** The root file system of a `netns` node consists of several overlays with this source. */
const NODE_OVERLAY = ' - overlay kubelab-node ';

/** `path` is the volume's real path on the node. */
export type PathWarner = (pod: PodObject, volume: VolumeSpec, path: string) => Promise<void>;

export function lostPathWarner(
  event: KubeletContext['event'],
  explanation: string,
  mountTable = '/proc/self/mountinfo',
): PathWarner {
  return async (pod, volume, path) => {
    if (!isWritable(pod, volume) || !isOnRoot(await readFile(mountTable, 'utf8'), path)) return;
    event(pod, 'Warning', 'HostPathNotKept', `Volume "${volume.name}" writes to ${path}, ${explanation}`);
  };
}

/** Warns a pod that installs a CNI plugin. Use this for the Docker runtime, which never calls one. */
export function cniPathWarner(event: KubeletContext['event']): PathWarner {
  return async (pod, volume, path) => {
    if (!isWritable(pod, volume) || !['/etc/cni', '/opt/cni'].some((cni) => contains(cni, path))) return;
    const message =
      `Volume "${volume.name}" mounts ${path}, but this node's Docker runtime does not call CNI plugins. ` +
      'To use one, create the lab with --runtime containerd';
    event(pod, 'Warning', 'CNIPluginIgnored', message);
  };
}

/** The folders in which Docker Desktop's node sees the user's files. */
const USER_FOLDER = /^\/(Users|home|host_mnt|mnt\/[a-z]|run\/desktop\/mnt\/host)\/[^/]/;

/** Warns a pod that probably expects the user's files, but gets an empty folder. */
export function userPathWarner(event: KubeletContext['event'], folders = USER_FOLDER): PathWarner {
  return async (pod, volume, path) => {
    if (!folders.test(path)) return;
    const entries = await readdir(path).catch(harmless('only a warning depends on it, and it may be a file'));
    if (entries?.length !== 0) return;
    const message =
      `Volume "${volume.name}" mounts ${path}, which is an empty folder on the node. ` +
      'A node only sees the folders of your machine that are in its "mounts" (docs/reference/configuration.md)';
    event(pod, 'Warning', 'HostPathEmpty', message);
  };
}

function isWritable(pod: PodObject, { name, persistentVolumeClaim }: VolumeSpec): boolean {
  if (persistentVolumeClaim?.readOnly === true) return false;
  return podContainers(pod).some(
    ({ spec: { volumeMounts = [], volumeDevices = [] } }) =>
      volumeMounts.some((mount) => mount.name === name && mount.readOnly !== true) ||
      volumeDevices.some((device) => device.name === name),
  );
}

/** Reports whether the innermost mount that contains the path is part of the root file system. */
function isOnRoot(mountInfo: string, path: string): boolean {
  let innermost = { point: '/', line: '' };
  for (const line of mountInfo.split('\n')) {
    const [point] = mountsWithin(line, '');
    if (point && contains(point, path) && contains(innermost.point, point)) innermost = { point, line };
  }
  return innermost.point === '/' || innermost.line.includes(NODE_OVERLAY);
}
