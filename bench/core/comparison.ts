import type { Row } from './measure.ts';
import { median } from './stats.ts';
import { digits, renderCells } from './table.ts';

/** The rows of one benchmark in one round, from this checkout and from the other commit. */
export type Round = Readonly<Record<'ours' | 'theirs', readonly Row[]>>;

export interface Comparison {
  readonly what: string;
  readonly unit: string;
  /** One value for each round. */
  readonly ours: readonly number[];
  readonly theirs: readonly number[];
  /** Why there is no ratio. */
  readonly missing?: string;
}

/** Pairs the rows of the two commits by their labels. */
export function compare(rounds: readonly Round[]): Comparison[] {
  const all = rounds.flatMap(({ ours, theirs }) => [...ours, ...theirs]);
  return [...Map.groupBy(all, ({ what }) => what)].map(([what, rows]) => {
    const valuesOf = (side: keyof Round) =>
      rounds.flatMap((round) => round[side].find((row) => row.what === what)?.value ?? []);
    const [ours, theirs] = [valuesOf('ours'), valuesOf('theirs')];
    const comparison = { what, unit: rows[0]?.unit ?? '', ours, theirs };

    const failed = rows.find((row) => row.failed !== undefined)?.failed;
    if (failed !== undefined) return { ...comparison, missing: `failed: ${failed}` };
    if (ours.length < rounds.length || theirs.length < rounds.length) {
      const skipped = rows.find((row) => row.skipped !== undefined)?.skipped;
      return { ...comparison, missing: skipped ?? 'not measured in every round of both commits' };
    }
    const isPositive = [...ours, ...theirs].every((value) => value > 0);
    return isPositive ? comparison : { ...comparison, missing: 'a value is zero or negative' };
  });
}

export const comparisonHeader = (commit: string) =>
  renderCells(['benchmark', 'what', 'this checkout', commit, 'ratio', 'spread']);

/** Shows the median of each side, and the median and range of the ratios within each round. */
export function renderComparison(name: string, { what, unit, ours, theirs, missing }: Comparison): string {
  const values = [ours, theirs].map((some) => (some.length === 0 ? '-' : `${digits(median(some))} ${unit}`));
  if (missing !== undefined) return renderCells([name, what, ...values, '-', missing]);

  const ratios = ours.map((value, round) => value / (theirs[round] ?? Number.NaN));
  const range = `${digits(Math.min(...ratios))} to ${digits(Math.max(...ratios))}`;
  const spread = ratios.length > 1 ? range : 'unknown after one round';
  return renderCells([name, what, ...values, digits(median(ratios)), spread]);
}
