/** Extended resources, such as `example.com/gpu`, that a DeviceClass provides. */
import type { DeviceClass } from '../generated/types.ts';
import type { DeepReadonly } from './deep-readonly.ts';

/**
 * Every class also provides an implicit extended resource, named by this prefix followed by the class name.
 */
export const DEVICE_CLASS_RESOURCE_PREFIX = 'deviceclass.resource.kubernetes.io/';
/** Marks the claim that the scheduler creates for a pod's extended resources. */
export const EXTENDED_RESOURCE_CLAIM_ANNOTATION = 'resource.kubernetes.io/extended-resource-claim';

/**
 * Returns the class that provides an extended resource. If several classes provide it, the newest one wins.
 */
export function classForResource(
  name: string,
  classes: readonly DeepReadonly<DeviceClass>[],
): DeepReadonly<DeviceClass> | undefined {
  if (!name.includes('/')) return undefined;
  const implicit = classes.find(({ metadata }) => name === DEVICE_CLASS_RESOURCE_PREFIX + metadata.name);
  const [newest] = classes
    .filter(({ spec }) => spec.extendedResourceName === name)
    .toSorted(({ metadata: a }, { metadata: b }) => {
      if (a.creationTimestamp === b.creationTimestamp) return a.name < b.name ? -1 : 1;
      return a.creationTimestamp > b.creationTimestamp ? -1 : 1;
    });
  return implicit ?? newest;
}
