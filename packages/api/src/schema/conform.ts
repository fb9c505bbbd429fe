/**
 * Converts a parsed body to the canonical form of its definition: unknown fields are removed and reported,
 * values of the wrong type are rejected, nulls and zero values that mean "unset" are removed, and quantities
 * and times become canonical. The result shares no objects with the input.
 *
 * Invariants
 *   API-1  a key `__proto__` never gets past decoding
 *   API-2  conforming is idempotent: conforming the result changes nothing
 */
import { assert } from '@kubelab/component-base';
import { DecodeError, inexactError } from './decode-error.ts';
import { goStructOf, goTypeOf, jsonKindOf } from './go-types.ts';
import { convertScalar, WRONG_TYPE, zeroOf } from './scalars.ts';
import { type Conformed, type Definition, definitionOf, type Field } from './table.ts';
import { isObject } from './values.ts';

/** The maximum number of strict decoding errors that are reported. Upstream has the same limit. */
export const STRICT_ERRORS_MAX = 100;

/**
 * Decodes a value according to the named definition. Throws DecodeError if a field has the wrong type. With
 * `keepsZeros`, zero values such as `false` and `[]` are preserved, although Go would omit them. With
 * `keepsNulls`, a custom resource keeps the nulls that its schema does not allow.
 */
export function conform(
  definitionName: string,
  value: unknown,
  { keepsZeros = false, keepsNulls = false } = {},
): Conformed {
  const walk: Walk = { path: [], unknown: [], keepsZeros };
  const definition = definitionOf(definitionName);
  if (!isObject(value)) {
    throw new DecodeError(
      `json: cannot unmarshal ${jsonKindOf(value)} into Go value of type ${goStructOf(definition)}`,
    );
  }
  if (definition.conform !== undefined) return definition.conform(value, { keepsNulls });
  const object = conformObject(definition, value, walk);
  assert(!Object.hasOwn(object, '__proto__'), 'API-1');
  return { object, unknown: walk.unknown };
}

/**
 * Throws DecodeError if an integer field is written as `1.0` or `1e3`, which Go's JSON decoder rejects.
 * `value` is all or a part of an object, from `withOddLiterals`.
 */
export function checkIntegerLiterals(definitionName: string, value: unknown): void {
  const check = (field: Field | undefined, item: unknown, parent: Definition, path: Walk['path']): void => {
    if (field === undefined) return;
    if (typeof item === 'symbol' && field.type.startsWith('int'))
      throw wrongType(field, `number ${item.description}`, parent, path);
    if (typeof item !== 'object' || item === null) return;
    if (field.ref !== undefined) return checkObject(definitionOf(field.ref), item, path);
    for (const [index, inner] of Object.values(item).entries())
      check(field.items, inner, parent, [...path, index]);
  };
  const checkObject = (definition: Definition, object: object, path: Walk['path']): void => {
    for (const [key, item] of Object.entries(object))
      check(definition.fields.get(key), item, definition, [...path, key]);
  };

  const definition = definitionOf(definitionName);
  // A custom resource has no Go type.
  if (definition.conform === undefined && isObject(value)) checkObject(definition, value, []);
}

interface Walk {
  /** Field names, list indexes and map keys from the root to the current position. */
  readonly path: (string | number)[];
  readonly unknown: string[];
  readonly keepsZeros: boolean;
}

function conformObject(
  definition: Definition,
  value: Readonly<Record<string, unknown>>,
  walk: Walk,
): Record<string, unknown> {
  const result: Record<string, unknown> = {};
  for (const key of Object.keys(value)) {
    const given = value[key];
    const field = definition.fields.get(key);
    // Most fields are plain strings, which need no conversion.
    if (typeof given === 'string' && given !== '' && field?.type === 'string') {
      result[key] = given;
      continue;
    }
    walk.path.push(key);
    if (field === undefined) {
      if (walk.unknown.length < STRICT_ERRORS_MAX) walk.unknown.push(`unknown field "${dotted(walk.path)}"`);
    } else if (given !== null && given !== undefined) {
      const conformed = conformField(field, given, definition, walk);
      const mayDrop = conformed !== undefined && isOmitted(field, conformed);
      const isDropped =
        mayDrop && !walk.keepsZeros && !definition.required.has(key) && !isKeptEmpty(definition, walk);
      if (conformed !== undefined && !isDropped) result[key] = conformed;
    }
    walk.path.pop();
  }
  return result;
}

function conformField(field: Field, value: unknown, parent: Definition, walk: Walk): unknown {
  switch (field.type) {
    case 'object':
      if (!isObject(value)) throw wrongValue(field, value, parent, walk);
      return conformObject(definitionOf(field.ref ?? ''), value, walk);
    case 'object-or-any':
      return isObject(value) ? conformObject(definitionOf(field.ref ?? ''), value, walk) : value;
    case 'array':
      if (!Array.isArray(value)) throw wrongValue(field, value, parent, walk);
      return value.map((item, index) => conformElement(field, item, index, parent, walk));
    case 'map': {
      if (!isObject(value)) throw wrongValue(field, value, parent, walk);
      const entries = Object.entries(value)
        .filter(([key]) => key !== '__proto__')
        .map(([key, item]) => [key, conformElement(field, item, key, parent, walk)]);
      return Object.fromEntries(entries) as unknown;
    }
    default: {
      if (typeof value === 'bigint' && field.type === 'int64') throw inexactError(value, dotted(walk.path));
      const converted = convertScalar(field.type, value);
      if (converted === WRONG_TYPE) throw wrongValue(field, value, parent, walk);
      return converted;
    }
  }
}

/**
 * Converts an element of a list or map. A null becomes the zero value, as in Go, because an element cannot be
 * left out.
 */
function conformElement(
  field: Field,
  value: unknown,
  key: string | number,
  parent: Definition,
  walk: Walk,
): unknown {
  const items = field.items;
  if (items === undefined) return value;
  walk.path.push(key);
  const given = value ?? emptyOf(items);
  const element = given === undefined ? null : conformField(items, given, parent, walk);
  walk.path.pop();
  return element;
}

function emptyOf(field: Field): unknown {
  if (field.type === 'object' || field.type === 'map' || field.type === 'object-or-any') return {};
  return field.type === 'array' ? [] : zeroOf(field.type);
}

/**
 * An empty `metadata.managedFields` is kept, because it asks the server to clear the field managers. A
 * schema's empty `dependencies` is kept for validation to reject.
 */
function isKeptEmpty({ name }: Definition, { path }: Walk): boolean {
  if (name === 'JSONSchemaProps') return path.at(-1) === 'dependencies';
  return path.length === 2 && path[1] === 'managedFields';
}

/**
 * Whether the value means the same as an unset field. An empty object does not, because `emptyDir: {}` has a
 * meaning.
 */
export function isOmitted(field: Field, value: unknown): boolean {
  if (field.zeroIsValue || field.type === 'object-or-any' || field.type === 'json') return false;
  if (field.type === 'array') return (value as unknown[]).length === 0;
  if (field.type === 'map') return Object.keys(value as object).length === 0;
  return value === '' || value === 0 || value === false;
}

function wrongValue(field: Field, value: unknown, parent: Definition, { path }: Walk): DecodeError {
  const isNumberOfWrongKind = jsonKindOf(value) === 'number' && /^int\d/.test(field.type);
  return wrongType(field, isNumberOfWrongKind ? `number ${String(value)}` : jsonKindOf(value), parent, path);
}

function wrongType(field: Field, found: string, parent: Definition, path: Walk['path']): DecodeError {
  const where = `${goStructOf(parent)}.${path.filter((p) => typeof p === 'string').join('.')}`;
  return new DecodeError(
    `json: cannot unmarshal ${found} into Go struct field ${where} of type ${goTypeOf(field)}`,
  );
}

/** `spec.containers[0].image`. */
function dotted(path: readonly (string | number)[]): string {
  return path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : text === '' ? part : `${text}.${part}`),
    '',
  );
}
