/**
 * How objects count for a ResourceQuota. Used by the API server when objects are created, and by the controller that recalculates the usage
 * (upstream: `pkg/quota/v1/evaluator`).
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type {
  PersistentVolumeClaim,
  Pod,
  ResourceClaim,
  ResourceQuota,
  ScopedResourceSelectorRequirement,
  Service,
} from '../generated/types.ts';
import type { DeepReadonly } from '../helpers/deep-readonly.ts';
import { claimUsage, CLASS_MARK } from '../kinds/core/persistent-volume-claim/quota.ts';
import {
  isPodResource,
  matchesName,
  missingResources,
  podMatchesScope,
  podUsage,
} from '../kinds/core/pod/quota.ts';
import { serviceUsage } from '../kinds/core/service/quota.ts';
import { DEVICES_MARK, deviceUsage } from '../kinds/resource/resource-claim/quota.ts';
import type { KubeObject } from '../meta.ts';
import type { MutableResourceList } from './resource-list.ts';

export * from './resource-list.ts';

type Seen = DeepReadonly<KubeObject>;

/** These are also counted by their plain names, as in the first version of quotas. */
const PLAIN_NAMES = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
]);
/** Events are not counted, because a full quota must not prevent them. */
const UNCOUNTED = new Set(['events', 'events.events.k8s.io']);

export function isCounted(resource: NamedResource): boolean {
  return !UNCOUNTED.has(qualifiedResource(resource));
}

/** Whether an update can increase the usage. All other objects are only counted when they are created. */
export function countsUpdates(resource: NamedResource, subresource: string): boolean {
  const name = qualifiedResource(resource);
  if (name === 'pods') return subresource === 'resize';
  return subresource === '' && (name === 'services' || name === 'persistentvolumeclaims');
}

/** The usage of the object, by every name that a quota may have. */
export function quotaUsage(resource: NamedResource, object: Seen, nowMs: number): MutableResourceList {
  const name = qualifiedResource(resource);
  if (name === 'pods') return podUsage(object as DeepReadonly<Pod>, nowMs);
  const usage: MutableResourceList = { [`count/${name}`]: '1' };
  if (PLAIN_NAMES.has(name)) usage[name] = '1';
  if (name === 'services') Object.assign(usage, serviceUsage(object as DeepReadonly<Service>));
  if (name === 'persistentvolumeclaims')
    Object.assign(usage, claimUsage(object as DeepReadonly<PersistentVolumeClaim>));
  if (name === 'resourceclaims.resource.k8s.io')
    Object.assign(usage, deviceUsage(object as DeepReadonly<ResourceClaim>));
  return usage;
}

/** The names in a quota that concern this resource. */
export function quotaNamesOf(resource: NamedResource, names: readonly string[]): string[] {
  const name = qualifiedResource(resource);
  return names.filter((candidate) => {
    if (candidate === `count/${name}` || (PLAIN_NAMES.has(name) && candidate === name)) return true;
    switch (name) {
      case 'pods':
        return isPodResource(candidate);
      case 'services':
        return candidate.startsWith('services.');
      case 'persistentvolumeclaims':
        return candidate === 'requests.storage' || candidate.includes(CLASS_MARK);
      case 'resourceclaims.resource.k8s.io':
        return candidate.endsWith(DEVICES_MARK);
      default:
        return false;
    }
  });
}

/** Whether the object is in all scopes of the quota. Only pods and claims can have scopes. */
export function isInScope(
  quota: DeepReadonly<ResourceQuota>,
  resource: NamedResource,
  object: Seen,
): boolean {
  return scopesOf(quota).every((scope) => {
    switch (qualifiedResource(resource)) {
      case 'pods':
        return podMatchesScope(object as DeepReadonly<Pod>, scope);
      case 'persistentvolumeclaims': {
        const claim = object as DeepReadonly<PersistentVolumeClaim>;
        return (
          scope.scopeName === 'VolumeAttributesClass' &&
          matchesName(claim.spec?.volumeAttributesClassName, scope.operator, scope.values)
        );
      }
      default:
        return false;
    }
  });
}

function scopesOf({ spec }: DeepReadonly<ResourceQuota>): DeepReadonly<ScopedResourceSelectorRequirement>[] {
  return [
    ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
    ...(spec?.scopeSelector?.matchExpressions ?? []),
  ];
}

/** The fields that are missing for the object to be counted; undefined if there are none. */
export function quotaDemand(
  resource: NamedResource,
  object: Seen,
  names: readonly string[],
): string | undefined {
  return qualifiedResource(resource) === 'pods'
    ? missingResources(object as DeepReadonly<Pod>, names)
    : undefined;
}
