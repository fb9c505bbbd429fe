/** Which devices a container gets. Pure; upstream: `devicemanager/manager.go`. */
import { amountOf } from '@kubelab/api';
import { podContainers, type PodObject } from '../../../core/types.ts';

export interface DeviceWish {
  readonly container: string;
  readonly resource: string;
  readonly count: number;
  /** Later containers of the pod may have the same devices: this one has ended by then. */
  readonly isPassedOn: boolean;
}

/** The devices of plugins that the pod's containers request, in the order in which the containers start. */
export function deviceWishes(pod: PodObject, isServed: (resource: string) => boolean): DeviceWish[] {
  return podContainers(pod).flatMap(({ spec, kind }) =>
    Object.entries(spec.resources?.limits ?? {}).flatMap(([resource, quantity]) => {
      const count = kind !== 'ephemeral' && isServed(resource) ? amountOf(resource, quantity) : 0;
      return count === 0 ? [] : [{ container: spec.name, resource, count, isPassedOn: kind === 'init' }];
    }),
  );
}

export interface DeviceChoice {
  readonly count: number;
  readonly healthy: ReadonlySet<string>;
  /** Other pods, and other containers of this one, have them. */
  readonly taken: ReadonlySet<string>;
  /** Init containers of the pod had them: they are given on before others are taken. */
  readonly passedOn: ReadonlySet<string>;
}

/** Throws when there are not enough. */
export function chooseDevices(resource: string, { count, healthy, taken, passedOn }: DeviceChoice): string[] {
  const reused = [...passedOn].filter((id) => healthy.has(id)).slice(0, count);
  const free = freeDevices({ healthy, taken, passedOn });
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

export function freeDevices({ healthy, taken, passedOn }: Omit<DeviceChoice, 'count'>): string[] {
  return [...healthy].filter((id) => !taken.has(id) && !passedOn.has(id)).toSorted();
}
