/**
 * Recognizes differences that are not the fault's doing: those that came before it, and those from a race in
 * the workload.
 */
import { type Baseline, compare } from './checks.ts';
import { canHeal, keyOfSymptom } from './findings.ts';
import { isWorkloadStep, Outcome } from './outcome.ts';
import { keyOfMoment, type Moment, type Run } from './run.ts';
import type { Symptom } from './symptom.ts';
import { changeText } from './words.ts';

/**
 * FIND-2: removes the differences that were written before the fault began. `at` is the change that triggered
 * the fault, or undefined if the cluster had already settled.
 */
export function sinceFault(baseline: Baseline, run: Run, at: Moment | undefined): Symptom[] {
  const symptoms = compare(baseline, run);
  const { faultMs = Infinity } = run;
  if (symptoms.length === 0 || faultMs === Infinity) return symptoms;
  const keyOf = (symptom: Symptom) => `${keyOfSymptom(symptom)} ${symptom.actual}`;
  const earlier = new Set(compare(baseline, partBefore(run, faultMs)).map(keyOf));
  // A state may also be wrong because the fault prevented the next write, so it still counts unless it was
  // already final.
  const wasFinal = (symptom: Symptom) =>
    at === undefined ||
    !canHeal(symptom) ||
    baseline.outcomes.every((usual) => isFinalAt(usual, at, symptom));
  return symptoms.filter((symptom) => !(earlier.has(keyOf(symptom)) && wasFinal(symptom)));
}

function partBefore(run: Run, endMs: number): Run {
  const isEarlier = ({ atMs }: { readonly atMs: number }) => atMs <= endMs;
  const changes = run.changes.filter(isEarlier);
  const objects = new Map(run.initial.map((object) => [object.metadata.uid, object]));
  for (const { type, object } of changes)
    if (type === 'DELETED') objects.delete(object.metadata.uid);
    else objects.set(object.metadata.uid, object);
  return { ...run, changes, events: run.events?.filter(isEarlier) ?? [], final: [...objects.values()] };
}

/**
 * Reports whether the baseline run finished writing the symptom's field before `at`, without passing through
 * the trial's value.
 */
function isFinalAt(usual: Outcome, at: Moment, { type, object = '', field = '', actual }: Symptom): boolean {
  const index = usual.steps.findIndex(({ moment }) => keyOfMoment(moment) === keyOfMoment(at));
  if (type !== 'field' || actual === undefined || index < 0) return false;
  const states = usual.stepsOf(object).map((step) => ({ step, value: usual.fieldsAfter(step).get(field) }));
  const lastWrite = states.findLast(({ value }, position) => value !== states[position - 1]?.value);
  return (
    states.every(({ value }) => value !== actual) &&
    (lastWrite === undefined || usual.steps.indexOf(lastWrite.step) < index)
  );
}

/**
 * Describes a race in the workload, if there was one. That is the case if the workload updated an object, and
 * then changed another kind while the fault still hid the update. Kubernetes does not order changes across
 * kinds, so the operator may act on the old version.
 */
export function workloadRace(
  baseline: Baseline,
  run: Run,
  hidden: string,
  endMs: number,
): string | undefined {
  const { faultMs = Infinity } = run;
  const { steps } = new Outcome(run, baseline.naming, baseline.ignores);
  const update = steps.find(
    (step) =>
      isWorkloadStep(step) &&
      step.moment.action === 'update' &&
      step.moment.resource === hidden &&
      step.change.atMs >= faultMs &&
      step.change.atMs < endMs,
  );
  if (update === undefined) return undefined;
  const later = steps.slice(steps.indexOf(update)).filter(({ change }) => change.atMs < endMs);
  const next = later.find((step) => isWorkloadStep(step) && step.moment.resource !== hidden);
  if (next === undefined || !later.slice(later.indexOf(next)).some(({ write }) => write !== undefined))
    return undefined;
  return `The workload went on to ${changeText(next.moment)} before the operator could see ${changeText(update.moment)}.`;
}
