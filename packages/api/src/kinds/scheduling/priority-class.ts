import { forbidden, invalid } from '../../field-errors.ts';
import type { PriorityClass } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { type Errors, immutable, oneOf } from '../shared/checks.ts';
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
const SYSTEM_CLASSES = new Map([
  ['system-node-critical', 2_000_001_000],
  ['system-cluster-critical', 2_000_000_000],
]);

/**
 * Returns the reason why a class cannot have its `system-` name, or undefined if it is one of the built-in
 * classes.
 */
function systemClassProblem({ metadata: { name }, value, globalDefault }: PriorityClass): string | undefined {
  const fixed = SYSTEM_CLASSES.get(name);
  if (fixed === undefined) return `${name} is not a known system priority class`;
  if (value !== fixed) return `value of ${name} PriorityClass must be ${fixed}`;
  return globalDefault === true ? `globalDefault of ${name} PriorityClass must be false` : undefined;
}

function* validateNewClass(priorityClass: PriorityClass): Errors {
  if (priorityClass.metadata.name?.startsWith('system-')) {
    const problem = systemClassProblem(priorityClass);
    const why = "priority class names with 'system-' prefix are reserved for system use only";
    if (problem !== undefined) yield forbidden('metadata.name', `${why}. error: ${problem}`);
  } else if ((priorityClass.value ?? 0) > USER_PRIORITY_MAX)
    yield forbidden('value', `maximum allowed value of a user defined priority is ${USER_PRIORITY_MAX}`);
  yield* oneOf('preemptionPolicy', priorityClass.preemptionPolicy, ['PreemptLowerPriority', 'Never']);
}

function* validatePriorityClass(priorityClass: PriorityClass, old?: PriorityClass): Errors {
  if (old === undefined) return yield* validateNewClass(priorityClass);
  yield* immutable('value', priorityClass.value ?? 0, old.value ?? 0);
  if (priorityClass.preemptionPolicy !== old.preemptionPolicy) {
    yield invalid('preemptionPolicy', priorityClass.preemptionPolicy, 'field is immutable');
  }
}
