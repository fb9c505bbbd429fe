import { errorMessage, nearest, UsageError } from '@kubelab/component-base';

/** A subcommand that works on a data directory or a cluster. */
export interface Tool {
  /** One line for `--help`. */
  readonly summary: string;
  /**
   * Runs the tool. If it throws a `UsageError`, the process exits with code 2. Any other error gives exit
   * code 1.
   */
  run(argv: readonly string[]): Promise<void>;
}

export type Tools = Readonly<Record<string, Tool>>;

/**
 * The subcommands of `kubelab etcd-lite`, by name. Each subcommand's module is imported only when the
 * subcommand runs.
 */
export const TOOLS: Tools = {
  'replace-member': {
    summary: 'replace a dead member of a cluster, in one step',
    run: async (argv) => (await import('./replace-member.ts')).replaceMember(argv),
  },
  restore: {
    summary: 'create a data directory from a snapshot of etcd or etcd-lite',
    run: async (argv) => (await import('./restore.ts')).restore(argv),
  },
  'snapshot-status': {
    summary: 'show the status of a snapshot',
    run: async (argv) => (await import('./snapshot-status.ts')).snapshotStatusTool(argv),
  },
};

/**
 * Runs the tool named by the first argument. Returns false if that argument is missing or is a flag, in which
 * case the caller should start a member.
 */
export async function runTool(argv: readonly string[], tools: Tools = TOOLS): Promise<boolean> {
  const [name, ...rest] = argv;
  if (name === undefined || name.startsWith('-')) return false;
  try {
    const tool = Object.hasOwn(tools, name) ? tools[name] : undefined;
    if (tool === undefined) throw unknownTool(name, tools);
    await tool.run(rest);
  } catch (error) {
    const hint = error instanceof UsageError && error.hint !== undefined ? ` (${error.hint})` : '';
    process.stderr.write(`Error: ${errorMessage(error)}${hint}\n`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
  return true;
}

/** Returns the section of `--help` that lists the tools, or an empty string if there are none. */
export function toolsHelp(tools: Tools = TOOLS): string {
  const names = Object.keys(tools).toSorted();
  if (names.length === 0) return '';
  const width = Math.max(...names.map((name) => name.length)) + 3;
  const lines = names.map((name) => `  ${name.padEnd(width)}${tools[name]?.summary}`);
  return ['', '', 'Tools (run "kubelab etcd-lite <tool> --help" for details):', ...lines].join('\n');
}

function unknownTool(name: string, tools: Tools): UsageError {
  const near = nearest(name, Object.keys(tools));
  return new UsageError(
    `'${name}' is neither a flag nor a tool`,
    near === undefined ? "see 'kubelab etcd-lite --help'" : `did you mean "${near}"?`,
  );
}
