import {
  type DeepReadonly,
  errors,
  type KubeObject,
  type LabelSelector,
  labelSelectorMatcher,
  type NamedRuleWithOperations,
  Namespace,
  type ResourceType,
} from '@kubelab/api';
import { isEmptySelector, type ServedResource } from '@kubelab/api/server';
import { admissionRuleMatches } from '@kubelab/api/rbac';
import { type Attributes, isCore } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';
import { equivalentsOf } from './equivalents.ts';

export type Rule = DeepReadonly<NamedRuleWithOperations>;

/** Selects the writes for which a webhook or policy is called. */
export interface Matching {
  readonly rules: readonly Rule[];
  readonly namespaceSelector?: LabelSelector | undefined;
  readonly objectSelector?: LabelSelector | undefined;
  /**
   * With `Exact`, the rules must name the version of the request. Otherwise any version of the resource
   * matches.
   */
  readonly matchPolicy?: string | undefined;
}

export interface MatchingDeps {
  readonly lookup: Lookup;
  /** The webhook configurations and policies from files. */
  readonly manifests: { list<T extends KubeObject>(type: ResourceType<T>): readonly T[] };
  readonly kinds: () => readonly ServedResource[];
}

/**
 * Webhooks from the API do not apply to the configuration of admission, because a broken webhook could
 * otherwise block its own fix. Those from files do, as they are fixed by editing the file.
 */
export function isExempt({ resource }: Attributes): boolean {
  return resource.group === 'admissionregistration.k8s.io';
}

/** Policies from the API do not apply to policies and their bindings, for the same reason. */
export function isExemptFromPolicies(attributes: Attributes): boolean {
  return isExempt(attributes) && !attributes.resource.kind.endsWith('WebhookConfiguration');
}

/**
 * Whether the request is a review of a token or of permissions. Webhooks and policies do not see reviews,
 * because a failing one would break authentication and authorization in other components.
 */
export function isReview({ resource }: Attributes): boolean {
  return resource.group === 'authentication.k8s.io' || resource.group === 'authorization.k8s.io';
}

export function byName(a: KubeObject, b: KubeObject): number {
  return a.metadata.name < b.metadata.name ? -1 : 1;
}

/**
 * Returns the API version of the resource that matches the rules: the requested version or an equivalent one.
 * Returns undefined if none matches. Throws 404 if the namespace selector needs a namespace that does not
 * exist.
 */
export async function matchedAs(
  attributes: Attributes,
  matching: Matching,
  { lookup, kinds }: MatchingDeps,
): Promise<ServedResource | undefined> {
  const resource = matchRules(attributes, matching, kinds);
  const isSelected =
    resource !== undefined &&
    objectMatches(attributes, matching.objectSelector) &&
    (await namespaceMatches(attributes, matching.namespaceSelector, lookup));
  return isSelected ? resource : undefined;
}

/**
 * Returns the requested resource if a rule matches it, or else the first equivalent resource that matches.
 * Ignores selectors.
 */
export function matchRules(
  attributes: Attributes,
  { rules, matchPolicy }: Pick<Matching, 'rules' | 'matchPolicy'>,
  kinds: MatchingDeps['kinds'],
): ServedResource | undefined {
  if (rules.some((rule) => admissionRuleMatches(rule, attributes))) return attributes.resource;
  if (matchPolicy === 'Exact' || rules.length === 0) return undefined;
  const others = equivalentsOf(attributes.resource, kinds());
  if (others.length === 0) return undefined;
  for (const rule of rules) {
    const found = others.find((resource) => admissionRuleMatches(rule, { ...attributes, resource }));
    if (found !== undefined) return found;
  }
  return undefined;
}

export function objectMatches({ object, old }: Attributes, selector: LabelSelector | undefined): boolean {
  if (isEmptySelector(selector)) return true;
  const matcher = labelSelectorMatcher(selector);
  return [object, old].some(
    (one) => one?.metadata !== undefined && matcher.matches(one.metadata.labels ?? {}),
  );
}

async function namespaceMatches(
  attributes: Attributes,
  selector: LabelSelector | undefined,
  lookup: Lookup,
): Promise<boolean> {
  if (isEmptySelector(selector)) return true;
  const matcher = labelSelectorMatcher(selector);
  if (isCore(attributes, 'namespaces')) {
    const own = attributes.object ?? attributes.old;
    return matcher.matches(own?.metadata?.labels ?? {});
  }
  if (attributes.namespace === '') return true;
  const found = await namespaceOf(attributes, lookup);
  if (found === undefined) throw errors.notFound(Namespace, attributes.namespace);
  return matcher.matches(found.metadata.labels ?? {});
}

/** Returns the object's namespace. Returns undefined for cluster-scoped objects, including Namespaces. */
export async function namespaceOf(attributes: Attributes, lookup: Lookup): Promise<KubeObject | undefined> {
  const { namespace } = attributes;
  if (namespace === '' || isCore(attributes, 'namespaces')) return undefined;
  return lookup.get(Namespace, namespace) ?? lookup.fresh(Namespace, namespace);
}
