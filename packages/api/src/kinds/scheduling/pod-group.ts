import { invalid, unique } from '../../field-errors.ts';
import type { PodGroup, PodGroupResourceClaim, PodGroupSchedulingPolicy } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { atMostItems, dnsLabel, type Errors, immutable, requiredAs } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { NONE, withNameAndAge } from '../shared/table.ts';

const CLAIMS_MAX = 4;

/**
 * A PodGroup is a set of pods that are scheduled together. The group is created from a template in a
 * Workload.
 */
export const podGroupRules: KindRules<PodGroup> = {
  statusIgnores: CLIENT_METADATA,
  validate: validatePodGroup,
  validateStatus: ({ status }) => validateConditions(status?.conditions, 'status.conditions'),
  printer: withNameAndAge(['Name', 'Policy', 'Workload', 'Status', 'Age'], ({ spec, status }) => [
    spec.schedulingPolicy?.gang === undefined ? 'Basic' : 'Gang',
    spec.podGroupTemplateRef?.workload?.workloadName ?? NONE,
    statusOf(status?.conditions ?? []),
  ]),
};

function* validatePodGroup({ spec }: PodGroup, old: PodGroup | undefined): Errors {
  yield* validatePolicy(spec.schedulingPolicy, 'spec.schedulingPolicy');
  yield* validateClaims(spec.resourceClaims ?? [], 'spec.resourceClaims');
  if (old === undefined) return;
  for (const field of ['podGroupTemplateRef', 'schedulingPolicy', 'resourceClaims'] as const)
    yield* immutable(`spec.${field}`, spec[field], old.spec[field]);
}

export function* validatePolicy(policy: PodGroupSchedulingPolicy, path: string): Errors {
  const { basic, gang } = policy;
  if ((basic === undefined) === (gang === undefined))
    yield invalid(path, policy, 'must specify exactly one of: `basic`, `gang`');
  if (gang !== undefined && gang.minCount < 1)
    yield invalid(`${path}.gang.minCount`, gang.minCount, 'must be greater than or equal to 1');
}

export function* validateClaims(claims: readonly PodGroupResourceClaim[], path: string): Errors {
  yield* validateNames(path, claims, CLAIMS_MAX);
  for (const [index, claim] of claims.entries()) {
    if ((claim.resourceClaimName === undefined) !== (claim.resourceClaimTemplateName === undefined)) continue;
    const why = 'must specify exactly one of: `resourceClaimName`, `resourceClaimTemplateName`';
    yield invalid(`${path}[${index}]`, claim, why);
  }
}

export function* validateNames(
  path: string,
  items: readonly { readonly name: string }[],
  most: number,
): Errors {
  yield* atMostItems(path, items, most);
  const seen = new Set<string>();
  for (const [index, { name }] of items.entries()) {
    const at = `${path}[${index}].name`;
    yield* requiredAs(dnsLabel, at, name);
    yield* unique(at, name, seen);
  }
}

function statusOf(conditions: NonNullable<NonNullable<PodGroup['status']>['conditions']>): string {
  const disruption = conditions.find(({ type }) => type === 'DisruptionTarget');
  if (disruption !== undefined) return disruption.reason;
  const scheduled = conditions.find(({ type }) => type === 'PodGroupScheduled');
  if (scheduled === undefined) return 'Pending';
  return scheduled.status === 'True' ? 'Scheduled' : 'Unschedulable';
}
