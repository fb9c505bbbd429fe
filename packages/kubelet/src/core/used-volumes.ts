import { type ContainerSpec, podContainers, type PodObject, type VolumeSpec } from './types.ts';

/**
 * Returns the volumes that a container mounts or uses as a block device. As in upstream, the kubelet ignores
 * a pod's other volumes.
 */
export function usedVolumes(pod: PodObject): VolumeSpec[] {
  return (pod.spec.volumes ?? []).filter(({ name }) => containersUsing(pod, name).length > 0);
}

export function containersUsing(pod: PodObject, volume: string): ContainerSpec[] {
  return podContainers(pod)
    .map(({ spec }) => spec)
    .filter(({ volumeMounts = [], volumeDevices = [] }) =>
      [...volumeMounts, ...volumeDevices].some(({ name }) => name === volume),
    );
}
