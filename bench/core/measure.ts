import type { DriverName } from '../support/drivers.ts';

export type Unit = 's' | 'ms' | 'MB' | '% of a core' | '/s' | 'µs' | '×';

/** One measured value. Without one, `skipped` or `failed` says why it was not measured. */
export interface Row {
  readonly what: string;
  readonly unit: Unit;
  readonly value?: number;
  /** The target: it is met if the value is not greater than this. */
  readonly atMost?: number;
  readonly skipped?: string;
  readonly failed?: string;
  /** A remark that readers need to understand the number. */
  readonly note?: string;
  /** All single values in the order of measurement, for the JSON output. */
  readonly samples?: readonly number[];
}

/** What the command line chooses of the measure `beside`. */
export interface Choices {
  /** The names of the rows; none means all. */
  readonly rows: readonly string[];
  readonly rounds: number;
  /** Only kubelab's programs run, and the rows have their values instead of ratios. */
  readonly isAlone: boolean;
}

/** The functions and facts that a measure gets from the benchmark program. */
export interface BenchContext {
  /** All drivers; the text says why one does not work on this machine. */
  readonly drivers: ReadonlyMap<DriverName, string | undefined>;
  /** `--pods`, for the measures whose size can be chosen. */
  readonly pods?: number | undefined;
  readonly choices: Choices;
  /** The cleanup runs when the measure ends, whether it fails or not, in reverse order. */
  defer(cleanup: () => Promise<void> | void): void;
  /** Prints a line of progress. */
  tell(line: string): void;
}

export interface Measure {
  readonly name: string;
  readonly summary: string;
  run(context: BenchContext): Promise<readonly Row[]>;
}

export type Verdict = 'met' | 'missed' | 'skipped' | 'failed' | '';

/** The verdict is empty for a row without a target. */
export function verdictOf({ value, atMost, failed }: Row): Verdict {
  if (failed !== undefined) return 'failed';
  if (value === undefined) return 'skipped';
  if (atMost === undefined) return '';
  return value <= atMost ? 'met' : 'missed';
}
