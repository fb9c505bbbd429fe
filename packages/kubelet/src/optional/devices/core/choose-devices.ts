/** Chooses the devices that a container gets. Upstream: `devicemanager/manager.go`. */
import { amountOf } from '@kubelab/api';
import { podContainers, type PodObject } from '../../../core/types.ts';

export interface DeviceDemand {
  readonly container: string;
  readonly resource: string;
  readonly count: number;
  /**
   * True for a regular init container. It exits before the next containers start, so they can reuse its
   * devices.
   */
  readonly isReusable: boolean;
}

/** Lists the pod's requests for device plugin resources, in the order in which its containers start. */
export function deviceDemands(pod: PodObject, isServed: (resource: string) => boolean): DeviceDemand[] {
  return podContainers(pod).flatMap(({ spec, kind }) =>
    Object.entries(spec.resources?.limits ?? {}).flatMap(([resource, quantity]) => {
      const count = kind !== 'ephemeral' && isServed(resource) ? amountOf(resource, quantity) : 0;
      return count === 0 ? [] : [{ container: spec.name, resource, count, isReusable: kind === 'init' }];
    }),
  );
}

export interface DeviceChoice {
  readonly count: number;
  readonly healthy: ReadonlySet<string>;
  /** Devices that are assigned to other pods, or to other containers of this pod. */
  readonly taken: ReadonlySet<string>;
  /** Devices of the pod's init containers, which are reused before others are allocated. */
  readonly reusable: ReadonlySet<string>;
}

/** Chooses `count` healthy devices, starting with reusable ones. Throws if there are not enough. */
export function chooseDevices(resource: string, { count, healthy, taken, reusable }: DeviceChoice): string[] {
  const reused = [...reusable].filter((id) => healthy.has(id)).slice(0, count);
  const free = freeDevices({ healthy, taken, reusable });
  const missing = count - reused.length;
  if (missing > free.length) {
    throw new Error(
      healthy.size === 0
        ? `no healthy devices present; cannot allocate unhealthy devices ${resource}`
        : `requested number of devices unavailable for ${resource}. Requested: ${missing}, Available: ${free.length}`,
    );
  }
  return [...reused, ...free.slice(0, missing)];
}

export function freeDevices({ healthy, taken, reusable }: Omit<DeviceChoice, 'count'>): string[] {
  return [...healthy].filter((id) => !taken.has(id) && !reusable.has(id)).toSorted();
}
