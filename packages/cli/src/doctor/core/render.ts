import type { Level, Row } from './facts.ts';

const MARKS: Readonly<Record<Level, string>> = { ok: 'ok', note: 'note', warning: 'WARNING', wrong: 'WRONG' };
const MARK_WIDTH = 9;
const NAME_WIDTH = 10;

/** Formats one line for each check, followed by its problem and fix, if any. */
export function renderRows(rows: readonly Row[]): string {
  const indent = ' '.repeat(MARK_WIDTH + NAME_WIDTH);
  return rows
    .flatMap(({ name, level, found, problem, mend }) => [
      `${MARKS[level].padEnd(MARK_WIDTH)}${name.padEnd(NAME_WIDTH)}${found}\n`,
      ...(problem === undefined ? [] : [`${indent}${problem}\n`]),
      ...(mend === undefined ? [] : [`${indent}-> ${mend}\n`]),
    ])
    .join('');
}
