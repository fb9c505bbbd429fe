import { type Difference, lineOf } from './facts.ts';

/** Differences between a lab and Kubernetes 1.34. Each pattern is matched against `scenario: step: path | kubelab VALUE | upstream VALUE`. */
export interface Known {
  readonly line: RegExp;
  readonly reason: string;
}

/** kubelab answers otherwise on purpose. */
const ON_PURPOSE: readonly Known[] = [
  {
    line: /\| kubelab \(absent\) \| upstream (null|\{\})$/,
    reason:
      'Answers are the stored JSON, which leaves out what Go writes as null and as an empty struct. Clients read both alike.',
  },
];

/** kubelab follows 1.36, and the programs are those of 1.34. */
const BY_VERSION: readonly Known[] = [];

/** Two runs on the same cluster differ in these too. */
const BY_CHANCE: readonly Known[] = [];

/** Faults of kubelab that are not mended. They do not fail the comparison, which prints them at its end. */
export const OPEN: readonly Known[] = [];

export function knownDifference(difference: Difference): Known | undefined {
  const line = lineOf(difference);
  return [...OPEN, ...ON_PURPOSE, ...BY_VERSION, ...BY_CHANCE].find((known) => known.line.test(line));
}
