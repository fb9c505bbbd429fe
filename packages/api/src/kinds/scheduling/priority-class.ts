import { forbidden, invalid } from '../../field-errors.ts';
import type { PriorityClass } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { type Errors, optionalOneOf } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';

export const priorityClassRules: KindRules<PriorityClass> = {
  applyDefaults: defaultPriorityClass,
  // No change increments `metadata.generation`, so it is always 1.
  desiredState: () => undefined,
  validate: validatePriorityClass,
  deletion: {
    refusal: (name) =>
      SYSTEM_CLASSES.has(name) ? 'this is a system priority class and cannot be deleted' : undefined,
  },
  printer: withNameAndAge(
    ['Name', 'Value:integer', 'Global-Default:boolean', 'Age', 'PreemptionPolicy'],
    (priorityClass) => [
      priorityClass.value ?? 0,
      priorityClass.globalDefault ?? false,
      priorityClass.preemptionPolicy ?? 'PreemptLowerPriority',
    ],
  ),
};

function defaultPriorityClass(priorityClass: PriorityClass): void {
  priorityClass.preemptionPolicy ??= 'PreemptLowerPriority';
  priorityClass.value ??= 0;
}

const USER_PRIORITY_MAX = 1_000_000_000;
const SYSTEM_CLASSES = new Set(['system-node-critical', 'system-cluster-critical']);

function* validatePriorityClass(priorityClass: PriorityClass, old?: PriorityClass): Errors {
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
