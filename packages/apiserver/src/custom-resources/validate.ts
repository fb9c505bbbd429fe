/** Validates a value against the keywords of OpenAPI v3, with kube-openapi's messages. */
import {
  duplicate,
  type FieldError,
  invalid,
  notSupported,
  ownValue,
  required,
  semanticEqual,
  tooFew,
  tooLong,
  tooMany,
  tooShort,
  typeInvalid,
} from '@kubelab/api';
import { isObject } from '@kubelab/api/server';
import { compilePattern } from '@kubelab/cel';
import { formatError } from './formats.ts';
import {
  childPath,
  indexPath,
  isIntOrString,
  itemsOf,
  type Json,
  keyPath,
  propertyOf,
  type Schema,
  shownPath,
  valuesOf,
} from './schema.ts';

/** Validates `value` against the schema. Parts that are unchanged from `old` are skipped. */
export function validateValue(schema: Schema, value: unknown, path: string, old?: unknown): FieldError[] {
  if (isSameAsOld(schema, value, old)) return [];

  const typeError = value === null && schema.nullable === true ? undefined : checkType(schema, value, path);
  // Kubernetes checks a null only against `type` and `enum`.
  if (value === null)
    return [...(typeError === undefined ? [] : [typeError]), ...checkEnum(schema, value, path)];
  if (typeError !== undefined) return [typeError];
  return [
    ...checkEnum(schema, value, path),
    ...checkKeywords(schema, value, path, old),
    ...checkJunctors(schema, value, path),
  ];
}

/**
 * Whether an update leaves a value unchanged. The order of the items in a list of type `map` does not matter.
 */
export function isSameAsOld(schema: Schema | undefined, value: unknown, old: unknown): boolean {
  if (old === undefined) return false;
  if (Array.isArray(value) && Array.isArray(old) && schema?.['x-kubernetes-list-type'] === 'map') {
    const before = correlatedItems(schema, old);
    return (
      value.length === old.length && value.every((item) => isSameAsOld(itemsOf(schema), item, before(item)))
    );
  }
  if (schema === undefined || !isObject(value) || !isObject(old)) return semanticEqual(value, old);
  const names = Object.keys(value);
  const isSame = (name: string) =>
    isSameAsOld(propertyOf(schema, name) ?? valuesOf(schema), value[name], ownValue(old, name));
  return names.length === Object.keys(old).length && names.every(isSame);
}

function typeOf(value: unknown): string {
  if (typeof value === 'bigint') return 'integer';
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'number')
    return Number.isInteger(value) && Math.abs(value) < 2 ** 63 ? 'integer' : 'number';
  return typeof value;
}

function checkType(schema: Schema, value: unknown, path: string): FieldError | undefined {
  const wanted = isIntOrString(schema) ? ['integer', 'string'] : [schema.type ?? ''].filter(Boolean);
  const found = typeOf(value);
  if (wanted.length === 0 || wanted.includes(found) || (found === 'integer' && wanted.includes('number')))
    return undefined;
  return wrongType(path, wanted.join(','), found);
}

function wrongType(path: string, wanted: string, found: string): FieldError {
  const detail = `${path} in body must be of type ${wanted}: ${JSON.stringify(found)}`;
  return typeInvalid(shownPath(path), found, detail);
}

function* checkEnum(schema: Schema, value: unknown, path: string): Generator<FieldError> {
  if (schema.enum === undefined || schema.enum.length === 0) return;
  // In Kubernetes, a null matches no entry, not even `null`.
  if (value !== null && schema.enum.some((allowed) => semanticEqual(allowed, value))) return;
  const allowed = schema.enum.map((item) => (typeof item === 'string' ? item : JSON.stringify(item)));
  yield notSupported(shownPath(path), value, allowed);
}

function checkKeywords(schema: Schema, value: unknown, path: string, old: unknown): Iterable<FieldError> {
  if (typeof value === 'string') return checkText(schema, value, path);
  if (typeof value === 'number' || typeof value === 'bigint') return checkNumber(schema, value, path);
  if (Array.isArray(value)) return checkList(schema, value, path, old);
  return isObject(value) ? checkObject(schema, value, path, old) : [];
}

function* checkText(schema: Schema, value: string, path: string): Generator<FieldError> {
  const { minLength, maxLength, pattern, format } = schema;
  const length = minLength === undefined && maxLength === undefined ? 0 : Array.from(value).length;
  const wrong = (detail: string): FieldError => invalid(shownPath(path), value, `${path} in body ${detail}`);
  if (maxLength !== undefined && length > maxLength) yield tooLong(shownPath(path), maxLength);
  else if (minLength !== undefined && length < minLength) yield tooShort(shownPath(path), minLength);
  else if (pattern !== undefined && !compilePattern(pattern).matcher(value).find())
    yield wrong(`should match '${pattern}'`);
  if (format !== undefined && formatError(format, value)) yield wrongType(path, format, value);
}

function* checkNumber(schema: Schema, value: number | bigint, path: string): Generator<FieldError> {
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf, format } = schema;
  if (schema.type === 'integer' && format === 'int32' && (Number(value) | 0) !== value) {
    const detail = `Checked value must be of type integer with format int32 in ${path}`;
    yield invalid(shownPath(''), '', detail);
  }
  const wrong = (detail: string): FieldError =>
    invalid(shownPath(path), value, `${path} in body should be ${detail}`);
  if (maximum !== undefined && (exclusiveMaximum === true ? value >= maximum : value > maximum)) {
    yield wrong(exclusiveMaximum === true ? `less than ${maximum}` : `less than or equal to ${maximum}`);
  }
  if (minimum !== undefined && (exclusiveMinimum === true ? value <= minimum : value < minimum)) {
    yield wrong(
      exclusiveMinimum === true ? `greater than ${minimum}` : `greater than or equal to ${minimum}`,
    );
  }
  if (
    multipleOf !== undefined &&
    !Number.isInteger(Number((Number(value) / Number(multipleOf)).toPrecision(12)))
  ) {
    yield wrong(`a multiple of ${multipleOf}`);
  }
}

function* checkList(
  schema: Schema,
  value: readonly unknown[],
  path: string,
  old: unknown,
): Generator<FieldError> {
  const { minItems, maxItems } = schema;
  if (maxItems !== undefined && value.length > maxItems)
    yield tooMany(shownPath(path), value.length, maxItems);
  if (minItems !== undefined && value.length < minItems)
    yield tooFew(shownPath(path), value.length, minItems);
  const items = itemsOf(schema);
  if (items === undefined) return;
  const oldItem = correlatedItems(schema, old);
  for (const [i, item] of value.entries())
    yield* validateValue(items, item, indexPath(path, i), oldItem(item));
}

function* checkObject(
  schema: Schema,
  value: Readonly<Json>,
  path: string,
  old: unknown,
): Generator<FieldError> {
  const { minProperties, maxProperties } = schema;
  const names = Object.keys(value);
  if (maxProperties !== undefined && names.length > maxProperties)
    yield tooMany(shownPath(path), names.length, maxProperties);
  if (minProperties !== undefined && names.length < minProperties)
    yield tooFew(shownPath(path), names.length, minProperties);
  for (const name of schema.required ?? [])
    if (!Object.hasOwn(value, name)) yield required(childPath(path, name));
  const values = valuesOf(schema);
  for (const name of names) {
    const property = propertyOf(schema, name) ?? values;
    if (property === undefined) continue;
    const before = isObject(old) ? ownValue(old, name) : undefined;
    yield* validateValue(property, ownValue(value, name), childPath(path, name), before);
  }
}

function* checkJunctors(schema: Schema, value: unknown, path: string): Generator<FieldError> {
  const isGood = (inner: Schema): boolean => validateValue(inner, value, path).length === 0;
  const wrong = (detail: string): FieldError =>
    invalid(shownPath(''), '', `${JSON.stringify(path)} must ${detail}`);
  const { allOf, anyOf, oneOf, not } = schema;
  for (const inner of allOf ?? []) {
    const found = validateValue(inner, value, path);
    yield* found;
    if (found.length > 0) yield wrong('validate all the schemas (allOf)');
  }
  if (anyOf !== undefined && anyOf.length > 0 && !anyOf.some(isGood))
    yield wrong('validate at least one schema (anyOf)');
  if (oneOf !== undefined && oneOf.length > 0) {
    const count = oneOf.filter(isGood).length;
    const why = count === 0 ? 'Found none valid' : `Found ${count} valid alternatives`;
    if (count !== 1) yield wrong(`validate one and only one schema (oneOf). ${why}`);
  }
  if (not !== undefined && isGood(not)) yield wrong('not validate the schema (not)');
}

/**
 * Returns a function that finds the old version of a list item by its keys. Items only have an old version in
 * lists of type `map`.
 */
export function correlatedItems(schema: Schema, old: unknown): (item: unknown) => unknown {
  if (schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(old)) return () => undefined;
  const byKeys = new Map(old.map((item) => [keysOf(schema, item), item as unknown]));
  return (item) => byKeys.get(keysOf(schema, item));
}

function keysOf(schema: Schema, item: unknown): string {
  const items = itemsOf(schema);
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  return JSON.stringify(
    keys.map((key) =>
      isObject(item) ? (item[key] ?? (items && propertyOf(items, key)?.default)) : undefined,
    ),
  );
}

/** Finds duplicate items in lists whose `x-kubernetes-list-type` is `set` or `map`. */
export function* duplicatesIn(schema: Schema, value: unknown, path: string): Generator<FieldError> {
  if (Array.isArray(value)) {
    const type = schema['x-kubernetes-list-type'];
    const items = itemsOf(schema);
    const counts = new Map<string, number>();
    for (const [i, item] of value.entries()) {
      if (type === 'set' || type === 'map') {
        const key = type === 'set' ? JSON.stringify(item, withSortedKeys) : keysOf(schema, item);
        counts.set(key, (counts.get(key) ?? 0) + 1);
        // Each value is reported once, at its second occurrence.
        if (counts.get(key) === 2)
          yield duplicate(indexPath(path, i), type === 'set' ? item : shownKeys(schema, item));
      }
      if (items !== undefined) yield* duplicatesIn(items, item, indexPath(path, i));
    }
  } else if (isObject(value)) {
    for (const [name, item] of Object.entries(value)) {
      const property = propertyOf(schema, name);
      const values = valuesOf(schema);
      if (property !== undefined) yield* duplicatesIn(property, item, childPath(path, name));
      else if (values !== undefined) yield* duplicatesIn(values, item, keyPath(path, name));
    }
  }
}

function withSortedKeys(_key: string, value: unknown): unknown {
  return isObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;
}

function shownKeys(schema: Schema, item: unknown): Json {
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  return Object.fromEntries(
    keys.flatMap((key) => (isObject(item) && item[key] !== undefined ? [[key, item[key]]] : [])),
  );
}
