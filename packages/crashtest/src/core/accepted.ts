/** The file that is passed to `--accepted`. It lists the known symptoms, one per line. */

import { type Finding, keyOfSymptom, leading, OUTPUT, summaryOf } from './findings.ts';
import type { Symptom } from './symptom.ts';

/**
 * Returns the id of a symptom. The id does not include the fault, because which trial exposes a bug first depends on the time budget and
 * the shard.
 */
function idOf(symptom: Symptom): string {
  const [message = '', output = ''] = symptom.message.split(OUTPUT);
  const isNamed = symptom.object !== undefined || symptom.field !== undefined;
  // Include the program's output only if it is a panic message, which distinguishes crashes. Other output varies between runs.
  const panic = /^(panic|fatal error|\w*Error):/.test(output) ? output.replace(/\w*\d\w*/g, '0') : '';
  return normalized(isNamed ? keyOfSymptom(symptom) : `${symptom.type} ${message} ${panic}`);
}

const normalized = (line: string) => line.trim().replace(/\s+/g, ' ');

/** Returns the lines to add to the `--accepted` file for a finding. They cover the symptoms of all trials in the finding. */
export function idsOf({ symptoms, also }: Pick<Finding, 'symptoms' | 'also'>): string[] {
  return [...new Set([symptoms, ...also.map((other) => other.symptoms)].flatMap(leading).map(idOf))];
}

export function acceptText(finding: Finding): string {
  return `# ${normalized(summaryOf(finding))}\n${idsOf(finding).join('\n')}\n`;
}

export class Accepted {
  /** The file's lines without object names and numbers, so that a line also matches the same symptom on another object of the workload. */
  readonly #ids: ReadonlySet<string>;
  readonly #generalize: (id: string) => string;

  constructor(text: string, generalize: (id: string) => string) {
    this.#ids = new Set(text.split('\n').map((line) => generalize(normalized(line))));
    this.#generalize = generalize;
  }

  /**
   * Filters out accepted symptoms, so that a known bug does not hide a new one in the same trial. Returns an empty list if all primary
   * symptoms (see `leading`) are accepted.
   */
  without(symptoms: readonly Symptom[]): Symptom[] {
    const isNew = (symptom: Symptom) => !this.#ids.has(this.#generalize(idOf(symptom)));
    return leading(symptoms).some(isNew) ? symptoms.filter(isNew) : [];
  }
}
