/**
 * The ResourceQuota plugin's `limitedResources`: what a namespace may only use if one of its quotas covers
 * it.
 */
import {
  isInScope,
  type KubeObject,
  type ResourceList,
  type ResourceQuota,
  type ScopedResourceSelectorRequirement,
} from '@kubelab/api';
import { type Attributes, refused } from '../contracts/admission.ts';

export interface LimitedResource {
  readonly apiGroup?: string;
  readonly resource: string;
  /** Parts of quota resource names, such as `.storageclass.storage.k8s.io/requests.storage`. */
  readonly matchContains?: readonly string[];
  readonly matchScopes?: readonly ScopedResourceSelectorRequirement[];
}

export function limitedResourcesOf(value: unknown): readonly LimitedResource[] {
  const { limitedResources = [] } = (value ?? {}) as { limitedResources?: LimitedResource[] };
  const at = limitedResources.findIndex(({ resource }) => !resource);
  if (at >= 0) throw new Error(`ResourceQuota: limitedResources[${at}].resource: Required value`);
  return limitedResources;
}

/**
 * Throws 403 unless the quotas cover each limited resource that the object uses, and each limited scope that
 * it is in.
 */
export function requireCoveringQuotas(
  attributes: Attributes,
  object: KubeObject,
  usage: ResourceList,
  {
    limits,
    quotas,
  }: { readonly limits: readonly LimitedResource[]; readonly quotas: readonly ResourceQuota[] },
): void {
  const { resource } = attributes;
  const covering = quotas.filter((quota) => isInScope(quota, resource, object));
  const parts = limits.flatMap(({ matchContains = [] }) => matchContains);
  const names = Object.keys(usage)
    .filter((name) => parts.some((part) => name.includes(part)))
    .filter((name) => !covering.some(({ status }) => status?.hard?.[name] !== undefined));
  if (names.length > 0)
    throw refused(attributes, `insufficient quota to consume: ${names.toSorted().join(',')}`);

  const matches = (scope: ScopedResourceSelectorRequirement) =>
    isInScope(
      { metadata: object.metadata, spec: { scopeSelector: { matchExpressions: [scope] } } },
      resource,
      object,
    );
  const covered = covering.flatMap(({ spec }) => [
    ...(spec?.scopes ?? []),
    ...(spec?.scopeSelector?.matchExpressions ?? []).map(({ scopeName }) => scopeName),
  ]);
  const scopes = limits
    .flatMap(({ matchScopes = [] }) => matchScopes)
    .filter((scope) => matches(scope) && !covered.includes(scope.scopeName))
    .map(({ scopeName, operator, values = [] }) => `{${scopeName} ${operator} [${values.join(' ')}]}`);
  if (scopes.length > 0)
    throw refused(attributes, `insufficient quota to match these scopes: [${scopes.join(' ')}]`);
}
