/** The file that is passed to `--accepted`. It lists the known symptoms, one per line. */

import { type Finding, keyOfSymptom, leading, OUTPUT, summaryOf } from './findings.ts';
import type { Symptom } from './symptom.ts';

/**
 * Returns a symptom's id for the `--accepted` file. The id omits the injected fault, because several faults
 * can expose the same bug, and the time budget and the shard determine which of those faults runs first.
 */
export function idOfSymptom(symptom: Symptom): string {
  const [message = '', output = ''] = symptom.message.split(OUTPUT);
  const isNamed = symptom.object !== undefined || symptom.field !== undefined;
  // Include the program's output only if it is a panic message, because that tells different crashes apart.
  // Other output varies between runs.
  const panic = /^(panic|fatal error|\w*Error):/.test(output) ? output.replace(/\w*\d\w*/g, '0') : '';
  return normalized(isNamed ? keyOfSymptom(symptom) : `${symptom.type} ${message} ${panic}`);
}

const normalized = (line: string) => line.trim().replace(/\s+/g, ' ');

/**
 * Returns the lines to add to the `--accepted` file for a finding. They cover the symptoms of all trials in
 * the finding.
 */
export function idsOf({ symptoms, also }: Pick<Finding, 'symptoms' | 'also'>): string[] {
  return [...new Set([symptoms, ...also.map((other) => other.symptoms)].flatMap(leading).map(idOfSymptom))];
}

export function acceptText(finding: Finding): string {
  return `# ${normalized(summaryOf(finding))}\n${idsOf(finding).join('\n')}\n`;
}

export class Accepted {
  /**
   * The accepted symptom ids from the file. Object names and numbers are masked, so that an id also matches
   * the same symptom on another object of the workload.
   */
  readonly #ids: ReadonlySet<string>;
  readonly #generalize: (id: string) => string;

  constructor(text: string, generalize: (id: string) => string) {
    this.#ids = new Set(text.split('\n').map((line) => generalize(normalized(line))));
    this.#generalize = generalize;
  }

  /**
   * Filters out accepted symptoms, so that a known bug does not hide a new one in the same trial. Returns an
   * empty list if all primary symptoms (see `leading`) are accepted.
   */
  without(symptoms: readonly Symptom[]): Symptom[] {
    const isNew = (symptom: Symptom) => !this.#ids.has(this.#generalize(idOfSymptom(symptom)));
    return leading(symptoms).some(isNew) ? symptoms.filter(isNew) : [];
  }
}
