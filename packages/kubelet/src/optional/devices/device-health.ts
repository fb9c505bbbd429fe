import type { PodStatus, ResourceStatus } from '@kubelab/api';
import type { ContainerSpec, PodObject } from '../../core/types.ts';

/** Where the devices of containers come from: device plugins, or drivers of dynamic resources. */
export interface DeviceSource {
  healthOf(pod: PodObject, container: ContainerSpec): readonly ResourceStatus[];
}

/** The status with the health of the devices that the pod's containers have. */
export function withDeviceHealth(
  status: PodStatus,
  pod: PodObject,
  sources: readonly DeviceSource[],
): PodStatus {
  const healthOf = (name: string) => {
    const spec = pod.spec.containers.find((container) => container.name === name);
    return spec === undefined ? [] : sources.flatMap((source) => source.healthOf(pod, spec));
  };
  const containerStatuses = status.containerStatuses?.map((one) => {
    const allocatedResourcesStatus = healthOf(one.name);
    return allocatedResourcesStatus.length === 0 ? one : { ...one, allocatedResourcesStatus };
  });
  return containerStatuses === undefined ? status : { ...status, containerStatuses };
}
