/** Reads a command line by the rules of cobra and pflag, which kind uses, and with their error messages. Pure. */
import { type Flags, helpText, parseCommandLine } from '@kubelab/component-base';
import {
  type ALL_FLAGS,
  type CommandName,
  GLOBAL_FLAGS,
  KIND_COMMANDS,
  type KindCommand,
  ROOT_FLAGS,
} from './commands.ts';

export type KindFlags = Flags<typeof ALL_FLAGS>;

export interface Call {
  /** The words that select a command or a group of commands, such as `get nodes` or `get`. Empty if there are none. */
  readonly path: string;
  readonly flags: KindFlags;
  readonly words: readonly string[];
}

const COMMANDS: Readonly<Record<string, KindCommand>> = KIND_COMMANDS;
/** The flags that take no value. While the command is still being identified, every other flag is assumed to take one. */
const WITHOUT_VALUE = ['-q', '--quiet', '-h', '--help', '--version'];

export function isCommand(path: string): path is CommandName {
  return Object.hasOwn(COMMANDS, path);
}

export function readCall(argv: readonly string[]): Call {
  const { path, rest } = findCommand(argv[0] === 'help' ? [...argv.slice(1), '--help'] : argv);
  // The cast is safe, because each command's flags are a subset of `ALL_FLAGS` and no flag has a default.
  const { flags, words } = parseCommandLine(flagsOf(path) as typeof ALL_FLAGS, rest, { hasGoBooleans: true });
  const [first] = words;
  if (first === undefined) return { path, flags, words };
  if (path === '' && first === 'completion')
    throw new Error(`"kind completion" is not supported: it is only available for kubelab's own commands`);
  if (path === '' || (flags.help !== true && isCommand(path) && COMMANDS[path]?.words === undefined))
    throw new Error(`unknown command "${first}" for "${`kind ${path}`.trim()}"`);
  return { path, flags, words };
}

/** Reports whether `--quiet` is set. It works even if the command line is invalid, because `--quiet` also suppresses the usage error. */
export function isQuiet(argv: readonly string[]): boolean {
  try {
    return readCall(argv).flags.quiet === true;
  } catch {
    // The caller parses the command line too, and reports the error.
    return argv.some((word) => /^(-q|--quiet)(=true)?$/.test(word));
  }
}

export function helpOf(path: string): string {
  const flags = Object.entries(flagsOf(path)).map(([name, flag]) => {
    const description = flag.short === undefined ? flag.description : `${flag.description} (-${flag.short})`;
    return [name, { ...flag, description }] as const;
  });
  const rows = commandsBelow(path).map((name) => `  ${name.padEnd(20)}${COMMANDS[name]?.summary}`);
  const group = {
    words: '<command>',
    summary: ["Runs kind's commands on kubelab labs.", '', 'Commands:', ...rows].join('\n'),
  };
  const { words, summary } = COMMANDS[path] ?? group;
  const usage = ['kubelab kind', path, words, '[flags]'].filter(Boolean).join(' ');
  return helpText(usage, summary, Object.fromEntries(flags));
}

function commandsBelow(path: string): string[] {
  return Object.keys(COMMANDS).filter((name) => path === '' || name.startsWith(`${path} `));
}

function flagsOf(path: string): KindCommand['flags'] {
  return { ...GLOBAL_FLAGS, ...(path === '' ? ROOT_FLAGS : COMMANDS[path]?.flags) };
}

/** Splits `argv` into the command and its remaining arguments. Flags may come before, between and after the words of the command. */
function findCommand(argv: readonly string[]): { path: string; rest: string[] } {
  const rest = [...argv];
  let path = '';
  for (let at = 0; at < rest.length && rest[at] !== '--'; ) {
    const word = rest[at] ?? '';
    if (word.startsWith('-')) {
      at += /^(--[^=]+|-.)$/.test(word) && !WITHOUT_VALUE.includes(word) ? 2 : 1;
      continue;
    }
    const longer = path === '' ? word : `${path} ${word}`;
    if (!/^[a-z-]+$/.test(word) || (!isCommand(longer) && commandsBelow(longer).length === 0)) break;
    path = longer;
    rest.splice(at, 1);
  }
  return { path, rest };
}
