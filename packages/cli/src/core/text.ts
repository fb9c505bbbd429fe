/** Formats parts of messages. Pure. */
import type { LabPlan } from '@kubelab/lab/plan';

/** The `--name` flag for a suggested command, with a leading space. Empty for the default lab. */
export function nameFlag({ name }: Pick<LabPlan, 'name'>): string {
  return name === 'lab' ? '' : ` --name ${name}`;
}

/** Commands for a user to type, with their comments in one column. */
export function commandLines(rows: readonly (readonly [command: string, comment: string])[]): string[] {
  const width = Math.max(...rows.map(([command]) => command.length));
  return rows.map(([command, comment]) => `  ${command.padEnd(width)}  # ${comment}`);
}

/** Lines whose cells are aligned in columns. */
export function table(cells: readonly (readonly string[])[]): string {
  const widthOf = (column: number) => Math.max(...cells.map((line) => (line[column] ?? '').length));
  const padded = (line: readonly string[]) =>
    line.map((cell, column) => cell.padEnd(widthOf(column))).join('   ');
  return cells.map((line) => `${padded(line).trimEnd()}\n`).join('');
}

export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}

/** The first `max` names, followed by the number of the others: `a, b and 3 more`. */
export function someOf(names: readonly string[], max: number, others = 'more'): string {
  return names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} ${others}` : '');
}
