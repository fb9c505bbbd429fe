/** Commands for a user to type, with their comments in one column. */
export function commandLines(rows: readonly (readonly [command: string, comment: string])[]): string[] {
  const width = Math.max(...rows.map(([command]) => command.length));
  return rows.map(([command, comment]) => `  ${command.padEnd(width)}  # ${comment}`);
}
