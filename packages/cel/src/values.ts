import { EvaluationError } from './errors.ts';
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DURATION,
  DYN,
  formatType,
  INT,
  listOf,
  mapOf,
  NULL,
  opaque,
  STRING,
  TIMESTAMP,
  typeOf,
  UINT,
} from './types.ts';

/** The values during evaluation. An int is a bigint, a double is a number. */
export type CelValue =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | Uint
  | Timestamp
  | Duration
  | TypeValue
  | Optional
  | CelMap
  | CelStruct
  | Opaque
  | readonly CelValue[];

export class Uint {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
}

/** A point in time in nanoseconds since 1970. */
export class Timestamp {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

export class Duration {
  readonly nanos: bigint;
  constructor(nanos: bigint) {
    this.nanos = nanos;
  }
}

/** A type used as a value, such as the result of `type(x)` or of the expression `int`. */
export class TypeValue {
  readonly type: CelType;
  constructor(type: CelType) {
    this.type = type;
  }
}

export class Optional {
  static readonly none = new Optional(undefined);
  readonly value: CelValue | undefined;
  constructor(value: CelValue | undefined) {
    this.value = value;
  }
}

/** A value that only the functions of its library can use: a quantity, an address, an authorizer. */
export abstract class Opaque {
  abstract readonly type: CelType;
  abstract equals(other: Opaque): boolean;
}

export abstract class CelMap {
  abstract readonly size: number;
  abstract keys(): readonly CelValue[];
  /** Returns undefined if the key does not exist. */
  abstract find(key: CelValue): CelValue | undefined;

  has(key: CelValue): boolean {
    return this.find(key) !== undefined;
  }
}

/**
 * A map that is created by an expression. An int, a uint and a double with the same integer value are the
 * same key.
 */
export class LiteralMap extends CelMap {
  readonly #entries = new Map<unknown, { key: CelValue; value: CelValue }>();

  override get size(): number {
    return this.#entries.size;
  }

  override keys(): readonly CelValue[] {
    return [...this.#entries.values()].map(({ key }) => key);
  }

  override find(key: CelValue): CelValue | undefined {
    return this.#entries.get(plainKey(key))?.value;
  }

  set(key: CelValue, value: CelValue): void {
    if (
      !(typeof key === 'string' || typeof key === 'boolean' || typeof key === 'bigint' || key instanceof Uint)
    ) {
      throw new EvaluationError(`unsupported key type: ${formatType(typeOfValue(key))}`);
    }
    if (this.#entries.has(plainKey(key)))
      throw new EvaluationError(`insert failed: key ${showValue(key)} already exists`);
    this.#entries.set(plainKey(key), { key, value });
  }
}

function plainKey(key: CelValue): unknown {
  if (key instanceof Uint) return key.value;
  return typeof key === 'number' && Number.isInteger(key) ? BigInt(key) : key;
}

/** An object with fields that its type declares. */
export abstract class CelStruct {
  abstract readonly type: CelType;
  abstract fieldNames(): readonly string[];
  /** Returns undefined if the object does not have the field. */
  abstract find(field: string): CelValue | undefined;
}

/** An object that the expression has created: `Object{spec: …}`. */
export class LiteralStruct extends CelStruct {
  readonly type: CelType;
  readonly #fields: ReadonlyMap<string, CelValue>;
  constructor(type: CelType, fields: ReadonlyMap<string, CelValue>) {
    super();
    this.type = type;
    this.#fields = fields;
  }
  override fieldNames(): readonly string[] {
    return [...this.#fields.keys()];
  }
  override find(field: string): CelValue | undefined {
    return this.#fields.get(field);
  }
}

export const isList = (value: CelValue): value is readonly CelValue[] => Array.isArray(value);

const LIST_ITEMS = new WeakMap<readonly CelValue[], Pick<CelType, 'listType' | 'listMapKeys'>>();

/**
 * Marks a list whose `x-kubernetes-list-type` is `set` or `map`. The order of items is ignored when such
 * lists are compared.
 */
export function markList(list: readonly CelValue[], type: CelType): void {
  if (type.listType === 'set' || type.listType === 'map') LIST_ITEMS.set(list, type);
}

export function typeOfValue(value: CelValue): CelType {
  switch (typeof value) {
    case 'string':
      return STRING;
    case 'boolean':
      return BOOL;
    case 'bigint':
      return INT;
    case 'number':
      return DOUBLE;
    default:
  }
  if (value === null) return NULL;
  if (isList(value)) return LIST_OF_DYN;
  if (value instanceof CelMap) return MAP_OF_DYN;
  if (value instanceof CelStruct || value instanceof Opaque) return value.type;
  if (value instanceof Uint) return UINT;
  if (value instanceof Uint8Array) return BYTES;
  if (value instanceof Timestamp) return TIMESTAMP;
  if (value instanceof Duration) return DURATION;
  if (value instanceof Optional) return OPTIONAL_OF_DYN;
  return typeOf();
}

const LIST_OF_DYN = listOf(DYN);
const MAP_OF_DYN = mapOf(DYN, DYN);
const OPTIONAL_OF_DYN = opaque('optional_type', DYN);

/** CEL's equality: numbers are compared across types, and values of different kinds are not equal. */
export function isEqual(a: CelValue, b: CelValue): boolean {
  if (a === b) return true;
  if (a === null || b === null) return false;
  const numbers = asNumbers(a, b);
  if (numbers !== undefined) return compareNumbers(...numbers) === 0;
  if (typeof a !== 'object' || typeof b !== 'object') return false;
  if (isList(a)) return isList(b) && areListsEqual(a, b);
  if (a instanceof CelMap) {
    return (
      b instanceof CelMap &&
      a.size === b.size &&
      a.keys().every((key) => isFoundEqual(a.find(key), b.find(key)))
    );
  }
  if (a instanceof CelStruct) {
    if (!(b instanceof CelStruct)) return false;
    const names = a.fieldNames();
    return (
      names.length === b.fieldNames().length &&
      names.every((name) => isFoundEqual(a.find(name), b.find(name)))
    );
  }
  if (a instanceof Uint8Array) return b instanceof Uint8Array && Buffer.compare(a, b) === 0;
  if (a instanceof Timestamp) return b instanceof Timestamp && a.nanos === b.nanos;
  if (a instanceof Duration) return b instanceof Duration && a.nanos === b.nanos;
  if (a instanceof TypeValue) return b instanceof TypeValue && a.type.name === b.type.name;
  if (a instanceof Optional) return b instanceof Optional && isFoundEqual(a.value, b.value, true);
  return a instanceof Opaque && b instanceof Opaque && a.type.name === b.type.name && a.equals(b);
}

function isFoundEqual(a: CelValue | undefined, b: CelValue | undefined, bothMissing = false): boolean {
  if (a === undefined || b === undefined) return bothMissing && a === b;
  return isEqual(a, b);
}

function areListsEqual(a: readonly CelValue[], b: readonly CelValue[]): boolean {
  if (a.length !== b.length) return false;
  const kind = LIST_ITEMS.get(a) ?? LIST_ITEMS.get(b);
  if (kind === undefined) return a.every((item, i) => isEqual(item, b[i] ?? null));
  return a.every((item) => b.some((other) => isEqual(item, other)));
}

/**
 * Implements `+` for lists. Lists whose `x-kubernetes-list-type` is `set` or `map` are merged without
 * duplicates.
 */
export function joinLists(a: readonly CelValue[], b: readonly CelValue[]): readonly CelValue[] {
  const kind = LIST_ITEMS.get(a);
  if (kind === undefined) return [...a, ...b];
  const keys = kind.listMapKeys ?? [];
  const isSame = (x: CelValue, y: CelValue): boolean =>
    kind.listType === 'map' && x instanceof CelStruct && y instanceof CelStruct
      ? keys.every((key) => isFoundEqual(x.find(key), y.find(key), true))
      : isEqual(x, y);
  const joined = a.map((item) => b.findLast((other) => isSame(item, other)) ?? item);
  joined.push(...b.filter((item) => !a.some((other) => isSame(item, other))));
  LIST_ITEMS.set(joined, kind);
  return joined;
}

function asNumbers(a: CelValue, b: CelValue): [bigint | number, bigint | number] | undefined {
  const x = a instanceof Uint ? a.value : a;
  const y = b instanceof Uint ? b.value : b;
  const isNumber = (value: unknown): value is bigint | number =>
    typeof value === 'bigint' || typeof value === 'number';
  return isNumber(x) && isNumber(y) ? [x, y] : undefined;
}

/**
 * JavaScript compares a bigint and a number exactly. NaN is neither less than, equal to nor greater than any
 * number.
 */
function compareNumbers(a: bigint | number, b: bigint | number): number {
  if (a < b) return -1;
  if (a > b) return 1;
  // oxlint-disable-next-line eqeqeq -- 1n and 1 are equal here
  return a == b ? 0 : Number.NaN;
}

/** Compares two values and returns -1, 0 or 1. Throws if the values cannot be ordered. */
export function compareValues(a: CelValue, b: CelValue): number {
  const numbers = asNumbers(a, b);
  if (numbers !== undefined) return compareNumbers(...numbers);
  if (typeof a === 'string' && typeof b === 'string') {
    return isAscii(a) && isAscii(b)
      ? Number(a > b) - Number(a < b)
      : Buffer.compare(Buffer.from(a), Buffer.from(b));
  }
  if (typeof a === 'boolean' && typeof b === 'boolean') return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b);
  if (
    (a instanceof Timestamp && b instanceof Timestamp) ||
    (a instanceof Duration && b instanceof Duration)
  ) {
    return compareNumbers(a.nanos, b.nanos);
  }
  throw new EvaluationError('no such overload');
}

// oxlint-disable-next-line no-control-regex -- the ASCII range begins with control characters
const isAscii = (text: string): boolean => /^[\0-\x7f]*$/.test(text);

/** Implements `size()`. Returns undefined if the value has no size. */
export function sizeOf(value: CelValue): number | undefined {
  if (typeof value === 'string') return characterCount(value);
  if (value === null || typeof value !== 'object') return undefined;
  if (isList(value) || value instanceof Uint8Array) return value.length;
  return value instanceof CelMap ? value.size : undefined;
}

/** Returns the length of a string in code points. */
export function characterCount(text: string): number {
  let count = text.length;
  for (let i = 0; i < text.length; i++) if ((text.charCodeAt(i) & 0xfc00) === 0xdc00) count -= 1;
  return count;
}

/** Formats a value for error messages, like `%v`. */
export function showValue(value: CelValue): string {
  if (typeof value === 'string') return value;
  if (value instanceof Uint) return String(value.value);
  if (isList(value)) return `[${value.map(showValue).join(', ')}]`;
  return typeof value === 'object' ? formatType(typeOfValue(value)) : String(value);
}
