/** Warns about volumes that will not have the effect that the pod expects. */
import { readdir } from 'node:fs/promises';
import { canWriteTo } from '@kubelab/api/node-data';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import type { PodObject, VolumeSpec } from '../core/types.ts';
import { contains } from './host-path.ts';

/** `path` is the volume's real path on the node. */
export type PathWarner = (pod: PodObject, volume: VolumeSpec, path: string) => Promise<void>;

/** Warns a pod that installs a CNI plugin. Use this for the Docker runtime, which never calls one. */
export function cniPathWarner(event: KubeletContext['event']): PathWarner {
  return async (pod, volume, path) => {
    if (!canWriteTo(pod.spec, volume.name) || !['/etc/cni', '/opt/cni'].some((cni) => contains(cni, path)))
      return;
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
