/** Computes shell completions for a partly typed command line from the command declarations. */
import type { FlagSpec } from '@kubelab/component-base';
import { COMPONENTS } from '@kubelab/lab/self';
import { COMMON, type CommandFlags, type CommandTable, SHORT, type Syntax } from '../command.ts';
import { commandIndex } from '../core/leading-flags.ts';
import { PUBLIC_COMPONENTS } from '../core/public-components.ts';
import { FILES, type Suggestions } from '../suggestions.ts';

/** The line that tells the scripts in `shells/` to complete a file name. */
const FILES_LINE = ':files';

const HELP: FlagSpec = { type: 'boolean', description: 'show how to use this command' };

interface Typed {
  readonly lab: string;
  readonly words: readonly string[];
  /** The flag whose value comes next. */
  readonly openFlag: string | undefined;
}

/**
 * Returns one line for each completion: the whole word, optionally followed by a tab and a description.
 * `argv` contains the words after `kubelab`; the last word ends at the cursor.
 */
export async function suggest(commands: CommandTable, argv: readonly string[]): Promise<string[]> {
  const current = argv.at(-1) ?? '';
  const earlier = argv.slice(0, -1);
  const at = commandIndex(earlier);
  // kubelab also accepts a few flags before the command, such as `--name`.
  if (at > earlier.length)
    return flagValues(COMMON, earlier.at(-1)?.slice(2) ?? '', read(COMMON, []), current);
  const name = earlier[at];
  const summaries = Object.entries(commands).map(([each, { summary }]) => [each, summary] as const);
  if (name === undefined)
    return described(current, [
      ...summaries,
      ['help', 'list the common commands, or all with --all'],
      // Components are rarely run by hand, so suggest them only after the user has typed a prefix.
      ...(current === ''
        ? []
        : PUBLIC_COMPONENTS.map((each) => [each, 'run this component directly'] as const)),
    ]);
  if (name === 'help' && at === earlier.length - 1)
    return described(current, [['--all', 'list all commands'], ...summaries]);
  const before = earlier.toSpliced(at, 1);
  if (COMPONENTS.includes(name) || before.includes('--')) return [FILES_LINE];
  if (!Object.hasOwn(commands, name)) return [];
  const syntax = (await commands[name]?.load())?.syntax;
  if (syntax === undefined) return [FILES_LINE];
  const typed = read(syntax.flags, before);
  return suggestFor(syntax.after?.(typed.words) ?? syntax, typed, current);
}

async function suggestFor(syntax: Syntax, typed: Typed, current: string): Promise<string[]> {
  if (typed.openFlag !== undefined) return flagValues(syntax.flags, typed.openFlag, typed, current);
  const [, flag, value = ''] = /^--([^=]+)=(.*)$/s.exec(current) ?? [];
  if (flag !== undefined) return flagValues(syntax.flags, flag, typed, value, `--${flag}=`);
  if (!current.startsWith('-') && typed.words.length < syntax.wordsMax) {
    const found = await matches(syntax.suggest, typed, current, '');
    return found.filter((word) => !typed.words.includes(word));
  }
  const shown = Object.entries({ ...syntax.flags, help: HELP }).filter(([, flag]) => flag.isHidden !== true);
  const rows = shown.map(([name, { description }]) => [`--${name}`, description] as const);
  return described(current, rows);
}

function read(flags: CommandFlags, before: readonly string[]): Typed {
  let lab = String(flags['name']?.default);
  let openFlag: string | undefined;
  const words: string[] = [];
  for (const word of before) {
    const long = openFlag === undefined ? expand(flags, word) : `--${openFlag}=${word}`;
    const [, flag, value] = /^--([^=]+)(?:=(.*))?$/s.exec(long) ?? [];
    if (!long.startsWith('-')) words.push(word);
    else if (flag === 'name' && value !== undefined) lab = value;
    const takesValue = flag !== undefined && (flags[flag]?.type ?? 'boolean') !== 'boolean';
    openFlag = takesValue && value === undefined ? flag : undefined;
  }
  return { lab, words, openFlag };
}

function expand(flags: CommandFlags, word: string): string {
  if (!/^-[a-zA-Z]$/.test(word)) return word;
  const own = Object.keys(flags).find((name) => flags[name]?.short === word[1]);
  return own === undefined ? (SHORT[word] ?? word) : `--${own}`;
}

async function flagValues(
  flags: CommandFlags,
  flag: string,
  typed: Typed,
  value: string,
  prefix = '',
): Promise<string[]> {
  const spec = flags[flag];
  if (spec === undefined) return [];
  const usual: Suggestions =
    spec.type === 'boolean' ? ['true', 'false'] : spec.type === 'string' ? [FILES] : [];
  // In a comma-separated list, only the last item is completed.
  const start = spec.type === 'list' ? value.lastIndexOf(',') + 1 : 0;
  return matches(spec.suggest ?? usual, typed, value.slice(start), prefix + value.slice(0, start));
}

async function matches(
  suggestions: Suggestions,
  { lab, words }: Typed,
  start: string,
  prefix: string,
): Promise<string[]> {
  const all: string[] = [];
  for (const each of suggestions)
    if (each !== FILES) all.push(...(typeof each === 'string' ? [each] : await each(lab, words)));
  // Drop names with control characters, so that a name from a user's file cannot add an output line or send
  // an escape sequence to the terminal.
  const found = [...new Set(all)].filter((word) => word.startsWith(start) && !/\p{Cc}/u.test(word));
  return found.length === 0 && suggestions.includes(FILES)
    ? [FILES_LINE]
    : found.map((word) => prefix + word);
}

function described(start: string, rows: readonly (readonly [word: string, description: string])[]): string[] {
  return rows.filter(([word]) => word.startsWith(start)).map((row) => row.join('\t'));
}
