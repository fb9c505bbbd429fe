/** Aligns two lists of lines. */

/** A line from the first list, the second list, or both. */
export type Row = readonly [left: string | undefined, right: string | undefined];

/**
 * The maximum size of the longest-common-subsequence table. Longer lists are not aligned, because the table
 * would use too much memory.
 */
const CELLS_MAX = 16_000_000;

/** Pairs the lines of a longest common subsequence. */
export function aligned(left: readonly string[], right: readonly string[]): Row[] {
  const width = right.length + 1;
  const isSmall = left.length * width <= CELLS_MAX;
  const table = new Uint16Array(isSmall ? left.length * width : 0);
  const common = (l: number, r: number) => table[l * width + r] ?? 0;
  for (let l = isSmall ? left.length - 1 : -1; l >= 0; l--)
    for (let r = right.length - 1; r >= 0; r--)
      table[l * width + r] =
        left[l] === right[r] ? common(l + 1, r + 1) + 1 : Math.max(common(l + 1, r), common(l, r + 1));
  const rows: Row[] = [];
  for (let [l, r] = [0, 0]; l < left.length || r < right.length;)
    if (left[l] === right[r]) rows.push([left[l++], right[r++]]);
    else if (r === right.length || (l < left.length && common(l + 1, r) > common(l, r + 1)))
      rows.push([left[l++], undefined]);
    else rows.push([undefined, right[r++]]);
  return rows;
}

/** Formats a diff in the style of `diff -u`, with removed lines before added lines. */
export function unified(left: readonly string[], right: readonly string[]): string[] {
  return aligned(right, left).map(([added, removed]) =>
    added === removed ? ` ${added}` : added === undefined ? `-${removed}` : `+${added}`,
  );
}

/** Formats the rows in two columns, in the style of `diff -y`. */
export function columns(rows: readonly Row[]): string[] {
  const width = Math.max(...rows.map(([left = '']) => left.length));
  return rows.map(([left, right]) => {
    const mark = left === undefined ? '>' : right === undefined ? '<' : ' ';
    return ` ${(left ?? '').padEnd(width)} ${mark} ${right ?? ''}`.trimEnd();
  });
}
