import {
  type KubeObject,
  labelSelectorMatcher,
  type MatchResources,
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  type ParamKind,
  type ParamRef,
  parseGroupVersion,
  type ResourceType,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
} from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import { errorMessage } from '@kubelab/component-base';
import type { Attributes } from '../../contracts/admission.ts';
import type { Authorizer } from '../../contracts/authorizer.ts';
import {
  byName,
  isExemptFromPolicies,
  isReview,
  matchedAs,
  type MatchingDeps,
  matchRules,
  objectMatches,
} from '../matching.ts';
import type { AdmissionMetrics } from '../metrics.ts';

export interface PolicyDeps extends MatchingDeps {
  readonly authorizer: Authorizer;
  readonly admissionMetrics: AdmissionMetrics;
}

type Policy = MutatingAdmissionPolicy | ValidatingAdmissionPolicy;

type Binding = MutatingAdmissionPolicyBinding | ValidatingAdmissionPolicyBinding;

/** A policy that applies to a write, with one of its bindings. */
export interface Invocation<P, B> {
  readonly policy: P;
  readonly binding: B;
  /** The version of the resource that the policy matched. */
  readonly resource: ServedResource;
  /**
   * The parameter objects. The policy is evaluated once for each, or once with `undefined` if it has no
   * parameters.
   */
  readonly params: readonly (KubeObject | undefined)[];
}

export interface Misconfigured<P, B> {
  readonly policy: P;
  readonly binding: B | undefined;
  readonly problem: string;
}

interface Invocations<P, B> {
  readonly found: Invocation<P, B>[];
  readonly wrong: Misconfigured<P, B>[];
}

/**
 * Returns the policies that apply to this write: those from files and then those from the API, each ordered
 * by name. A binding only binds a policy from the same source. `wrong` has the misconfigured ones.
 */
export async function invocationsFor<P extends Policy, B extends Binding>(
  attributes: Attributes,
  policyType: ResourceType<P>,
  bindingType: ResourceType<B>,
  deps: PolicyDeps,
): Promise<Invocations<P, B>> {
  const invocations: Invocations<P, B> = { found: [], wrong: [] };
  if (isReview(attributes)) return invocations;

  const sources: PolicyDeps['manifests'][] = isExemptFromPolicies(attributes)
    ? [deps.manifests]
    : [deps.manifests, deps.lookup];
  for (const source of sources) {
    const bindings = source.list(bindingType);
    if (bindings.length > 0) await collect(attributes, source.list(policyType), bindings, deps, invocations);
  }
  return invocations;
}

async function collect<P extends Policy, B extends Binding>(
  attributes: Attributes,
  policies: readonly P[],
  bindings: readonly B[],
  deps: PolicyDeps,
  { found, wrong }: Invocations<P, B>,
): Promise<void> {
  const selecting = policies.filter(({ spec }) =>
    objectMatches(attributes, spec?.matchConstraints?.objectSelector),
  );
  let bindingsByPolicy: Map<string | undefined, B[]> | undefined;
  for (const policy of selecting.sort(byName)) {
    const resource = await versionMatched(attributes, policy.spec?.matchConstraints, deps);
    if (resource === undefined) continue;
    bindingsByPolicy ??= Map.groupBy(bindings, ({ spec }) => spec?.policyName);
    const own = bindingsByPolicy.get(policy.metadata.name)?.sort(byName) ?? [];
    const paramKind = policy.spec?.paramKind;
    if (own.length > 0 && paramKind !== undefined && resourceOf(paramKind, deps.kinds) === undefined) {
      const why = `failed to find resource referenced by paramKind: '${paramKind.apiVersion}, Kind=${paramKind.kind}'`;
      wrong.push({ policy, binding: undefined, problem: `failed to configure policy: ${why}` });
      continue;
    }
    for (const binding of own) {
      try {
        const { matchResources, paramRef } = binding.spec ?? {};
        const isBound =
          matchResources === undefined ||
          (await versionMatched(attributes, matchResources, deps, true)) !== undefined;
        if (!isBound) continue;
        found.push({
          policy,
          binding,
          resource,
          params: await paramsOf(attributes, paramKind, paramRef, deps),
        });
      } catch (error) {
        wrong.push({ policy, binding, problem: `failed to configure binding: ${errorMessage(error)}` });
      }
    }
  }
}

/**
 * Returns the resource version that the rules match, if any. A binding without resource rules matches
 * everything that its policy matches.
 */
async function versionMatched(
  attributes: Attributes,
  constraints: MatchResources | undefined,
  deps: MatchingDeps,
  isBinding = false,
): Promise<ServedResource | undefined> {
  const { resourceRules = [], excludeResourceRules = [], matchPolicy } = constraints ?? {};
  const excluded = { rules: excludeResourceRules, matchPolicy };
  if (matchRules(attributes, excluded, deps.kinds) !== undefined) return undefined;
  const rules = isBinding && resourceRules.length === 0 ? [EVERYTHING] : resourceRules;
  return matchedAs(attributes, { ...constraints, rules }, deps);
}

const EVERYTHING = { apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] };

function resourceOf(
  { apiVersion = '', kind }: ParamKind,
  kinds: PolicyDeps['kinds'],
): ServedResource | undefined {
  const { group, version } = parseGroupVersion(apiVersion);
  return kinds().find((one) => one.group === group && one.version === version && one.kind === kind);
}

async function paramsOf(
  { namespace }: Attributes,
  kind: ParamKind | undefined,
  ref: ParamRef | undefined,
  { lookup, kinds }: PolicyDeps,
): Promise<(KubeObject | undefined)[]> {
  if (kind === undefined || ref === undefined) return [undefined];
  const type = resourceOf(kind, kinds);
  if (type === undefined)
    throw new Error(`paramKind kind \`${kind.apiVersion}, Kind=${kind.kind}\` not known`);
  if (ref.namespace && !type.namespaced)
    throw new Error('paramRef.namespace must not be provided for a cluster-scoped `paramKind`');
  const place = type.namespaced ? ref.namespace || namespace : '';
  if (type.namespaced && place === '')
    throw new Error('cannot use namespaced paramRef in policy binding that matches cluster-scoped resources');
  let found: KubeObject[];
  if (ref.name) {
    const one = await lookup.fresh(type, place === '' ? ref.name : `${place}/${ref.name}`);
    found = one === undefined ? [] : [one];
  } else if (ref.selector !== undefined) {
    const matcher = labelSelectorMatcher(ref.selector);
    found = lookup.list(type, place).filter(({ metadata }) => matcher.matches(metadata.labels ?? {}));
  } else throw new Error('one of name or selector must be provided');
  if (found.length === 0 && ref.parameterNotFoundAction === 'Deny')
    throw new Error('no params found for policy binding with `Deny` parameterNotFoundAction');
  return found;
}
