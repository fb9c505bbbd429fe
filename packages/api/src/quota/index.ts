/**
 * How objects count against a ResourceQuota. Used by the API server when objects are created, and by the
 * controller that recalculates the usage (upstream: `pkg/quota/v1/evaluator`).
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

/**
 * Returns whether an update to this resource or subresource can increase quota usage. If not, the object is
 * only charged on creation.
 */
export function countsUpdates(resource: NamedResource, subresource: string): boolean {
  return quotaOf(resource).growsThrough === subresource;
}

/** Returns the object count quota names for this resource, such as `count/pods`. */
function countNames(resource: NamedResource): string[] {
  const name = qualifiedResource(resource);
  return quotaOf(resource).hasPlainName === true ? [`count/${name}`, name] : [`count/${name}`];
}

/** Returns the object's quota usage, keyed by quota resource name. */
export function quotaUsage(
  resource: NamedResource,
  object: Seen,
  nowMs: number,
  related?: RelatedObjects,
): MutableResourceList {
  const counts = Object.fromEntries(countNames(resource).map((name) => [name, '1']));
  return { ...counts, ...quotaOf(resource).usage?.(object, nowMs, related) };
}

/** Filters a quota's resource names to those that apply to this API resource. */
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

/**
 * Returns an error message if the quota requires a resource request or limit that the object does not
 * specify.
 */
export function quotaDemand(
  resource: NamedResource,
  object: Seen,
  names: readonly string[],
): string | undefined {
  return quotaOf(resource).demand?.(object, names);
}
