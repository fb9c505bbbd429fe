import { type Row, verdictOf } from './measure.ts';

const WIDTHS = [9, 54, 16, 16, 8];

/**
 * Formats one benchmark's results as table rows. Each row has the benchmark's name, a label, the value, the
 * target, the verdict and a note.
 */
export function renderRows(measure: string, rows: readonly Row[]): string {
  return rows
    .map((row) =>
      renderCells([
        measure,
        row.what,
        row.value === undefined ? '-' : `${digits(row.value)} ${row.unit}`,
        row.atMost === undefined ? '' : `≤ ${row.atMost} ${row.unit}`,
        verdictOf(row),
        row.failed ?? row.skipped ?? row.note ?? '',
      ]),
    )
    .join('\n');
}

export const HEADER = renderCells(['benchmark', 'what', 'value', 'target', 'verdict', '']);

/** Pads each cell to the width of its column. The last cell may be longer. */
export function renderCells(cells: readonly string[]): string {
  return cells
    .map((cell, i) => cell.padEnd(WIDTHS[i] ?? 0))
    .join(' ')
    .trimEnd();
}

/** Formats a number with three significant digits and without an exponent. */
export function digits(value: number): string {
  if (Math.abs(value) >= 100) return Math.round(value).toLocaleString('en', { useGrouping: false });
  return Number(value.toPrecision(3)).toString();
}
