export interface ChangedRange {
  readonly from: number;
  readonly to: number;
  readonly insert: string;
}

/** A change of more lines than this replaces the rest of the text. */
const LOOKAHEAD_LINES = 100;

/**
 * Returns replacements of whole lines that turn `before` into `after`. An editor that applies only these
 * keeps its cursor, scroll position and undo history.
 */
export function changedRanges(before: string, after: string): ChangedRange[] {
  const [old, next] = [before.split(/(?<=\n)/), after.split(/(?<=\n)/)];
  const ranges: ChangedRange[] = [];

  const nextMatch = (i: number, j: number): [number, number] => {
    for (let distance = 0; distance <= LOOKAHEAD_LINES; distance++)
      for (let skip = 0; skip <= distance && i + skip < old.length; skip++)
        if (old[i + skip] === next[j + distance - skip]) return [i + skip, j + distance - skip];
    return [old.length, next.length];
  };

  for (let [i, j, from] = [0, 0, 0]; i < old.length || j < next.length;) {
    const [oldEnd, nextEnd] = nextMatch(i, j);
    const to = from + old.slice(i, oldEnd).join('').length;
    if (oldEnd > i || nextEnd > j) ranges.push({ from, to, insert: next.slice(j, nextEnd).join('') });
    [i, j, from] = [oldEnd + 1, nextEnd + 1, to + (old[oldEnd]?.length ?? 0)];
  }
  return ranges;
}
