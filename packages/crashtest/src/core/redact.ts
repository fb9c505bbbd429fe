/**
 * Removes secrets from the results of a run before anything uses them, because users upload reports from CI.
 */
import { Cleaner } from '@kubelab/inspect/recording';
import { OUTPUT } from './findings.ts';
import type { Run } from './run.ts';
import type { Symptom } from './symptom.ts';

/** Returns a cleaner that knows every Secret that existed during these runs. */
export function cleanerOf(runs: readonly Pick<Run, 'initial' | 'changes'>[]): Cleaner {
  return new Cleaner(
    runs.flatMap(({ initial, changes }) => [...initial, ...changes.map(({ object }) => object)]),
  );
}

/**
 * The names of objects and fields, and kubelab's own description of a failed command, are kept: they identify
 * the symptom.
 */
export function redactSymptom(symptom: Symptom, cleaner: Cleaner): Symptom {
  const { object, field, message, expected, actual } = symptom;
  const isNamed = object !== undefined || field !== undefined;
  const parts = message
    .split(OUTPUT)
    .map((part, index) => (index > 0 || isNamed ? cleaner.cleanLog(part) : part));

  return {
    ...symptom,
    message: parts.join(OUTPUT),
    ...(expected !== undefined && { expected: cleaner.cleanLog(expected) }),
    ...(actual !== undefined && { actual: cleaner.cleanLog(actual) }),
  };
}
