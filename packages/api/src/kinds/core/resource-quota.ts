import { invalid, required } from '../../field-errors.ts';
import type {
  ResourceQuota,
  ResourceQuotaSpec,
  ScopedResourceSelectorRequirement,
} from '../../generated/types.ts';
import { ownValue } from '../../helpers/own-value.ts';
import type { KindRules } from '../../kind-rules.ts';
import { compareQuantities } from '../../quantity.ts';
import type { Errors } from '../shared/checks.ts';
import { byPlainName } from '../shared/quota.ts';
import {
  canonicalizeResources,
  isStandardForQuota,
  validateAmount,
  validateQuotaName,
} from '../shared/resources.ts';
import { withNameAndAge } from '../shared/table.ts';
import { onCreate } from '../shared/warnings.ts';

/**
 * The rules for ResourceQuota objects. How much quota an object uses is not defined here, but in the `quota`
 * field of its own kind's rules.
 */
export const resourceQuotaRules: KindRules<ResourceQuota> = {
  applyDefaults: defaultResourceQuota,
  validate: validateResourceQuota,
  validateStatus: validateQuotaStatus,
  warnings: onCreate(quotaWarnings),
  deletion: { answersWithObject: true },
  quota: byPlainName,
  printer: withNameAndAge(['Name', 'Request', 'Limit', 'Age'], ({ status }) => {
    const usage = (isLimit: boolean) =>
      Object.entries(status?.hard ?? {})
        .filter(([resource]) => resource.startsWith('limits.') === isLimit)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([resource, hard]) => `${resource}: ${ownValue(status?.used, resource) ?? '0'}/${hard}`)
        .join(', ');
    return [usage(false), usage(true)];
  }),
};

function defaultResourceQuota(quota: ResourceQuota): void {
  quota.spec ??= {};
  canonicalizeResources(quota.spec.hard);
  canonicalizeResources(quota.status?.hard);
  canonicalizeResources(quota.status?.used);
}

const COMPUTE = /^((requests|limits)\.)?(cpu|memory)$/;
const isOfPods = (resource: string) => resource === 'pods' || COMPUTE.test(resource);

/** The resources that a quota with each scope can track. */
const SCOPES: Readonly<Record<string, (resource: string) => boolean>> = {
  BestEffort: (resource) => resource === 'pods',
  CrossNamespacePodAffinity: isOfPods,
  NotBestEffort: isOfPods,
  NotTerminating: isOfPods,
  PriorityClass: isOfPods,
  Terminating: isOfPods,
  VolumeAttributesClass: (resource) =>
    resource === 'persistentvolumeclaims' || resource === 'requests.storage',
};
const OPPOSITES = [
  ['BestEffort', 'NotBestEffort'],
  ['Terminating', 'NotTerminating'],
] as const;

function* validateResourceQuota(quota: ResourceQuota, old?: ResourceQuota): Errors {
  const { spec } = quota;
  for (const [name, amount] of Object.entries(spec.hard ?? {})) {
    yield* validateQuotaName(name, `spec.hard[${name}]`);
    yield* validateAmount(name, amount, `spec.hard[${name}]`);
  }
  const scopes = spec.scopes ?? [];
  for (const scope of scopes) {
    if (!Object.hasOwn(SCOPES, scope)) yield invalid('spec.scopes', scopes, 'unsupported scope');
    yield* validateScoped(scope, spec, 'spec.scopes', scopes);
  }
  yield* validateOpposites(scopes, spec, 'spec.scopes');
  const requirements = spec.scopeSelector?.matchExpressions ?? [];
  const at = 'spec.scopeSelector.matchExpressions';
  for (const requirement of requirements) yield* validateRequirement(requirement, spec, at);
  yield* validateOpposites(
    requirements.map(({ scopeName }) => scopeName),
    spec,
    at,
  );
  if (old === undefined) return;
  const [before, now] = [new Set(old.spec?.scopes), new Set(scopes)];
  if (before.size !== now.size || [...now].some((scope) => !before.has(scope)))
    yield invalid('spec.scopes', scopes, 'field is immutable');
}

function* validateScoped(scope: string, spec: ResourceQuotaSpec, path: string, value: unknown): Errors {
  for (const resource of Object.keys(spec.hard ?? {}).toSorted())
    if (isStandardForQuota(resource) && ownValue(SCOPES, scope)?.(resource) === false)
      yield invalid(path, value, 'unsupported scope applied to resource');
}

function* validateOpposites(scopes: readonly string[], spec: ResourceQuotaSpec, path: string): Errors {
  for (const pair of OPPOSITES)
    if (pair.every((scope) => scopes.includes(scope)))
      yield invalid(path, spec.scopes ?? null, 'conflicting scopes');
}

const NEEDS_EXISTS = [
  'BestEffort',
  'NotBestEffort',
  'Terminating',
  'NotTerminating',
  'CrossNamespacePodAffinity',
];
const EXISTS_ONLY =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, " +
  'ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity';

function* validateRequirement(
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
  spec: ResourceQuotaSpec,
  path: string,
): Errors {
  if (!Object.hasOwn(SCOPES, scopeName)) yield invalid(`${path}.scopeName`, scopeName, 'unsupported scope');
  yield* validateScoped(scopeName, spec, path, spec.scopeSelector);
  if (NEEDS_EXISTS.includes(scopeName) && operator !== 'Exists')
    yield invalid(`${path}.operator`, operator, EXISTS_ONLY);
  if (operator === 'In' || operator === 'NotIn') {
    const why = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector";
    if (values.length === 0) yield required(`${path}.values`, why);
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const why = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector";
    if (values.length > 0) yield invalid(`${path}.values`, values, why);
  } else yield invalid(`${path}.operator`, operator, 'not a valid selector operator');
}

function* validateQuotaStatus({ status }: ResourceQuota): Errors {
  for (const list of ['hard', 'used'] as const) {
    for (const [name, amount] of Object.entries(status?.[list] ?? {})) {
      const at = `status.${list}[${name}]`;
      yield* validateQuotaName(name, at);
      yield* validateAmount(name, amount, at);
    }
  }
}

function* quotaWarnings({ spec: { hard = {} } }: ResourceQuota): Iterable<string> {
  for (const resource of ['cpu', 'memory', 'ephemeral-storage']) {
    const isPlain = hard[`requests.${resource}`] === undefined && COMPUTE.test(resource);
    const name = isPlain ? resource : `requests.${resource}`;
    const [request, limit] = [hard[name], hard[`limits.${resource}`]];
    if (request !== undefined && limit !== undefined && compareQuantities(request, limit) > 0)
      yield `ResourceQuota ${name} (${request}) should be less than limits.${resource} (${limit})`;
  }
}
