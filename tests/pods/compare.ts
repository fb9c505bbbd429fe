/** Decides whether a pod differs, given that neither kubelet does exactly the same in every run. */
import { excuseFor } from './excuses.ts';
import type { Facts } from './facts.ts';

const RUNS_MAX = 3;

export interface Verdict {
  readonly runs: number;
  /** Facts that were the same in all runs on Kubernetes, and different in most runs on kubelab. */
  readonly differences: string[];
  /**
   * Facts that were the same in all runs on Kubernetes, and different in a minority of the runs on kubelab.
   */
  readonly occasional: string[];
  /** The reasons for the differences that do not count. */
  readonly excuses: Set<string>;
}

export function judge(ours: readonly Facts[], theirs: readonly Facts[], runtime: string): Verdict {
  const verdict: Verdict = { runs: ours.length, differences: [], occasional: [], excuses: new Set() };
  // An incomplete run on Kubernetes would disagree with the others in most facts, and so hide differences.
  const complete = theirs.filter((facts) => facts.get('scenario') === 'completed');
  if (complete.length === 0)
    return { ...verdict, differences: [`the scenario fails on Kubernetes: ${theirs[0]?.get('scenario')}`] };
  for (const key of new Set([...ours, ...complete].flatMap((facts) => [...facts.keys()]))) {
    const valueIn = (facts: Facts) => facts.get(key) ?? 'absent';
    const [expected, ...others] = new Set(complete.map(valueIn));
    if (others.length > 0) continue;
    const lines: string[] = [];
    for (const value of ours.map(valueIn).filter((each) => each !== expected)) {
      const line = `${key}: ${value} ≠ ${expected}`;
      const excuse = excuseFor(line, runtime);
      if (excuse === undefined) lines.push(line);
      else verdict.excuses.add(excuse);
    }
    (lines.length > ours.length / 2 ? verdict.differences : verdict.occasional).push(...lines.slice(0, 1));
  }
  return verdict;
}

/**
 * Runs a pod on both sides, and repeats that while a fact differs. `runBoth` returns kubelab's facts first.
 */
export async function compare(
  runBoth: (round: number) => Promise<readonly [Facts, Facts]>,
  runtime: string,
): Promise<Verdict> {
  const rounds: (readonly [Facts, Facts])[] = [];
  for (;;) {
    rounds.push(await runBoth(rounds.length));
    const verdict = judge(
      rounds.map(([ours]) => ours),
      rounds.map(([, theirs]) => theirs),
      runtime,
    );
    if (rounds.length === RUNS_MAX || verdict.differences.length + verdict.occasional.length === 0)
      return verdict;
  }
}
