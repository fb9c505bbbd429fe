import { podContainers, type PodObject, type VolumeSpec } from './types.ts';

/** Returns the volumes that a container mounts or uses as a block device. As in upstream, the kubelet ignores a pod's other volumes. */
export function usedVolumes(pod: PodObject): VolumeSpec[] {
  const uses = podContainers(pod).flatMap(({ spec }) => [
    ...(spec.volumeMounts ?? []),
    ...(spec.volumeDevices ?? []),
  ]);
  return (pod.spec.volumes ?? []).filter((volume) => uses.some(({ name }) => name === volume.name));
}
