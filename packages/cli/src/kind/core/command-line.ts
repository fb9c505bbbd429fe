/** Reads a command line by the rules of cobra and pflag, which kind uses, and with their error messages. Pure. */
import { type Flags, helpText, parseFlags } from '@kubelab/component-base';
import {
  ALL_FLAGS,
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
const UNSUPPORTED: Readonly<Record<string, string>> = {
  build: 'kubelab does not use node images',
  completion: "it is only available for kubelab's own commands",
};
/** Before the command is known, every other flag is assumed to have a value. */
const WITHOUT_VALUE = ['-q', '--quiet', '-h', '--help', '--version'];

export function isCommand(path: string): path is CommandName {
  return Object.hasOwn(COMMANDS, path);
}

export function readCall(argv: readonly string[]): Call {
  const { path, rest } = findCommand(argv[0] === 'help' ? [...argv.slice(1), '--help'] : argv);
  const { flagWords, words } = splitWords(flagsOf(path), rest);
  const flags = parseFlags(ALL_FLAGS, { argv: flagWords });
  const [first] = words;
  if (first === undefined) return { path, flags, words };
  if (path === '' && Object.hasOwn(UNSUPPORTED, first))
    throw new Error(`"kind ${first}" is not supported: ${UNSUPPORTED[first]}`);
  if (path === '' || (flags.help !== true && isCommand(path) && COMMANDS[path]?.words === undefined))
    throw new Error(`unknown command "${first}" for "${`kind ${path}`.trim()}"`);
  return { path, flags, words };
}

/** `--quiet` also silences the error about a command line that cannot be read. */
export function isQuiet(argv: readonly string[]): boolean {
  try {
    return readCall(argv).flags.quiet === true;
  } catch {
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

/** Flags may come before, between and after the words that select the command. */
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

/** Separates the flags from the other words, and rewrites each flag as `--name=value`. */
function splitWords(
  specs: KindCommand['flags'],
  argv: readonly string[],
): { flagWords: string[]; words: string[] } {
  const rest = [...argv];
  const flagWords: string[] = [];
  const words: string[] = [];
  const add = (name: string, attached: string | undefined, typed: string) => {
    const value =
      specs[name]?.type === 'boolean' ? goBoolean(attached ?? 'true') : (attached ?? rest.shift());
    if (value === undefined) throw new Error(`flag needs an argument: ${typed}`);
    flagWords.push(`--${name}=${value}`);
  };
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') return { flagWords, words: [...words, ...rest] };
    const [, long, value] = /^--([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
    if (long !== undefined) {
      if (!Object.hasOwn(specs, long)) throw new Error(`unknown flag: --${long}`);
      add(long, value, word);
    } else if (/^-./.test(word)) for (const flag of shorthands(specs, word)) add(...flag);
    else words.push(word);
  }
  return { flagWords, words };
}

/** The flags in a word such as `-qA`, `-ndev` or `-n=dev`. */
function* shorthands(
  specs: KindCommand['flags'],
  word: string,
): Generator<[name: string, attached: string | undefined, typed: string]> {
  for (let at = 1; at < word.length; at++) {
    const typed = `'${word[at]}' in -${word.slice(at)}`;
    const [name, flag] = Object.entries(specs).find(([, { short }]) => short === word[at]) ?? [];
    if (name === undefined) throw new Error(`unknown shorthand flag: ${typed}`);
    const after = word.slice(at + 1);
    const hasValue = after.startsWith('=') || (after !== '' && flag?.type !== 'boolean');
    yield [name, hasValue ? after.replace(/^=/, '') : undefined, typed];
    if (hasValue) return;
  }
}

function goBoolean(text: string): string {
  if (/^(1|t|T|True|TRUE)$/.test(text)) return 'true';
  return /^(0|f|F|False|FALSE)$/.test(text) ? 'false' : text;
}
