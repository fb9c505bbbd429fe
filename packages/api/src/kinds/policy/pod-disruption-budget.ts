import { invalid } from '../../field-errors.ts';
import type { PodDisruptionBudget } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { pathSegmentErrors } from '../../names.ts';
import { type Errors, intOrPercent, nonNegative, notMoreThanAll, optionalOneOf } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import { validateLabelSelector } from '../shared/labels.ts';
import { withNameAndAge } from '../shared/table.ts';

export const podDisruptionBudgetRules: KindRules<PodDisruptionBudget> = {
  nameErrors: pathSegmentErrors,
  acceptsAnyFinalizer: true,
  allowsUnconditionalUpdate: false,
  desiredState: ({ spec }) => spec,
  firstStatus: () => ({ currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 }),
  validate: validatePodDisruptionBudget,
  validateStatus: validateDisruptionStatus,
  printer: withNameAndAge(
    ['Name', 'Min Available', 'Max Unavailable', 'Allowed Disruptions:integer', 'Age'],
    ({ spec, status }) => [
      String(spec?.minAvailable ?? 'N/A'),
      String(spec?.maxUnavailable ?? 'N/A'),
      status?.disruptionsAllowed ?? 0,
    ],
  ),
};

function* validatePodDisruptionBudget({ spec }: PodDisruptionBudget): Errors {
  if (spec === undefined) return;
  if (spec.minAvailable !== undefined && spec.maxUnavailable !== undefined) {
    yield invalid('spec', spec, 'minAvailable and maxUnavailable cannot be both set');
  }
  for (const field of ['minAvailable', 'maxUnavailable'] as const) {
    yield* intOrPercent(`spec.${field}`, spec[field]);
    yield* notMoreThanAll(`spec.${field}`, spec[field]);
  }
  yield* validateLabelSelector(spec.selector, 'spec.selector');
  const policies = ['AlwaysAllow', 'IfHealthyBudget'];
  yield* optionalOneOf('spec.unhealthyPodEvictionPolicy', spec.unhealthyPodEvictionPolicy, policies);
}

function* validateDisruptionStatus({ status }: PodDisruptionBudget): Errors {
  yield* validateConditions(status?.conditions, 'status.conditions');
  for (const field of ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const)
    yield* nonNegative(`status.${field}`, status?.[field]);
}
