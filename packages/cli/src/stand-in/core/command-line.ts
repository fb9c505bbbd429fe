/**
 * Reads a command line by the rules of cobra and pflag, which kind and minikube use, and with their error
 * messages. Pure.
 */
import {
  type FlagSpecs,
  type FlagValue,
  helpText,
  parseCommandLine,
  UsageError,
} from '@kubelab/component-base';
import { type Decision, specsOf } from './decisions.ts';

export interface ToolCommand {
  readonly summary: string;
  readonly flags: FlagSpecs;
  /** The arguments as the help shows them. Absent if the command takes none. */
  readonly words?: string;
}

/** The command line of a tool that kubelab stands in for. */
export interface Tool {
  readonly name: string;
  /** The commands, keyed by the command as it is typed. */
  readonly commands: Readonly<Record<string, ToolCommand>>;
  readonly globalFlags: FlagSpecs;
  /** The flags of the tool without a command. */
  readonly rootFlags: FlagSpecs;
  /** Maps each alias to its command. */
  readonly aliases: Readonly<Record<string, string>>;
  /** The advice for each command of the real tool that is not supported. It also covers the subcommands. */
  readonly rejected: Readonly<Record<string, string>>;
  /** The real tool's other flags, by command. Those of '' apply to every command. */
  readonly decisions: Readonly<Record<string, readonly Decision[]>>;
}

export interface ToolCall {
  /**
   * The words that select a command or a group of commands, such as `get nodes` or `get`. Empty if there are
   * none.
   */
  readonly path: string;
  readonly flags: Readonly<Record<string, FlagValue | undefined>>;
  readonly words: readonly string[];
}

export function readToolCall(tool: Tool, argv: readonly string[]): ToolCall {
  const { path, rest } = findCommand(tool, argv[0] === 'help' ? [...argv.slice(1), '--help'] : argv);
  if (Object.hasOwn(tool.rejected, path))
    throw new UsageError(`"${tool.name} ${path}" is not supported`, tool.rejected[path]);

  const { flags, words }: Omit<ToolCall, 'path'> = parseCommandLine(flagsOf(tool, path), rest, {
    hasGoBooleans: true,
  });
  const [first] = words;
  if (first === undefined) return { path, flags, words };

  if (
    path === '' ||
    (flags['help'] !== true && isCommand(tool, path) && tool.commands[path]?.words === undefined)
  )
    throw new Error(`unknown command "${first}" for "${`${tool.name} ${path}`.trim()}"`);
  return { path, flags, words };
}

export function toolHelp(tool: Tool, path: string): string {
  const flags = Object.entries(flagsOf(tool, path)).map(([name, flag]) => {
    const description = flag.short === undefined ? flag.description : `${flag.description} (-${flag.short})`;
    return [name, { ...flag, description }] as const;
  });
  const rows = commandsBelow(tool, path).map((name) => `  ${name.padEnd(20)}${tool.commands[name]?.summary}`);
  const group = {
    words: '<command>',
    summary: [`Runs ${tool.name}'s commands on kubelab labs.`, '', 'Commands:', ...rows].join('\n'),
  };
  const { words, summary } = tool.commands[path] ?? group;
  const usage = ['kubelab', tool.name, path, words, '[flags]'].filter(Boolean).join(' ');
  return helpText(usage, summary, Object.fromEntries(flags));
}

export function flagsOf(tool: Tool, path: string): FlagSpecs {
  const own = path === '' ? tool.rootFlags : tool.commands[path]?.flags;
  return { ...specsOf(decisionsOf(tool, path)), ...tool.globalFlags, ...own };
}

export function decisionsOf({ decisions }: Tool, path: string): readonly Decision[] {
  return [...new Set(['', path])].flatMap((key) => decisions[key] ?? []);
}

function isCommand({ commands }: Tool, path: string): boolean {
  return Object.hasOwn(commands, path);
}

function commandsBelow({ commands }: Tool, path: string): string[] {
  return Object.keys(commands).filter((name) => path === '' || name.startsWith(`${path} `));
}

/**
 * Splits `argv` into the command and its remaining arguments. Flags may come before, between and after the
 * words of the command.
 */
export function findCommand(tool: Tool, argv: readonly string[]): { path: string; rest: string[] } {
  // While the command is still being identified, every other flag is assumed to take a value.
  const withoutValue = Object.entries(flagsOf(tool, '')).flatMap(([name, { type, short }]) =>
    type === 'boolean' ? [`--${name}`, `-${short}`] : [],
  );

  const rest = [...argv];
  let path = '';
  for (let at = 0; at < rest.length && rest[at] !== '--';) {
    const word = rest[at] ?? '';
    if (word.startsWith('-')) {
      at += /^(--[^=]+|-.)$/.test(word) && !withoutValue.includes(word) ? 2 : 1;
      continue;
    }
    const typed = path === '' ? word : `${path} ${word}`;
    const longer = Object.hasOwn(tool.aliases, typed) ? (tool.aliases[typed] ?? '') : typed;
    const isKnown =
      isCommand(tool, longer) ||
      Object.hasOwn(tool.rejected, longer) ||
      commandsBelow(tool, longer).length > 0;
    if (!/^[a-z-]+$/.test(word) || !isKnown) break;
    path = longer;
    rest.splice(at, 1);
  }
  return { path, rest };
}
