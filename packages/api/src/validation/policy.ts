/** Validates disruption budgets and priority classes. */
import { forbidden, invalid } from '../field-errors.ts';
import type { PodDisruptionBudget, PriorityClass } from '../generated/types.ts';
import { type Errors, intOrPercent, notMoreThanAll, optionalOneOf } from '../kinds/shared/checks.ts';
import { validateLabelSelector } from '../kinds/shared/labels.ts';

export function* validatePodDisruptionBudget({ spec }: PodDisruptionBudget): Errors {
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

const USER_PRIORITY_MAX = 1_000_000_000;
const SYSTEM_CLASSES = new Set(['system-node-critical', 'system-cluster-critical']);

export function* validatePriorityClass(priorityClass: PriorityClass, old?: PriorityClass): Errors {
  const { name } = priorityClass.metadata;
  if (name?.startsWith('system-') && !SYSTEM_CLASSES.has(name)) {
    yield forbidden(
      'metadata.name',
      "priority class names with 'system-' prefix are reserved for system use only",
    );
  } else if ((priorityClass.value ?? 0) > USER_PRIORITY_MAX && !SYSTEM_CLASSES.has(name)) {
    yield forbidden('value', `maximum allowed value of a user defined priority is ${USER_PRIORITY_MAX}`);
  }
  yield* optionalOneOf('preemptionPolicy', priorityClass.preemptionPolicy, ['PreemptLowerPriority', 'Never']);
  if (old === undefined) return;
  if ((priorityClass.value ?? 0) !== (old.value ?? 0))
    yield forbidden('value', 'may not be changed in an update.');
  if (priorityClass.preemptionPolicy !== old.preemptionPolicy) {
    yield invalid('preemptionPolicy', priorityClass.preemptionPolicy, 'field is immutable');
  }
}
