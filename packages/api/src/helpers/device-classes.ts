/** Extended resources, such as `example.com/gpu`, that a DeviceClass provides. */
import type { DeviceClass } from '../generated/types.ts';
import type { DeepReadonly } from './deep-readonly.ts';

/** Every class also provides its devices under this prefix and its own name. */
export const DEVICE_CLASS_RESOURCE_PREFIX = 'deviceclass.resource.kubernetes.io/';
/** Marks the claim that the scheduler creates for a pod's extended resources. */
export const EXTENDED_RESOURCE_CLAIM_ANNOTATION = 'resource.kubernetes.io/extended-resource-claim';

/** The class for an extended resource. If several have its name, the newest one counts. */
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
