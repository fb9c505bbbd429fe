/**
 * Parses flags in upstream's syntax: `--name=value`, `--name value`, `--bool`, `--bool=false`.
 * Precedence: flag > environment (`KUBELAB_<COMPONENT>_<NAME>`) > `--config` file (same keys) > default.
 * An unknown name is a usage error.
 */
import { parseDuration } from './duration.ts';

export type FlagType = 'string' | 'number' | 'boolean' | 'duration' | 'list';

export interface FlagSpec {
  readonly type: FlagType;
  readonly description: string;
  /** The one-letter form, without the dash. Only `parseCommandLine` accepts it. */
  readonly short?: string;
  readonly default?: FlagValue | undefined;
  /** The process does not start without this flag. */
  readonly required?: boolean;
  /** If true, list values are not split at commas. Each occurrence of the flag adds one item. */
  readonly keepsCommas?: boolean;
  /** Whether the flag is omitted from `--help`. */
  readonly isHidden?: boolean;
  /** Returns why the value or the list items are invalid, or undefined if they are valid. */
  check?(words: readonly string[]): string | undefined;
  /** Returns warnings about a value or list items that passed `check`. They are logged at startup. */
  warnings?(words: readonly string[]): readonly string[];
}

/** A `duration` is in milliseconds. A `list` is split at commas, and may be repeated. */
export type FlagValue = string | number | boolean | readonly string[];
export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

type ValueOf<S extends FlagSpec> = S['type'] extends 'string'
  ? string
  : S['type'] extends 'number' | 'duration'
    ? number
    : S['type'] extends 'boolean'
      ? boolean
      : readonly string[];

/** A flag that is required or has a default is always defined. */
export type Flags<S extends FlagSpecs> = {
  readonly [K in keyof S]: S[K] extends { required: true } | { default: FlagValue }
    ? ValueOf<S[K]>
    : ValueOf<S[K]> | undefined;
};

/** Invalid command-line arguments. The process prints the hint and exits with code 2. */
export class UsageError extends Error {
  readonly hint: string | undefined;
  constructor(message: string, hint?: string) {
    super(message);
    this.name = 'UsageError';
    this.hint = hint;
  }
}

export interface ParseInput {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The prefix of the environment variable names, such as `KUBELAB_APISERVER`. */
  readonly envPrefix?: string;
  readonly file?: Readonly<Record<string, unknown>>;
  /** Replaces or removes a flag's comma-separated values before they are checked. */
  readonly translate?: (flag: string, values: readonly string[]) => readonly string[];
}

export function parseFlags<const S extends FlagSpecs>(specs: S, input: ParseInput): Flags<S> {
  const given: GivenFlags = new Map();
  const rest = [...input.argv];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (!word.startsWith('--')) throw new UsageError(`unexpected argument "${word}"`);
    addFlag(specs, given, longFlag(word), rest);
  }
  return resolveFlags(specs, given, input);
}

/**
 * One occurrence of a flag. `value` is set if it is in the same argument, as in `--name=value`. `typed` is
 * the flag as shown in errors.
 */
export interface FlagWord {
  readonly name: string;
  readonly value?: string | undefined;
  readonly typed: string;
}

export interface CommandLineSyntax {
  /**
   * Parses an argument that starts with a single dash. The default follows pflag, the flag library of
   * kubectl, kind and etcdutl.
   */
  readonly shortFlags?: (specs: FlagSpecs, word: string) => Iterable<FlagWord>;
  /** Whether booleans may also be written as `1`, `T`, `False` and so on. */
  readonly hasGoBooleans?: boolean;
}

/**
 * Parses a command line in which flags and positional arguments (`words`) can come in any order. `--` ends
 * the flags.
 */
export function parseCommandLine<const S extends FlagSpecs>(
  specs: S,
  argv: readonly string[],
  { shortFlags = pflagShorthands, hasGoBooleans = false }: CommandLineSyntax = {},
): { flags: Flags<S>; words: string[] } {
  const given: GivenFlags = new Map();
  const words: string[] = [];
  const rest = [...argv];
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    if (!word.startsWith('-') || word === '-') words.push(word);
    else
      for (const flag of word.startsWith('--') ? [longFlag(word)] : shortFlags(specs, word)) {
        const isGoBoolean = hasGoBooleans && specs[flag.name]?.type === 'boolean';
        const value = isGoBoolean ? parseGoBoolean(flag.value ?? '')?.toString() : undefined;
        addFlag(specs, given, { ...flag, value: value ?? flag.value }, rest);
      }
  }
  return { flags: resolveFlags(specs, given, {}), words: [...words, ...rest] };
}

/** Parses a boolean like Go's `strconv.ParseBool`. Returns undefined if the text is invalid. */
export function parseGoBoolean(text: string): boolean | undefined {
  if (/^(1|t|T|true|True|TRUE)$/.test(text)) return true;
  return /^(0|f|F|false|False|FALSE)$/.test(text) ? false : undefined;
}

/** The values of each flag on the command line, in order. */
type GivenFlags = Map<string, string[]>;

function longFlag(word: string): FlagWord {
  const [, name = '', value] = /^--([^=]*)(?:=(.*))?$/s.exec(word) ?? [];
  return { name, value, typed: `--${name}` };
}

/** Yields the shorthand flags in an argument such as `-qA`, `-ndev` or `-n=dev`. */
function* pflagShorthands(specs: FlagSpecs, word: string): Generator<FlagWord> {
  for (let at = 1; at < word.length; at++) {
    const typed = `'${word[at]}' in -${word.slice(at)}`;
    const [name, spec] = Object.entries(specs).find(([, { short }]) => short === word[at]) ?? [];
    if (name === undefined) throw new UsageError(`unknown shorthand flag: ${typed}`);
    const after = word.slice(at + 1);
    const hasValue = after.startsWith('=') || (after !== '' && spec?.type !== 'boolean');
    yield { name, value: hasValue ? after.replace(/^=/, '') : undefined, typed };
    if (hasValue) return;
  }
}

/** Records a flag. If it still needs a value, the next word is removed from `rest`. */
function addFlag(
  specs: FlagSpecs,
  given: GivenFlags,
  { name, value, typed }: FlagWord,
  rest: string[],
): void {
  const { type } = requireKnown(specs, name);
  const text = value ?? (type === 'boolean' ? 'true' : rest.shift());
  if (text === undefined) throw new UsageError(`flag needs an argument: ${typed}`);
  given.set(name, [...(given.get(name) ?? []), text]);
}

function resolveFlags<S extends FlagSpecs>(
  specs: S,
  given: GivenFlags,
  input: Omit<ParseInput, 'argv'>,
): Flags<S> {
  const values: Record<string, FlagValue | undefined> = {};
  for (const key of Object.keys(input.file ?? {})) requireKnown(specs, key);
  for (const [name, spec] of Object.entries(specs)) {
    const fromEnv = input.envPrefix === undefined ? undefined : input.env?.[envName(input.envPrefix, name)];
    const fromFile = input.file?.[name];
    const otherwise = fromEnv ?? (fromFile === undefined ? undefined : fileText(fromFile));
    const texts = (given.get(name) ?? [otherwise ?? []].flat()).flatMap((text) => {
      const parts = input.translate?.(name, text.split(',')) ?? [text];
      return parts.length === 0 ? [] : parts.join(',');
    });

    if (texts.length > 0) values[name] = convert(name, spec, texts);
    else if (spec.default !== undefined) values[name] = spec.default;
    else if (spec.required === true) throw new UsageError(`required flag --${name} not set`);
  }
  // The cast is safe, because each flag has been converted to its declared type above.
  return values as Flags<S>;
}

function requireKnown(specs: FlagSpecs, name: string): FlagSpec {
  const spec = Object.hasOwn(specs, name) ? specs[name] : undefined;
  if (spec !== undefined) return spec;
  // Upstream has renamed flags by dropping a prefix, such as `experimental-` or `service-account-`.
  const words = name.split('-');
  const endings = words.slice(2).map((_, at) => words.slice(at + 1).join('-'));
  const near = nearest(name, Object.keys(specs)) ?? endings.find((ending) => Object.hasOwn(specs, ending));
  throw new UsageError(`unknown flag: --${name}`, near === undefined ? undefined : `did you mean --${near}?`);
}

function convert(name: string, spec: FlagSpec, texts: readonly string[]): FlagValue {
  const text = texts.at(-1) ?? '';
  const invalid = (why: string) => new UsageError(`invalid argument "${text}" for "--${name}" flag: ${why}`);
  const refusal = spec.type === 'list' ? undefined : spec.check?.([text]);
  if (refusal !== undefined) throw invalid(refusal);
  switch (spec.type) {
    case 'string':
      return text;
    case 'list': {
      const words = texts
        .flatMap((part) => (spec.keepsCommas === true ? [part] : part.split(',')))
        .filter((part) => part !== '');
      const why = spec.check?.(words);
      if (why !== undefined) throw invalid(why);
      return words;
    }
    case 'boolean':
      if (text !== 'true' && text !== 'false') throw invalid('must be true or false');
      return text === 'true';
    case 'number': {
      // Accept only decimal numbers, because "0x2" and " 7" are probably typos.
      if (!/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)) throw invalid('must be a number');
      return Number(text);
    }
    case 'duration': {
      const ms = parseDuration(text);
      if (ms === undefined) throw invalid('must be a duration such as 10s or 1m30s');
      return ms;
    }
  }
}

/** Returns the closest known name within an edit distance of 2, for "did you mean" hints. */
export function nearest(name: string, known: readonly string[]): string | undefined {
  let best: string | undefined;
  let bestDistance = 3;
  for (const candidate of known) {
    const distance = editDistance(name, candidate);
    if (distance < bestDistance) [best, bestDistance] = [candidate, distance];
  }
  return best;
}

/**
 * Returns the edit distance between two strings. Swapping two letters counts as one edit, so `stauts` is
 * closer to `status` than to `start`.
 */
function editDistance(a: string, b: string): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const change = (row[j - 1] ?? 0) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const isSwapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const swap = isSwapped ? (before[j - 2] ?? 0) + 1 : Infinity;
      next.push(Math.min(change, swap, (row[j] ?? 0) + 1, (next[j - 1] ?? 0) + 1));
    }
    [before, row] = [row, next];
  }
  return row[b.length] ?? 0;
}

/**
 * Returns the `--help` text: a usage line, the `common` flags in their order, and then the others, sorted.
 */
export function helpText(
  usage: string,
  summary: string,
  specs: FlagSpecs,
  common: readonly string[] = [],
): string {
  const rows = Object.entries(specs)
    .filter(([, { isHidden }]) => isHidden !== true)
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([name, spec]) => ({
      name,
      left: `  --${name} ${spec.type === 'boolean' ? '' : spec.type}`.trimEnd(),
      right: describe(spec),
    }));
  const section = (heading: string, shown: typeof rows) => {
    const width = Math.max(0, ...shown.map(({ left }) => left.length)) + 3;
    return [heading, ...shown.map(({ left, right }) => left.padEnd(width) + right), ''];
  };

  const first = common.flatMap((wanted) => rows.filter(({ name }) => name === wanted));
  const others = rows.filter((row) => !first.includes(row));
  const sections =
    first.length === 0
      ? section('Flags:', rows)
      : [...section('Common flags:', first), ...section('Other flags:', others)];
  return [`Usage: ${usage}`, '', summary, '', ...sections].join('\n');
}

function describe(spec: FlagSpec): string {
  if (spec.required === true) return `${spec.description} (required)`;
  const { default: value } = spec;
  if (value === undefined || value === '' || (Array.isArray(value) && value.length === 0))
    return spec.description;
  return `${spec.description} (default ${spec.type === 'duration' ? `${Number(value) / 1000}s` : String(value)})`;
}

export function envName(prefix: string, flag: string): string {
  return `${prefix}_${flag.replaceAll('-', '_').toUpperCase()}`;
}

function fileText(value: unknown): string {
  return Array.isArray(value) ? value.join(',') : String(value);
}
