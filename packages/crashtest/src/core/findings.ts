/** Decides whether symptoms are reproducible, and which trials have the same cause. */
import type { Symptom } from './checks.ts';
import { type Fault, faultText } from './faults/index.ts';
import { keyOfMoment } from './run.ts';

export interface Finding {
  readonly fault: Fault;
  readonly symptoms: readonly Symptom[];
  /** Other faults that appear to have the same cause. */
  readonly also: Fault[];
  /** How long the cluster was left alone before the symptoms were recorded. */
  readonly waitedMs: number;
  readonly operatorLog: string;
  /** The output of the workload and the check. */
  readonly workloadLog: string;
  /** The result of the same trial on real Kubernetes, if that was requested. */
  upstream?: 'confirmed' | 'not confirmed';
}

export function keyOfSymptom({ type, object = '', field = '' }: Symptom): string {
  return `${type} ${object} ${field}`;
}

/** The symptoms that occurred in both runs. */
export function repeated(first: readonly Symptom[], second: readonly Symptom[]): Symptom[] {
  const keys = new Set(first.map(keyOfSymptom));
  const common = second.filter((symptom) => keys.has(keyOfSymptom(symptom)));
  // A workload that was stopped early has different symptoms from one that ran long enough to fail.
  return common.some(({ type }) => type === 'workload-failed') ? [...second] : common;
}

/** The finding with the same cause: one with the same main symptom, or with a shared symptom at the same change. */
export function sameCause(
  findings: readonly Finding[],
  { fault, symptoms }: Pick<Finding, 'fault' | 'symptoms'>,
  generalize: (id: string) => string,
): Finding | undefined {
  const shapeOf = (symptom: Symptom) => generalize(keyOfSymptom(symptom));
  const shapes = symptoms.map(shapeOf);
  return findings.find((finding) => {
    const known = finding.symptoms.map(shapeOf);
    const isSameMoment = keyOfMoment(finding.fault.at) === keyOfMoment(fault.at);
    return known[0] === shapes[0] || (isSameMoment && shapes.some((shape) => known.includes(shape)));
  });
}

/** "Killed after creating Secret db-tls. Secret db-tls-internal was never created." */
export function summaryOf({ fault, symptoms }: Pick<Finding, 'fault' | 'symptoms'>): string {
  return [faultText(fault), ...symptoms.slice(0, 1).map(({ message }) => message)].join(' ');
}
