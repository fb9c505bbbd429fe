import type { DriverName } from '../support/drivers.ts';

export type Unit = 's' | 'ms' | 'MB' | '% of a core' | '×';

/** One row of the result table. If it has no value, `skipped` or `failed` gives the reason. */
export interface Row {
  readonly what: string;
  readonly unit: Unit;
  readonly value?: number;
  /** The target, as an upper limit for the value. */
  readonly atMost?: number;
  readonly skipped?: string;
  readonly failed?: string;
  /** A remark that helps to interpret the value. */
  readonly note?: string;
  /**
   * The individual measurements, in the order in which they were taken. They appear only in the JSON output.
   */
  readonly samples?: readonly number[];
}

/** Command-line options of the `beside` and `shapes` benchmarks. */
export interface Choices {
  /** The rows to measure. An empty list means all rows. */
  readonly rows: readonly string[];
  readonly rounds: number;
  /** If true, only kubelab's components run, and the rows report absolute values instead of ratios. */
  readonly isAlone: boolean;
}

/** The options and helpers that the runner passes to each benchmark. */
export interface BenchContext {
  /** Maps each driver to the reason why it does not work on this machine, or to undefined if it works. */
  readonly drivers: ReadonlyMap<DriverName, string | undefined>;
  /** The value of `--pods`, for benchmarks with a configurable size. */
  readonly pods?: number | undefined;
  readonly choices: Choices;
  /** Registers a cleanup. Cleanups run in reverse order when the benchmark ends, even if it fails. */
  defer(cleanup: () => Promise<void> | void): void;
  /** Prints a line of progress. */
  tell(line: string): void;
}

export interface Measure {
  readonly name: string;
  readonly summary: string;
  /** True if it takes too long to be part of a run of all benchmarks. */
  readonly isOnlyByName?: boolean;
  run(context: BenchContext): Promise<readonly Row[]>;
}

export type Verdict = 'met' | 'missed' | 'skipped' | 'failed' | '';

/** Compares a row's value with its target. Returns an empty string if the row has no target. */
export function verdictOf({ value, atMost, failed }: Row): Verdict {
  if (failed !== undefined) return 'failed';
  if (value === undefined) return 'skipped';
  if (atMost === undefined) return '';
  return value <= atMost ? 'met' : 'missed';
}
