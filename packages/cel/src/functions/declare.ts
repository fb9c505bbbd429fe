import {
  type CelType,
  ERROR,
  opaque,
  optionalOf,
  param,
  SIMPLE_TYPES,
  typeOf,
  listOf,
  mapOf,
} from '../types.ts';
import { CelMap, type CelValue, isList, type Opaque, Optional, typeOfValue } from '../values.ts';

/** One signature of a function. */
export interface Overload {
  readonly name: string;
  /** The overload's ID in cel-go. Only needed if the cost of a call depends on the overload. */
  readonly id: string;
  /** Whether it is called as `target.name(…)`. The target is then the first argument. */
  readonly isMember: boolean;
  readonly args: readonly CelType[];
  readonly result: CelType;
  readonly run: (...args: readonly CelValue[]) => CelValue;
}

/** The checker guarantees that each implementation gets values of the types in its signature. */
type Implementation = (...args: never[]) => CelValue;

/**
 * Declares a global function. For example, `declare('size(string) int', …)` is called as `size(x)`. The name
 * may contain a dot, as in `sets.contains(a, b)`.
 */
export function declare(signature: string, run: Implementation, id = ''): Overload {
  const [, name = '', args = '', result = ''] = /^(.+?)\((.*)\) ([^ ]+(?:, [^ ]+)*)$/.exec(signature) ?? [];
  if (name === '') throw new Error(`not a signature: ${signature}`);
  return {
    name,
    id,
    isMember: false,
    args: splitTypes(args).map(parseType),
    result: parseType(result),
    run: run as Overload['run'],
  };
}

/**
 * Declares a member function. For example, `declareMember('startsWith(string, string) bool', …)` is called as
 * `x.startsWith(y)`. The first parameter type is the type of the target.
 */
export function declareMember(signature: string, run: Implementation, id = ''): Overload {
  return { ...declare(signature, run, id), isMember: true };
}

function parseType(text: string): CelType {
  const known = SIMPLE_TYPES.get(text);
  if (known !== undefined) return known;
  if (/^[A-Z]$/.test(text)) return param(text);
  const [, name = text, inner] = /^([\w.]+)\((.*)\)$/.exec(text) ?? [];
  const params = inner === undefined ? [] : splitTypes(inner).map(parseType);
  const [first = ERROR, second = ERROR] = params;
  if (name === 'list') return listOf(first);
  if (name === 'map') return mapOf(first, second);
  if (name === 'optional') return optionalOf(first);
  if (name === 'type') return typeOf(params[0]);
  return opaque(name, ...params);
}

function splitTypes(text: string): string[] {
  const parts: string[] = [];
  let depth = 0;
  let from = 0;
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '(') depth += 1;
    if (text[i] === ')') depth -= 1;
    if (text[i] === ',' && depth === 0) {
      parts.push(text.slice(from, i).trim());
      from = i + 1;
    }
  }
  const last = text.slice(from).trim();
  return last === '' ? parts : [...parts, last];
}

/** Reports whether the value has the expected type. Only the outermost type is checked. */
export function accepts(type: CelType, value: CelValue): boolean {
  switch (type.kind) {
    case 'dyn':
    case 'param':
      return true;
    case 'list':
      return isList(value);
    case 'map':
      return value instanceof CelMap;
    case 'opaque':
      return type.name === 'optional_type'
        ? value instanceof Optional
        : (value as Opaque | null)?.type?.name === type.name;
    default:
      return typeOfValue(value).kind === type.kind;
  }
}
