/** Makes a custom object conform to its schema: prunes unknown fields and checks the metadata. */
import { ownValue } from '@kubelab/api';
import { conform, type Conformed, isObject } from '@kubelab/api/server';
import {
  childPath,
  indexPath,
  isEmbedded,
  itemsOf,
  type Json,
  preservesUnknown,
  propertyOf,
  type Schema,
  valuesOf,
} from './schema.ts';

const UNKNOWN_MAX = 100;
const TYPE_FIELDS = new Set(['apiVersion', 'kind']);

/**
 * Returns a deep copy of the object without unknown fields, and a list of those fields. Throws DecodeError if a metadata field has the
 * wrong type.
 */
export function shape(schema: Schema, object: Readonly<Json>): Conformed {
  const unknown: string[] = [];
  return { object: shapeObject(schema, object, '', true, unknown), unknown };
}

function shapeObject(
  schema: Schema | undefined,
  value: Readonly<Json>,
  path: string,
  isResource: boolean,
  unknown: string[],
): Json {
  const result: Json = {};
  for (const [name, item] of Object.entries(value)) {
    if (name === '__proto__') continue;
    const at = childPath(path, name);
    if (isResource && name === 'metadata') {
      const metadata = isObject(item) ? conform('ObjectMeta', item) : { object: {}, unknown: [] };
      unknown.push(...metadata.unknown.map((text) => text.replace('"', `"${at}.`)));
      result[name] = metadata.object;
      continue;
    }
    const property = schema === undefined ? undefined : (propertyOf(schema, name) ?? valuesOf(schema));
    const isKnown =
      property !== undefined ||
      (schema?.additionalProperties ?? false) !== false ||
      (isResource && TYPE_FIELDS.has(name));
    if (isKnown) result[name] = shapeValue(property, item, at, unknown);
    else if (schema !== undefined && preservesUnknown(schema)) result[name] = structuredClone(item);
    else if (unknown.length < UNKNOWN_MAX) unknown.push(`unknown field "${at}"`);
  }
  return result;
}

function shapeValue(schema: Schema | undefined, value: unknown, path: string, unknown: string[]): unknown {
  if (Array.isArray(value)) {
    const items = schema === undefined ? undefined : itemsOf(schema);
    if (items === undefined && schema !== undefined && preservesUnknown(schema))
      return structuredClone(value);
    return value.map((item, i) => shapeValue(items, item, indexPath(path, i), unknown));
  }
  if (!isObject(value)) return value;
  return shapeObject(schema, value, path, schema !== undefined && isEmbedded(schema), unknown);
}

/** Sets the schema's defaults for missing fields in place. A null counts as missing if the field is not nullable. */
export function applySchemaDefaults(schema: Schema, value: unknown): void {
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    if (items === undefined) return;
    for (const [i, item] of value.entries()) {
      if (isMissing(items, item) && items.default !== undefined) value[i] = structuredClone(items.default);
      applySchemaDefaults(items, value[i]);
    }
    return;
  }
  if (!isObject(value)) return;
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    if (property.default === undefined) {
      // Remove a null if the field is not nullable and has no default.
      if (ownValue(value, name) === null && property.nullable !== true) delete value[name];
    } else if (isMissing(property, ownValue(value, name))) value[name] = structuredClone(property.default);
  }
  const values = valuesOf(schema);
  for (const [name, item] of Object.entries(value)) {
    const property = propertyOf(schema, name) ?? values;
    if (property === undefined) continue;
    if (item === null && isMissing(property, item) && property.default !== undefined)
      value[name] = structuredClone(property.default);
    applySchemaDefaults(property, value[name]);
  }
}

function isMissing(schema: Schema, value: unknown): boolean {
  return value === undefined || (value === null && schema.nullable !== true);
}
