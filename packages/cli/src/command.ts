import {
  type Flags,
  type FlagSpec,
  type FlagSpecs,
  type FlagWord,
  helpText,
  parseCommandLine,
  UsageError,
} from '@kubelab/component-base';
import { FILES, labs, type Suggestions } from './suggestions.ts';

/** A subcommand of `kubelab`. */
export interface Command {
  /**
   * Runs the command and returns its exit code. It first calls `check` with the value of `--name`, if it has
   * one.
   */
  run(argv: readonly string[], check?: (lab: string) => Promise<void>): Promise<number>;
  /**
   * Describes the command's flags and arguments for shell completion. If it is not set, the shell completes
   * file names.
   */
  readonly syntax?: Syntax;
}

export interface Syntax {
  readonly flags: CommandFlags;
  readonly wordsMax: number;
  readonly suggest: Suggestions;
  /**
   * Returns the syntax of the arguments that follow `words`. Only commands with subcommands have this method.
   * Their `flags` property contains the flags of all subcommands.
   */
  after?(words: readonly string[]): Syntax;
}

export type CommandTable = Readonly<Record<string, { readonly summary: string; load(): Promise<Command> }>>;

/**
 * A command's flags. `suggest` provides shell completions for a flag's value. String flags complete file
 * names by default.
 */
export type CommandFlags = Readonly<Record<string, FlagSpec & { readonly suggest?: Suggestions }>>;

export interface CommandSpec<S extends CommandFlags> {
  /** The usage line, such as `kill <member>`. */
  readonly usage: string;
  readonly summary: string;
  readonly flags: S;
  /** The flags that `--help` shows first. Only a command with many flags needs this. */
  readonly commonFlags?: readonly (NoInfer<keyof S & string> | keyof typeof COMMON)[];
  /** The minimum and maximum number of positional arguments. */
  readonly words?: readonly [number, number];
  /** Shell completions for the positional arguments. The default is file names. */
  readonly suggest?: Suggestions;
  /** May return an exit code. The default is 0. */
  run(input: CommandInput<S>): Promise<number | void>;
}

export interface CommandInput<S extends FlagSpecs> {
  readonly flags: Flags<S & typeof COMMON>;
  readonly words: readonly string[];
  /** The words after `--`. */
  readonly rest: readonly string[];
  /** Whether `--name` was given. If not, a destructive command must call `requireDefaultLab`. */
  readonly isNamed: boolean;
}

/** Defines a boolean flag that defaults to false. */
export function toggle(description: string) {
  return { type: 'boolean', default: false, description } as const;
}

export const COMMON = {
  name: { type: 'string', default: 'lab', description: 'the name of the lab', suggest: [labs] },
} as const satisfies CommandFlags;

/** The short forms of common flags. */
export const SHORT: Readonly<Record<string, string>> = {
  '-f': '--follow',
  '-w': '--watch',
  '-y': '--yes',
  '-n': '--namespace',
  '-A': '--all-namespaces',
  '-l': '--selector',
  '-o': '--output',
};

export function defineCommand<const S extends CommandFlags>(spec: CommandSpec<S>): Command {
  const specs = { ...COMMON, ...spec.flags };
  const [least, most] = spec.words ?? [0, 0];
  return {
    syntax: { flags: specs, wordsMax: most, suggest: spec.suggest ?? [FILES] },
    async run(argv, check) {
      const separator = argv.indexOf('--');
      const own = separator < 0 ? argv : argv.slice(0, separator);
      if (own.includes('--help') || own.includes('-h')) {
        process.stdout.write(helpText(`kubelab ${spec.usage}`, spec.summary, specs, spec.commonFlags));
        return 0;
      }
      // Flags are parsed first, because "unknown flag" is a more useful error than "unexpected argument".
      const { flags, words } = parseCommandLine(specs, own, { shortFlags });
      if (words.includes('-')) throw new UsageError('unexpected argument "-"');
      if (words.length < least || words.length > most)
        throw new UsageError(wrongCount(words, most), `kubelab ${spec.usage}`);

      await check?.(String(flags.name));
      const rest = separator < 0 ? [] : argv.slice(separator + 1);
      return (await spec.run({ flags, words, rest, isNamed: isNamed(specs, own) })) ?? 0;
    },
  };
}

function isNamed(specs: FlagSpecs, argv: readonly string[]): boolean {
  const name = { ...COMMON.name, default: undefined };
  return parseCommandLine({ ...specs, name }, argv, { shortFlags }).flags.name !== undefined;
}

function wrongCount(words: readonly string[], most: number): string {
  return words.length > most ? `unexpected argument "${words[most]}"` : 'an argument is missing';
}

/** Reads `-n`, `-nshop` and `-n=shop`, as kubectl does. */
function shortFlags(specs: FlagSpecs, word: string): FlagWord[] {
  const [, short, equals, value = ''] = /^(-[a-zA-Z])(=?)(.*)$/s.exec(word) ?? [];
  if (short === undefined) throw new UsageError(`unexpected argument "${word}"`);
  // Treat a word such as `-name` as a mistyped `--name`, not as `-n` with the value `ame`.
  const [long = ''] = word.slice(1).split('=');
  if (Object.hasOwn(specs, long)) throw new UsageError(`unknown flag: -${long}`, `did you mean --${long}?`);
  const typed = SHORT[short] ?? '';
  const name = typed.slice(2);
  const spec = specs[name];
  if (word === short && spec !== undefined) return [{ name, typed }];
  if (spec !== undefined && (spec.type !== 'boolean' || equals === '=')) return [{ name, value, typed }];
  throw new UsageError(`unknown flag: ${word}`, 'use --help to list the flags of this command');
}
