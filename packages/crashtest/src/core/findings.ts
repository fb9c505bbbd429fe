/**
 * Decides which symptoms matter most, whether they are reproducible, and which trials have the same cause.
 */

import { type Fault, faultText } from './faults/index.ts';
import { keyOfMoment } from './run.ts';
import type { Symptom } from './symptom.ts';

/** The data that is kept for the report from a run with symptoms. */
export interface Evidence {
  /** A comparison of this run's objects and operator requests with those of a run without faults. */
  readonly comparison: string;
  /** The writes that failed after the fault began, and that do not fail in undisturbed runs. */
  readonly failedWrites: readonly { readonly resource: string; readonly text: string }[];
  readonly operatorLog: string;
  /** The output of the workload and the check. */
  readonly workloadLog: string;
  /** The recording of the run, as an HTML page. */
  readonly recording?: string | undefined;
}

export interface Finding {
  readonly fault: Fault;
  /** The symptoms, with the main one first. */
  readonly symptoms: readonly Symptom[];
  /** Other trials that appear to have the same cause. */
  readonly also: Pick<Finding, 'fault' | 'symptoms'>[];
  /** How long the cluster was left alone before the symptoms were recorded. */
  readonly waitedMs: number;
  readonly evidence: Evidence;
  /** The result of the same trial on real Kubernetes, if that was requested. */
  upstream?: 'confirmed' | 'not confirmed';
  /** The folder to which the finding's files were written. */
  folder?: string;
}

/**
 * The order of symptom types in a report, lowest first. An operator exit comes first, because it explains the
 * other symptoms. A failed command comes last, because it says the least about the cause.
 */
const ORDER: Record<Symptom['type'], number> = {
  'operator-exited': 0,
  missing: 1,
  extra: 1,
  terminating: 1,
  recreated: 1,
  invariant: 2,
  repeated: 2,
  condition: 3,
  field: 3,
  'never-settles': 4,
  'workload-failed': 4,
  'check-failed': 4,
};
const FREE_TEXT = /^status\.(.*\.)?\w*(message|msg|error|reason|description|detail)s?(\[\])?$/i;
const HEADLINE_CHARACTERS_MAX = 120;
const NAME_CHARACTERS_MIN = 21;
/** Separates a message from the line of output that it quotes. */
export const OUTPUT = ' Its output: ';

export function keyOfSymptom({ type, object = '', field = '' }: Symptom): string {
  return `${type} ${object} ${field}`;
}

/**
 * Reports whether the symptom is only a difference in the text of a status message. Such messages often
 * describe past events rather than the current state.
 */
function isFreeText({ type, field = '', expected = '', actual = '' }: Symptom): boolean {
  return type === 'field' && FREE_TEXT.test(field) && `${expected}${actual}`.includes(' ');
}

/**
 * Sorts symptoms by significance, most significant first. Returns an empty list if only status messages
 * differ.
 */
export function significant(symptoms: readonly Symptom[]): Symptom[] {
  const orderOf = (symptom: Symptom) => (isFreeText(symptom) ? Number.MAX_SAFE_INTEGER : ORDER[symptom.type]);
  return symptoms.every(isFreeText) ? [] : symptoms.toSorted((a, b) => orderOf(a) - orderOf(b));
}

/**
 * Returns the primary symptoms. The other symptoms are usually consequences of these. A symptom is primary if
 * it concerns a whole object or an invariant, or if it has the same rank in `ORDER` as the first symptom.
 */
export function leading(symptoms: readonly Symptom[]): Symptom[] {
  const limit = Math.max(ORDER.invariant, ORDER[symptoms[0]?.type ?? 'missing']);
  return symptoms.filter((symptom) => ORDER[symptom.type] <= limit && !isFreeText(symptom));
}

/**
 * Reports whether the symptom is a state that the operator can still repair, rather than an event that has
 * already happened.
 */
export function canHeal({ type }: Symptom): boolean {
  return !['operator-exited', 'recreated', 'repeated', 'invariant', 'condition'].includes(type);
}

/**
 * Reports whether the symptom counts only because it differs from the baseline (fault-free) runs. All other
 * symptoms are failures even if they also occur without a fault.
 */
export function isDifference({ type }: Symptom): boolean {
  return ['missing', 'extra', 'terminating', 'recreated', 'repeated', 'field', 'condition'].includes(type);
}

/** Returns the symptoms that occurred in both runs. */
export function repeated(first: readonly Symptom[], second: readonly Symptom[]): Symptom[] {
  const keys = new Set(first.map(keyOfSymptom));
  const common = second.filter((symptom) => keys.has(keyOfSymptom(symptom)));
  // If the workload failed in both runs, keep all of `second`. A workload that was stopped early has
  // different symptoms from one that ran until it failed.
  return common.some(({ type }) => type === 'workload-failed') ? [...second] : common;
}

export function except(symptoms: readonly Symptom[], others: readonly Symptom[]): Symptom[] {
  const keys = new Set(others.map(keyOfSymptom));
  return symptoms.filter((symptom) => !keys.has(keyOfSymptom(symptom)));
}

/**
 * Returns the first of `findings` that appears to have the same cause as the given trial. A finding matches
 * if its main symptom is the same as the trial's. It also matches if the two share any symptom and their
 * faults were injected at the same point.
 */
export function sameCause<T extends Pick<Finding, 'fault' | 'symptoms'>>(
  findings: readonly T[],
  { fault, symptoms }: Pick<Finding, 'fault' | 'symptoms'>,
  generalize: (id: string) => string,
): T | undefined {
  const shapeOf = (symptom: Symptom) => generalize(keyOfSymptom(symptom));
  const shapes = symptoms.map(shapeOf);
  return findings.find((finding) => {
    const known = finding.symptoms.map(shapeOf);
    const isSameMoment = keyOfMoment(finding.fault.at) === keyOfMoment(fault.at);
    return known[0] === shapes[0] || (isSameMoment && shapes.some((shape) => known.includes(shape)));
  });
}

/**
 * Describes the fault that caused a finding. For a `lag` fault (delayed watch events), the text names the
 * write that failed because of the stale cache. It does not say at which event the delay began, because that
 * event may be unrelated to the bug.
 */
export function causeOf({ fault, evidence }: Pick<Finding, 'fault' | 'evidence'>): string {
  const stale = evidence.failedWrites.find(({ resource }) => resource === fault.at.resource);
  if (fault.type !== 'lag' || stale === undefined) return faultText(fault);
  return `${faultText(fault).split(',')[0]}, and a request failed: ${stale.text}.`;
}

/**
 * Returns a one-line summary, such as "Killed after creating Secret db-tls. Secret db-tls-internal was never
 * created." If that is too long, returns only the symptom, and shortens the object's name if necessary.
 */
export function summaryOf(finding: Pick<Finding, 'fault' | 'symptoms' | 'evidence'>): string {
  const [cause, [main]] = [causeOf(finding), finding.symptoms];
  if (main === undefined) return cause;
  const [message = ''] = main.message.split(OUTPUT);
  const fits = (line: string) => line.length <= HEADLINE_CHARACTERS_MAX;
  const symptom =
    main.type === 'field' && !fits(message) ? `${main.object} has a different ${main.field}.` : message;
  const lines = [`${cause} ${main.message}`, `${cause} ${symptom}`, symptom];
  return lines.find(fits) ?? shortened(symptom, main.object);
}

/** Removes the middle of the object's name, because the names of related objects often differ at the end. */
function shortened(symptom: string, object = ''): string {
  const name = object.slice(object.indexOf(' ') + 1);
  const room = Math.max(NAME_CHARACTERS_MIN, HEADLINE_CHARACTERS_MAX - (symptom.length - name.length));
  const half = Math.floor((room - 1) / 2);
  const line =
    name.length > room
      ? symptom.replaceAll(name, () => `${name.slice(0, half)}…${name.slice(-half)}`)
      : symptom;
  return line.length > HEADLINE_CHARACTERS_MAX ? `${line.slice(0, HEADLINE_CHARACTERS_MAX - 1)}…` : line;
}
