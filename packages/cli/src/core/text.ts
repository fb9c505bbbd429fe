/** Formats parts of messages. Pure. */
import type { LabPlan } from '@kubelab/lab/plan';

/**
 * Returns the `--name` flag for a suggested command, with a leading space, or an empty string for the default
 * lab.
 */
export function nameFlag({ name }: Pick<LabPlan, 'name'>): string {
  return name === 'lab' ? '' : ` --name ${name}`;
}

/** Formats suggested commands, with their comments aligned in one column. */
export function commandLines(rows: readonly (readonly [command: string, comment: string])[]): string[] {
  const width = Math.max(...rows.map(([command]) => command.length));
  return rows.map(([command, comment]) => `  ${command.padEnd(width)}  # ${comment}`);
}

export function counted(count: number, thing: string): string {
  return `${count} ${thing}${count === 1 ? '' : 's'}`;
}
