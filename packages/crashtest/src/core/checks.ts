/** Compares a trial with the baseline runs, in which no fault was injected. */
import { conditionSymptoms } from './conditions.ts';
import { fieldsOf, type Ignores, relevantFields } from './fields.ts';
import { generalizing, learnNaming, type Naming } from './names.ts';
import { isDerived, isWorkloadStep, Outcome, type Step } from './outcome.ts';
import { churn, repeatedEvents } from './repeats.ts';
import { keyOfMoment, type Run } from './run.ts';
import type { Symptom } from './symptom.ts';
import { counted } from './words.ts';

export interface Baseline {
  readonly outcomes: readonly Outcome[];
  readonly naming: Naming;
  readonly ignores: Ignores;
  /** Normalizes an id, so that two ids become equal if they differ only in the name of a workload object. */
  readonly generalize: (id: string) => string;
}

const VALUE_CHARACTERS_MAX = 80;
const OMISSIONS_MAX = 3;
const CONDITION = /[cC]onditions\[[^\]]*\]\.status$/;

export function learnBaseline(runs: readonly Run[], ignores: Ignores): Baseline {
  const naming = learnNaming(runs);
  const outcomes = runs.map((run) => new Outcome(run, naming, ignores));
  const steps = outcomes.flatMap((outcome) => outcome.steps.filter(isWorkloadStep));
  const generalize = generalizing([...new Set(steps.map(({ change }) => change.object.metadata.name))]);
  return { outcomes, naming, ignores, generalize };
}

/**
 * Checks that all baseline (fault-free) runs ended with the same objects, although field values may differ.
 * Returns a message for each id whose object count differs between the runs.
 */
export function disagreements({ outcomes }: Baseline): string[] {
  return comparedIds(outcomes).flatMap((id) => {
    const counts = outcomes.map((outcome) => outcome.count(id));
    return new Set(counts).size > 1 ? [`${id}: the runs ended with ${counts.join(', ')} of these`] : [];
  });
}

/**
 * Compares a run with the baseline runs by final state, repeated actions and condition history. Returns the
 * differences, most significant first.
 */
export function compare(baseline: Baseline, run: Run): Symptom[] {
  const { outcomes } = baseline;
  const trial = new Outcome(run, baseline.naming, baseline.ignores);
  const ids = comparedIds([...outcomes, trial]);
  const ofObjects = ids.flatMap(
    (id) =>
      presence(outcomes, trial, id) ?? terminating(outcomes, trial, id) ?? churn(outcomes, trial, id) ?? [],
  );
  const explained = new Set(ofObjects.map(({ object }) => object));
  const rest = ids.filter((id) => !explained.has(id));
  return [
    ...ofObjects,
    ...rest.flatMap((id) => repeatedEvents(outcomes, baseline.ignores, trial, id)),
    ...rest.flatMap((id) => fieldDifferences(outcomes, trial, id)),
    ...rest.flatMap((id) => conditionSymptoms(outcomes, baseline.ignores, trial, id)),
  ];
}

/**
 * Compares a run whose workload did not complete with the baseline (fault-free) runs. The final state of such
 * a run is not meaningful. The comparison therefore stops at the first workload step that the run did not
 * perform.
 */
export function compareUnfinished(baseline: Baseline, run: Run): Symptom[] {
  const { outcomes } = baseline;
  const trial = new Outcome(run, baseline.naming, baseline.ignores);
  const keysOf = ({ steps }: Outcome) => new Set(steps.map(({ moment }) => keyOfMoment(moment)));
  const [happened, usual] = [keysOf(trial), outcomes.map(keysOf)];
  const omitted = (outcomes[0]?.steps ?? []).filter(({ moment }) => {
    const key = keyOfMoment(moment);
    return !happened.has(key) && usual.every((keys) => keys.has(key));
  });
  const end = omitted.findIndex(isWorkloadStep);
  const due = omitted
    .slice(0, end < 0 ? undefined : end)
    .filter((step) => step.write !== undefined && !isMadeUpFor(step, trial, baseline.ignores));
  const ofObjects = due.filter(({ moment }) => moment.action !== 'update');
  const omissions = (ofObjects.length > 0 ? ofObjects : due).slice(0, OMISSIONS_MAX).map(omission);
  const others = comparedIds([...outcomes, trial]).flatMap(
    (id) => terminating(outcomes, trial, id) ?? churn(outcomes, trial, id) ?? [],
  );
  return [...new Map([...omissions, ...others].map((each) => [each.message, each])).values()];
}

/**
 * Reports whether the trial wrote every value that this update from the baseline run wrote, possibly in
 * different updates. If so, the update does not count as missing, because timing affects how an operator
 * groups changes into updates.
 */
function isMadeUpFor({ moment, change }: Step, trial: Outcome, ignores: Ignores): boolean {
  if (moment.action !== 'update') return false;
  const [paths, wanted] = [relevantFields(change, ignores), fieldsOf([change.object], ignores)];
  const states = trial.stepsOf(moment.object).map((step) => fieldsOf([step.change.object], ignores));
  return paths.every((path) => states.some((state) => state.get(path) === wanted.get(path)));
}

function omission({ moment: { action, object, fields, nth } }: Step): Symptom {
  if (action === 'create') return neverCreated(object, nth > 1);
  if (action === 'finalize') return stuck(object);
  if (action === 'delete') return { type: 'extra', object, message: `${object} was never deleted.` };
  const [field = ''] = fields.split(', ');
  return { type: 'field', object, field, message: `The operator never updated ${fields} of ${object}.` };
}

function neverCreated(object: string, again: boolean): Symptom {
  return { type: 'missing', object, message: `${object} was never created${again ? ' again' : ''}.` };
}

function stuck(object: string): Symptom {
  return { type: 'terminating', object, message: `${object} is stuck in Terminating.` };
}

/**
 * Returns the ids of the objects to compare. Objects that built-in controllers derive from other objects
 * depend on timing, so they are included only if the operator writes to them.
 */
function comparedIds(outcomes: readonly Outcome[]): string[] {
  const steps = outcomes.flatMap((outcome) => outcome.steps);
  const own = steps.filter(({ write }) => write !== undefined);
  const derived = new Set(
    steps.flatMap(({ change, moment }) => (isDerived(change.object) ? [moment.object] : [])),
  );
  const others = steps.filter(({ moment }) => !derived.has(moment.object));
  return [...new Set([...own, ...others].map(({ moment }) => moment.object))];
}

function presence(outcomes: readonly Outcome[], trial: Outcome, object: string): Symptom | undefined {
  const [expected, actual] = [outcomes[0]?.count(object) ?? 0, trial.count(object)];
  if (expected === actual) return undefined;
  const type = actual < expected ? 'missing' : 'extra';
  const symptom = { type, object, expected: String(expected), actual: String(actual) } as const;
  const isUsual = outcomes.some((outcome) => outcome.stepsOf(object).length > 0);
  if (object.includes('*'))
    return { ...symptom, message: `${object}: ${counted(actual, 'object')} instead of ${expected}.` };
  if (type === 'extra')
    return (
      terminating(outcomes, trial, object) ?? {
        ...symptom,
        message: isUsual
          ? `${object} was left behind.`
          : `${object} exists, but undisturbed runs never create it.`,
      }
    );
  if (trial.stepsOf(object).length === 0) return { ...symptom, ...neverCreated(object, false) };
  return { ...symptom, message: `${object} was deleted and not recreated.` };
}

function terminating(outcomes: readonly Outcome[], trial: Outcome, id: string): Symptom | undefined {
  const isStuck = ({ objects }: Outcome) =>
    objects.get(id)?.some(({ metadata }) => metadata.deletionTimestamp !== undefined) === true;
  return isStuck(trial) && !outcomes.some(isStuck) ? stuck(id) : undefined;
}

/**
 * Compares an object's fields with the baseline runs. If a field's value varies between those runs, only its
 * presence is checked. If its presence varies too, the field is ignored.
 */
function fieldDifferences(outcomes: readonly Outcome[], trial: Outcome, object: string): Symptom[] {
  const [usual, fields] = [outcomes.map((outcome) => outcome.fields(object)), trial.fields(object)];
  const paths = new Set([...(usual[0]?.keys() ?? []), ...fields.keys()]);
  return [...paths].flatMap((field) => {
    const values = new Set(usual.map((each) => each.get(field)));
    const value = fields.get(field);
    if (values.has(value) || (values.size > 1 && value !== undefined)) return [];
    // Ignore a condition that is also missing in a baseline run, or that is missing now and was not True in
    // any baseline run. Many operators add a condition only when it first becomes true, so its presence
    // depends on past events.
    if (CONDITION.test(field) && (values.has(undefined) || (value === undefined && !values.has('"True"'))))
      return [];
    const isSecret = object.startsWith('Secret ') && !/^(type|metadata\.(?!annotations))/.test(field);
    const [expected, actual] = [[...values][0], value].map((text) => (isSecret && text ? '<hidden>' : text));
    const message = fieldMessage(object, field, expected, actual);
    return [{ type: 'field', object, field, expected, actual, message }];
  });
}

function fieldMessage(object: string, field: string, expected?: string, actual?: string): string {
  const short = (text: string) =>
    text.length > VALUE_CHARACTERS_MAX ? `${text.slice(0, VALUE_CHARACTERS_MAX)}…` : text;
  if (actual === undefined) return `${object} has no ${field}.`;
  if (expected === undefined) return `${object} has an unexpected ${field}: ${short(actual)}.`;
  if (field.endsWith('[]')) {
    const [usual = [], items = []] = [expected, actual].map((text) => text.split(', '));
    const [extra, lost] = [
      items.find((item) => !usual.includes(item)),
      usual.find((item) => !items.includes(item)),
    ];
    const list = field.slice(0, -2);
    if (extra === undefined && lost !== undefined) return `${object} has no ${short(lost)} in ${list}.`;
    if (lost === undefined && extra !== undefined)
      return `${object} has an unexpected ${short(extra)} in ${list}.`;
  }
  if (short(expected) === short(actual)) return `${object} has a different ${field}.`;
  return `${object} has ${field} ${short(actual)} instead of ${short(expected)}.`;
}
