/**
 * Decides the order of the trials. The restart after the workload comes first. Then four lists take turns:
 * the likely `lag`, `crash` and `slow-list` trials, which have found most of the known bugs, and all other
 * trials.
 */
import type { Candidate } from './faults/fault-type.ts';
import type { Fault } from './faults/index.ts';

export interface PlannedTrial extends Candidate<Fault> {
  /** The workload step that precedes the fault. */
  readonly step: string;
  /** Whether the trial runs after all others, because it resembles an earlier one or may never be reached. */
  readonly isDeferred: boolean;
}

const TURNS = ['lag', 'crash', 'slow-list', 'other'] as const;

export function ordered(trials: readonly PlannedTrial[]): Fault[] {
  const order = trials.filter(({ fault }) => fault.type === 'restart');
  const lists = Map.groupBy(
    trials.filter((trial) => !order.includes(trial)),
    ({ fault, isLikely, isDeferred }) => (isLikely === true && !isDeferred ? fault.type : 'other'),
  );
  const counts = new Map(order.map(({ step }) => [step, 1]));
  const countOf = (typeOrStep: string) => counts.get(typeOrStep) ?? 0;
  const byRank = (a: PlannedTrial, b: PlannedTrial) => a.rank - b.rank || countOf(a.step) - countOf(b.step);
  const byCoverage = (a: PlannedTrial, b: PlannedTrial) =>
    Number(a.isDeferred) - Number(b.isDeferred) ||
    countOf(a.fault.type) - countOf(b.fault.type) ||
    Math.sign(countOf(a.step)) - Math.sign(countOf(b.step)) ||
    byRank(a, b);

  while (order.length < trials.length)
    for (const turn of TURNS) {
      const list = lists.get(turn) ?? [];
      if (list.length === 0) continue;
      const compare = turn === 'other' ? byCoverage : byRank;
      const next = list.reduce((best, trial) => (compare(trial, best) < 0 ? trial : best));
      order.push(...list.splice(list.indexOf(next), 1));
      for (const key of [next.fault.type, next.step]) counts.set(key, countOf(key) + 1);
    }
  return order.map(({ fault }) => fault);
}
