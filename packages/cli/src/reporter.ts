/**
 * The interface through which lab operations report progress. OPS-1: operations never print, so the caller
 * decides what is shown and where.
 */
import type { LabPlan } from '@kubelab/lab/plan';

export interface Reporter {
  readonly info: (line: string) => void;
  readonly warn: (line: string) => void;
  /** The output stream for progress lines that are written incrementally. */
  readonly out: Output;
  /** Resolves with the user's answer. Absent if there is no user to ask. */
  readonly ask?: ((question: string) => Promise<string>) | undefined;
  /** Runs a lab's startup steps in order, and shows their progress. */
  readonly runSteps: (steps: readonly Step[], plan: LabPlan) => Promise<void>;
}

export interface Output {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

export interface Step {
  readonly title: string;
  readonly isSkipped?: boolean;
  /**
   * Runs the step. The step calls `progress` to report what it is waiting for. To end as skipped instead of
   * failed, it calls `skip` with the reason.
   */
  run(progress: (line: string) => void, skip: (reason: string) => void): Promise<unknown>;
}

/** Describes a problem, and asks the user whether to go on. Without a terminal, the answer is no. */
export async function agrees(
  { info, ask, out }: Reporter,
  problem: string,
  question: string,
): Promise<boolean> {
  if (ask === undefined || out.isTTY !== true) return false;
  info(problem);
  return /^y(es)?$/i.test(await ask(`${question} [y/N] `));
}

const ignore = () => undefined;

export const SILENT: Reporter = {
  info: ignore,
  warn: ignore,
  out: { write: ignore },
  async runSteps(steps) {
    for (const step of steps) if (step.isSkipped !== true) await step.run(ignore, ignore);
  },
};
