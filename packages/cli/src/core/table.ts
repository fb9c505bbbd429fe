/** Lines whose cells are aligned in columns. */
export function table(cells: readonly (readonly string[])[]): string {
  const widthOf = (column: number) => Math.max(...cells.map((line) => (line[column] ?? '').length));
  const padded = (line: readonly string[]) =>
    line.map((cell, column) => cell.padEnd(widthOf(column))).join('   ');
  return cells.map((line) => `${padded(line).trimEnd()}\n`).join('');
}
