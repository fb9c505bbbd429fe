/** Makes a custom object conform to its schema: prunes unknown fields and checks the metadata. */
import { fieldErrorMessage, invalid, ownValue } from '@kubelab/api';
import { conform, type Conformed, DecodeError, isObject } from '@kubelab/api/server';
import { attempt, errorMessage } from '@kubelab/component-base';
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

export interface ShapeOptions {
  readonly isStored?: boolean;
  /**
   * Keeps a null where the schema does not allow it, so that validation rejects it. This applies to
   * server-side apply.
   */
  readonly keepsNulls?: boolean;
}

/** The messages about unknown fields, in the three groups in which upstream reports them. */
interface Walk extends ShapeOptions {
  readonly inMetadata: string[];
  readonly pruned: string[];
  readonly inEmbeddedMetadata: string[];
}

/**
 * Returns a deep copy of the object without unknown fields, and a list of those fields. Throws DecodeError if
 * `apiVersion`, `kind` or a metadata field has the wrong type. In a stored object, such a field is dropped
 * instead, so that the object can still be read.
 */
export function shape(schema: Schema, object: Readonly<Json>, options: ShapeOptions = {}): Conformed {
  const walk: Walk = { inMetadata: [], pruned: [], inEmbeddedMetadata: [], ...options };
  const shaped = shapeObject(schema, object, '', preservesUnknown(schema), walk);
  const unknown = [...walk.inMetadata, ...walk.pruned.sort(), ...walk.inEmbeddedMetadata.sort()];
  return { object: shaped, unknown: unknown.slice(0, UNKNOWN_MAX) };
}

function shapeObject(
  schema: Schema,
  value: Readonly<Json>,
  path: string,
  keepsUnknown: boolean,
  walk: Walk,
): Json {
  const result: Json = {};
  const isResource = path === '' || isEmbedded(schema);
  for (const [name, item] of Object.entries(value)) {
    if (name === '__proto__') continue;
    const at = childPath(path, name);
    const property = propertyOf(schema, name) ?? valuesOf(schema);
    if (isResource && name === 'metadata') result[name] = shapeMetadata(item ?? {}, at, walk);
    else if (isResource && TYPE_FIELDS.has(name)) {
      if (typeof item === 'string') result[name] = item;
      else if (path !== '' && item !== null && !walk.isStored)
        throw new DecodeError(fieldErrorMessage(invalid(at, item, 'must be a string')));
    } else if (property !== undefined && isMissing(property, item) && property.default === undefined) {
      if (walk.keepsNulls) result[name] = item;
    } else if (property !== undefined || (schema.additionalProperties ?? false) !== false)
      result[name] = shapeValue(property ?? {}, item, at, false, walk);
    else if (keepsUnknown) result[name] = structuredClone(item);
    else walk.pruned.push(`unknown field "${at}"`);
  }
  return result;
}

/**
 * `isInKeptList` is true for the items of a list that preserves unknown fields, because that also applies to
 * its items.
 */
function shapeValue(
  schema: Schema,
  value: unknown,
  path: string,
  isInKeptList: boolean,
  walk: Walk,
): unknown {
  const keepsUnknown = isInKeptList || preservesUnknown(schema);
  if (isObject(value)) return shapeObject(schema, value, path, keepsUnknown, walk);
  if (!Array.isArray(value)) return value;
  const items = itemsOf(schema) ?? {};
  return value.map((item, i) => shapeValue(items, item, indexPath(path, i), keepsUnknown, walk));
}

function shapeMetadata(metadata: unknown, path: string, walk: Walk): Json {
  const isOwn = path === 'metadata';
  try {
    const { object, unknown } = conform('ObjectMeta', metadata);
    const messages = unknown.map((text) => text.replace('"', () => `"${path}.`));
    (isOwn ? walk.inMetadata : walk.inEmbeddedMetadata).push(...messages);
    return object;
  } catch (error) {
    if (!(error instanceof DecodeError) || (isOwn && !walk.isStored)) throw error;
    if (!walk.isStored)
      throw new DecodeError(fieldErrorMessage(invalid(path, metadata, errorMessage(error))));
    const fields = Object.entries(isObject(metadata) ? metadata : {});
    const readable = fields.filter(([name, item]) => attempt(() => conform('ObjectMeta', { [name]: item })));
    return conform('ObjectMeta', Object.fromEntries(readable)).object;
  }
}

/**
 * Sets the schema's defaults for missing fields in place. A null counts as missing if the field is not
 * nullable.
 */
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
  for (const [name, { default: fallback }] of Object.entries(schema.properties ?? {}))
    if (fallback !== undefined && ownValue(value, name) === undefined)
      value[name] = structuredClone(fallback);
  const values = valuesOf(schema);
  for (const [name, item] of Object.entries(value)) {
    const property = propertyOf(schema, name) ?? values;
    if (property === undefined) continue;
    if (isMissing(property, item) && property.default !== undefined)
      value[name] = structuredClone(property.default);
    applySchemaDefaults(property, value[name]);
  }
  // The defaults for an embedded object's metadata may have unknown fields.
  const { metadata } = value;
  if (isEmbedded(schema) && isObject(metadata))
    value['metadata'] = attempt(() => conform('ObjectMeta', metadata).object) ?? metadata;
}

function isMissing(schema: Schema, value: unknown): boolean {
  return value === undefined || (value === null && schema.nullable !== true);
}
