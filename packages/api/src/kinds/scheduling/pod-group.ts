import { invalid, OMITTED, required } from '../../field-errors.ts';
import type { PodGroup, PodGroupResourceClaim, PodGroupTemplate } from '../../generated/types.ts';
import { CLIENT_METADATA, type KindRules } from '../../kind-rules.ts';
import { list, set, unchanged } from '../resource/checks.ts';
import {
  dnsLabel,
  dnsSubdomain,
  type Errors,
  optionalOneOf,
  qualifiedName,
  requiredAs,
} from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { NONE, withNameAndAge } from '../shared/table.ts';
import { exactlyOne } from '../shared/union.ts';

const CLAIMS_MAX = 4;

/**
 * A PodGroup is a set of pods that are scheduled together. The group is created from a template in a
 * Workload.
 */
export const podGroupRules: KindRules<PodGroup> = {
  allowsUnconditionalUpdate: false,
  applyDefaults: ({ spec }) => {
    spec.disruptionMode ??= { single: {} };
  },
  statusIgnores: CLIENT_METADATA,
  validate: validatePodGroup,
  validateStatus: ({ status }) => validateConditions(status?.conditions, 'status.conditions'),
  printer: withNameAndAge(['Name', 'Policy', 'Workload', 'Status', 'Age'], ({ spec, status }) => [
    spec.schedulingPolicy?.gang === undefined ? 'Basic' : 'Gang',
    spec.workloadRef?.workloadName ?? NONE,
    statusOf(status?.conditions ?? []),
  ]),
};

function* validatePodGroup({ spec }: PodGroup, old: PodGroup | undefined): Errors {
  const { workloadRef: ref } = spec;
  if (old !== undefined)
    yield* unchanged('spec', spec, old.spec, ['parentCompositePodGroupName', 'workloadRef']);
  else if (ref !== undefined) {
    yield* requiredAs(dnsSubdomain, 'spec.workloadRef.workloadName', ref.workloadName);
    yield* requiredAs(dnsLabel, 'spec.workloadRef.templateName', ref.templateName);
  }
  yield* validateGroup(spec, old?.spec, 'spec');
}

/** The fields that a PodGroup has in common with its template. */
type Group = Omit<PodGroupTemplate, 'name'>;

const IMMUTABLE = [
  'schedulingConstraints',
  'resourceClaims',
  'disruptionMode',
  'priorityClassName',
  'priority',
  'preemptionPolicy',
] as const;

/** Validates a PodGroup's spec or its template. An update can only change a gang's `minCount`. */
export function* validateGroup(group: Group, old: Group | undefined, path: string): Errors {
  const { schedulingPolicy: policy, disruptionMode, priorityClassName } = group;
  const at = `${path}.schedulingPolicy`;
  yield* exactlyOne(at, policy, ['basic', 'gang']);
  if (policy.gang?.minCount === 0) yield required(`${at}.gang.minCount`);
  if (policy.gang !== undefined && policy.gang.minCount < 0)
    yield invalid(`${at}.gang.minCount`, policy.gang.minCount, 'must be greater than or equal to 1');
  if (old !== undefined) {
    yield* unchanged(at, policy, old.schedulingPolicy, ['basic']);
    yield* unchanged(path, group, old, IMMUTABLE);
    return;
  }

  yield* list(
    group.schedulingConstraints?.topology,
    `${path}.schedulingConstraints.topology`,
    1,
    ({ key }, item) => requiredAs(qualifiedName, `${item}.key`, key),
  );
  yield* set(group.resourceClaims, `${path}.resourceClaims`, CLAIMS_MAX, {
    check: validateClaim,
    key: ({ name }) => name,
  });
  if (disruptionMode !== undefined)
    yield* exactlyOne(`${path}.disruptionMode`, disruptionMode, ['single', 'all']);
  if (disruptionMode?.all !== undefined && policy.gang === undefined) {
    const why = 'cannot have "all" disruption mode when scheduling policy is other than "gang"';
    yield invalid(`${path}.disruptionMode`, OMITTED, why);
  }
  if (priorityClassName) yield* dnsSubdomain(`${path}.priorityClassName`, priorityClassName);
  yield* optionalOneOf(`${path}.preemptionPolicy`, group.preemptionPolicy, ['Never', 'PreemptLowerPriority']);
}

function* validateClaim(claim: PodGroupResourceClaim, path: string): Errors {
  yield* exactlyOne(path, claim, ['resourceClaimName', 'resourceClaimTemplateName']);
  yield* requiredAs(dnsLabel, `${path}.name`, claim.name);
}

function statusOf(conditions: NonNullable<NonNullable<PodGroup['status']>['conditions']>): string {
  const disruption = conditions.find(({ type }) => type === 'DisruptionTarget');
  if (disruption !== undefined) return disruption.reason;
  const scheduled = conditions.find(({ type }) => type === 'PodGroupInitiallyScheduled');
  if (scheduled === undefined) return 'Pending';
  return scheduled.status === 'True' ? 'Scheduled' : 'Unschedulable';
}
