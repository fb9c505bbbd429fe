import { EvaluationError } from './errors.ts';
import { isReserved } from './syntax/lexer.ts';
import { parseDuration, parseTimestamp, formatDuration, formatTimestamp } from './time.ts';
import { type CelType, DYN } from './types.ts';
import {
  CelMap,
  CelStruct,
  type CelValue,
  Duration,
  isList,
  markList,
  Optional,
  showValue,
  Timestamp,
  TypeValue,
  Uint,
} from './values.ts';

/**
 * Converts a JSON value to a CEL value of the given type. An object's fields are converted lazily, when the
 * expression reads them, so unread parts of a large object cost nothing. If the type is unknown, whole
 * numbers become ints.
 */
export function fromJson(json: unknown, type: CelType = DYN): CelValue {
  if (json === null || json === undefined) return null;
  switch (typeof json) {
    case 'boolean':
      return json;
    case 'number':
      if (type.kind === 'double') return json;
      return Number.isInteger(json) ? BigInt(json) : json;
    case 'bigint':
      return type.kind === 'double' ? Number(json) : json;
    case 'string':
      return fromText(json, type);
    default:
  }
  if (Array.isArray(json)) {
    const itemType = type.kind === 'list' ? (type.params[0] ?? DYN) : DYN;
    const list = json.map((item) => fromJson(item, itemType));
    markList(list, type);
    return list;
  }
  const object = json as Readonly<Record<string, unknown>>;
  return type.kind === 'struct' ? new JsonStruct(object, type) : new JsonMap(object, type);
}

function fromText(text: string, { kind }: CelType): CelValue {
  if (kind === 'bytes') return Uint8Array.from(Buffer.from(text, 'base64'));
  if (kind === 'duration') return parseDuration(text);
  if (kind === 'timestamp')
    return parseTimestamp(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00:00Z` : text);
  return text;
}

class JsonMap extends CelMap {
  readonly #json: Readonly<Record<string, unknown>>;
  readonly #valueType: CelType;
  readonly #known = new Map<string, CelValue>();

  constructor(json: Readonly<Record<string, unknown>>, type: CelType) {
    super();
    this.#json = json;
    this.#valueType = type.kind === 'map' ? (type.params[1] ?? DYN) : DYN;
  }

  override get size(): number {
    return Object.keys(this.#json).length;
  }

  override keys(): readonly CelValue[] {
    return Object.keys(this.#json);
  }

  override find(key: CelValue): CelValue | undefined {
    if (typeof key !== 'string' || !Object.hasOwn(this.#json, key)) return undefined;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const value = fromJson(this.#json[key], this.#valueType);
    this.#known.set(key, value);
    return value;
  }
}

class JsonStruct extends CelStruct {
  readonly type: CelType;
  readonly #json: Readonly<Record<string, unknown>>;
  readonly #known = new Map<string, CelValue>();

  constructor(json: Readonly<Record<string, unknown>>, type: CelType) {
    super();
    this.#json = json;
    this.type = type;
  }

  override fieldNames(): readonly string[] {
    return Object.keys(this.#json).map((name) => escapeField(name) ?? name);
  }

  override find(field: string): CelValue | undefined {
    const name = unescapeField(field);
    // A nullable field that is set to null is treated as absent, as in Kubernetes.
    if (!Object.hasOwn(this.#json, name) || (this.#json[name] ?? null) === null) return undefined;
    const known = this.#known.get(field);
    if (known !== undefined) return known;
    const value = fromJson(this.#json[name], this.type.field?.(field) ?? DYN);
    this.#known.set(field, value);
    return value;
  }
}

/**
 * Converts the result of an expression to JSON. Throws EvaluationError for an integer that a double would
 * round.
 */
export function toJson(value: CelValue): unknown {
  if (typeof value === 'bigint') return exactNumber(value);
  if (value === null || typeof value !== 'object') return value;
  if (isList(value)) return value.map(toJson);
  if (value instanceof CelMap) {
    return Object.fromEntries(value.keys().map((key) => [showValue(key), toJson(value.find(key) ?? null)]));
  }
  if (value instanceof CelStruct) {
    return Object.fromEntries(
      value.fieldNames().map((name) => [unescapeField(name), toJson(value.find(name) ?? null)]),
    );
  }
  if (value instanceof Uint) return exactNumber(value.value);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof Timestamp) return formatTimestamp(value);
  if (value instanceof Duration) return formatDuration(value);
  if (value instanceof Optional) return value.value === undefined ? undefined : toJson(value.value);
  throw new EvaluationError(
    `a value of type '${value instanceof TypeValue ? 'type' : value.type.name}' cannot be converted to JSON`,
  );
}

function exactNumber(value: bigint): number {
  if (String(Number(value)) === String(value)) return Number(value);
  throw new EvaluationError(`the integer ${value} is too large to be converted to JSON`);
}

const isKeyword = (word: string): boolean =>
  isReserved(word) || ['true', 'false', 'null', 'in'].includes(word);
const SPELLINGS: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
};

/**
 * Escapes a property name for use in a CEL expression. Returns undefined if the name contains characters that
 * cannot be escaped.
 */
export function escapeField(name: string): string | undefined {
  if (!/^[A-Za-z_./-][\w./-]*$/.test(name)) return undefined;
  if (isKeyword(name)) return `__${name}__`;
  return name.replaceAll(/__|[./-]/g, (part) => SPELLINGS[part] ?? part);
}

export function unescapeField(field: string): string {
  if (!field.includes('__')) return field;
  return field.replaceAll(/__([^_]+)__/g, (whole, word: string) => {
    if (isKeyword(word)) return word;
    return Object.entries(SPELLINGS).find(([, spelling]) => spelling === whole)?.[0] ?? whole;
  });
}
