/**
 * How objects count for a ResourceQuota. Used by the API server when objects are created, and by the controller that recalculates the usage
 * (upstream: `pkg/quota/v1/evaluator`).
 */
import { type NamedResource, qualifiedResource } from '../errors.ts';
import type { ResourceQuota, ScopedResourceSelectorRequirement } from '../generated/types.ts';
import type { DeepReadonly } from '../helpers/deep-readonly.ts';
import type { QuotaRules, RelatedObjects } from '../kind-rules.ts';
import { clientRulesOf } from '../kinds/client-rules.ts';
import type { KubeObject } from '../meta.ts';
import type { MutableResourceList } from './resource-list.ts';

export * from './resource-list.ts';

type Seen = DeepReadonly<KubeObject>;

const quotaOf = (resource: NamedResource): QuotaRules => clientRulesOf(resource).quota ?? {};

export function isCounted(resource: NamedResource): boolean {
  return quotaOf(resource).isCounted ?? true;
}

/** Whether an update can increase the usage. All other objects are only counted when they are created. */
export function countsUpdates(resource: NamedResource, subresource: string): boolean {
  return quotaOf(resource).growsThrough === subresource;
}

/** The names by which each object counts as one. */
function countNames(resource: NamedResource): string[] {
  const name = qualifiedResource(resource);
  return quotaOf(resource).hasPlainName === true ? [`count/${name}`, name] : [`count/${name}`];
}

/** The usage of the object, by every name that a quota may have. */
export function quotaUsage(
  resource: NamedResource,
  object: Seen,
  nowMs: number,
  related?: RelatedObjects,
): MutableResourceList {
  const counts = Object.fromEntries(countNames(resource).map((name) => [name, '1']));
  return { ...counts, ...quotaOf(resource).usage?.(object, nowMs, related) };
}

/** The names in a quota that concern this resource. */
export function quotaNamesOf(resource: NamedResource, names: readonly string[]): string[] {
  const counts = countNames(resource);
  return names.filter((name) => counts.includes(name) || quotaOf(resource).concerns?.(name) === true);
}

/** Whether the object is in all scopes of the quota. */
export function isInScope(
  quota: DeepReadonly<ResourceQuota>,
  resource: NamedResource,
  object: Seen,
): boolean {
  return scopesOf(quota).every((scope) => quotaOf(resource).isInScope?.(object, scope) === true);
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
  return quotaOf(resource).demand?.(object, names);
}
