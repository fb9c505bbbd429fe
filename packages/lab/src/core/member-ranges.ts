/** Ranges of member names: `node-1..100` means `node-1` to `node-100`. Pure. */
import type { LabPlan } from './plan.ts';

/**
 * Expands a name or a range such as `node-1..5`. The first and last name are always returned. Names between
 * them are returned only if they are in the plan.
 */
export function namesOf(plan: Pick<LabPlan, 'members'>, word: string): string[] {
  const [, kind, from, to] = /^(.+)-(\d+)\.\.(?:\1-)?(\d+)$/.exec(word) ?? [];
  if (kind === undefined) return [word];
  const [first = 0, last = 0] = [Number(from), Number(to)].toSorted((a, b) => a - b);
  const between = plan.members
    .filter((member) => member.kind === kind && member.index > first && member.index < last)
    .toSorted((a, b) => a.index - b.index);
  return [...new Set([`${kind}-${first}`, ...between.map(({ name }) => name), `${kind}-${last}`])];
}

/** Replaces each run of three or more consecutive names with a range. */
export function asRanges(names: readonly string[]): string[] {
  const runs: string[][] = [];
  for (const name of names) {
    const run = runs.at(-1);
    const next = run?.at(-1)?.replace(/\d+$/, (index) => String(Number(index) + 1));
    if (name === next) run?.push(name);
    else runs.push([name]);
  }
  return runs.flatMap((run) => (run.length < 3 ? run : `${run[0]}..${/\d+$/.exec(run.at(-1) ?? '')?.[0]}`));
}

const WORDS_MAX = 12;

/** Formats names for a message, and abbreviates long lists. */
export function listNames(names: readonly string[]): string {
  if (names.length <= WORDS_MAX) return names.join(', ');
  const words = asRanges(names);
  return words.length <= WORDS_MAX
    ? words.join(', ')
    : `${words.slice(0, 3).join(', ')}, … (${names.length} in total)`;
}
