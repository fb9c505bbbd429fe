import { type FlagSpecs, parseCommandLine } from '@kubelab/component-base';

/** The arguments of a tool, as its `--help` shows them. */
export interface ToolUsage<S extends FlagSpecs> {
  /** The usage line, such as `restore <filename> --data-dir {output dir} [options]`. */
  readonly usage: string;
  readonly summary: string;
  readonly flags: S;
}

/**
 * Parses a tool's command line, in which flags and arguments may be mixed. For `--help`, prints the help text
 * and returns undefined.
 */
export function toolArguments<const S extends FlagSpecs>(usage: ToolUsage<S>, argv: readonly string[]) {
  if (!argv.includes('--help') && !argv.includes('-h')) return parseCommandLine(usage.flags, argv);
  process.stdout.write(`${help(usage)}\n`);
  return undefined;
}

function help<S extends FlagSpecs>({ usage, summary, flags }: ToolUsage<S>): string {
  const lines = Object.entries(flags).map(([name, spec]) => {
    const shown = `${spec.short === undefined ? '    ' : `-${spec.short}, `}--${name}`;
    const isSet = spec.default !== undefined && spec.default !== false && spec.default !== '';
    return `  ${shown.padEnd(36)}${spec.description}${isSet ? ` (default ${String(spec.default)})` : ''}`;
  });
  return [summary, '', `Usage: kubelab etcd-lite ${usage}`, '', 'Flags:', ...lines].join('\n');
}
