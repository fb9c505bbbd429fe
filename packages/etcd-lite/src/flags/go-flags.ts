import {
  errorMessage,
  type FlagSpec,
  type FlagSpecs,
  nearest,
  parseDuration,
  parseGoBoolean,
  UsageError,
} from '@kubelab/component-base';
import { isUrlFlag, readUrls } from './urls.ts';

/** The flags that were set, keyed by name. Each value is a string in the format that `parseFlags` accepts. */
export type Given = Map<string, string>;

/** Flags that Go parses as signed integers. All other flags of type number are unsigned. */
const SIGNED = new Set([
  'quota-backend-bytes',
  'backend-batch-limit',
  'experimental-compaction-batch-limit',
  'compaction-batch-limit',
  'experimental-distributed-tracing-sampling-rate',
]);
const CHOICES: Readonly<Record<string, readonly string[]>> = {
  'initial-cluster-state': ['new', 'existing'],
  'discovery-fallback': ['proxy', 'exit'],
  proxy: ['off', 'readonly', 'on'],
};

/**
 * Parses the command line like Go's `flag` package, with the same error messages. A flag is written as
 * `-name value` or `--name=value`, but a boolean flag takes a value only after `=`. If a flag is repeated,
 * the last value wins.
 *
 * @throws UsageError
 */
export function readCommandLine(specs: FlagSpecs, argv: readonly string[]): Given {
  const given: Given = new Map();
  for (let i = 0; i < argv.length; i++) {
    const word = argv[i] ?? '';
    if (word.length < 2 || !word.startsWith('-')) throw notAFlag(word);
    if (word === '--') {
      if (i + 1 < argv.length) throw notAFlag(argv[i + 1] ?? '');
      break;
    }
    const [, name = '', equals, after = ''] = /^--?([^=]*)(=?)(.*)$/s.exec(word) ?? [];
    if (name === '' || name.startsWith('-')) throw new UsageError(`bad flag syntax: ${word}`);
    const spec = requireKnown(specs, name);
    let text = after;
    if (equals === '') {
      if (spec.type === 'boolean') text = 'true';
      else if (++i < argv.length) text = argv[i] ?? '';
      else throw new UsageError(`flag needs an argument: -${name}`);
    }
    // As in etcd, an empty list of URLs means the default.
    if (text === '' && isUrlFlag(name)) continue;
    try {
      given.set(name, canonical(name, spec, text));
    } catch (error) {
      const kind = spec.type === 'boolean' ? 'invalid boolean value' : 'invalid value';
      const joint = spec.type === 'boolean' ? `-${name}` : `flag -${name}`;
      throw new UsageError(`${kind} "${text}" for ${joint}: ${errorMessage(error)}`);
    }
  }
  return given;
}

/**
 * Normalizes the text of a flag's value: `T` becomes `true`, URLs are sorted, and so on.
 * @throws Error with Go's text, if Go has one
 */
export function canonical(name: string, spec: FlagSpec, text: string): string {
  const choices = CHOICES[name];
  if (choices !== undefined && !choices.includes(text)) throw new Error('invalid value');
  switch (spec.type) {
    case 'boolean':
      if (parseGoBoolean(text) === undefined) throw new Error('parse error');
      return String(parseGoBoolean(text));
    case 'number': {
      if (!(SIGNED.has(name) ? /^[+-]?\d+$/ : /^\d+$/).test(text)) throw new Error('parse error');
      if (!Number.isSafeInteger(Number(text))) throw new Error('value out of range');
      return text;
    }
    case 'duration':
      if (parseDuration(text) === undefined) throw new Error('parse error');
      return text;
    case 'list':
      if (isUrlFlag(name)) return readUrls(name, text).join(',');
      return text
        .split(',')
        .map((part) => part.trim())
        .join(',');
    case 'string':
      return text;
  }
}

function requireKnown(specs: FlagSpecs, name: string): FlagSpec {
  const spec = Object.hasOwn(specs, name) ? specs[name] : undefined;
  if (spec !== undefined) return spec;
  const near = nearest(name, Object.keys(specs));
  const hint = near === undefined ? undefined : `did you mean --${near}?`;
  throw new UsageError(`flag provided but not defined: -${name}`, hint);
}

/**
 * Creates the error for an argument that is not a flag. etcd only detects this after parsing the flags, and
 * exits with code 1 instead of 2.
 */
function notAFlag(word: string): UsageError {
  return new UsageError(`'${word}' is not a valid flag`);
}
