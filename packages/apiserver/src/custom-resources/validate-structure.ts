import {
  type FieldError,
  fieldErrorsMessage,
  forbidden,
  invalid,
  notSupported,
  required,
  semanticEqual,
  withPaths,
} from '@kubelab/api';
import type { Errors } from '@kubelab/api/server';
import { compilePattern } from '@kubelab/cel';
import { errorMessage } from '@kubelab/component-base';
import {
  isEmbedded,
  isIntOrString,
  itemsOf,
  type Json,
  preservesUnknown,
  propertyOf,
  type Schema,
} from './schema.ts';
import { innerOf, rootPlace, type SchemaPlace } from './schema-places.ts';
import { embeddedErrors, objectErrors } from './embedded.ts';
import { shape } from './shape.ts';
import { validateValue } from './validate.ts';

/** Schemas with deeper nesting are rejected, because they are processed recursively. */
const DEPTH_MAX = 100;

const TYPES = ['array', 'boolean', 'integer', 'number', 'object', 'string'];
const UNSUPPORTED = [
  'id',
  'additionalItems',
  'patternProperties',
  'definitions',
  'dependencies',
  '$ref',
  '$schema',
] as const;
const PRESERVE = 'x-kubernetes-preserve-unknown-fields';
const EMBEDDED = 'x-kubernetes-embedded-resource';
const LIST_TYPE = 'x-kubernetes-list-type';
const MAP_TYPE = 'x-kubernetes-map-type';
const LIST_TYPES = ['atomic', 'set', 'map'];
const INT_OR_STRING = [{ type: 'integer' }, { type: 'string' }];

/**
 * Checks that the schema is structural: every field has a type, so that unknown fields can be pruned and
 * defaults applied.
 */
export function validateStructure(schema: Schema, path: string): FieldError[] {
  return [...structureErrors(schema, rootPlace(path))];
}

function* structureErrors(schema: Schema, place: SchemaPlace): Errors {
  const { path, level } = place;
  if (place.depth > DEPTH_MAX)
    return yield invalid(path, '', `must not nest more than ${DEPTH_MAX} levels deep`);
  yield* keywordErrors(schema, path);
  yield* typeErrors(schema, path, level);
  yield* resourceErrors(schema, place);
  yield* listErrors(schema, path);
  yield* defaultErrors(schema, place);
  yield* junctorErrors(schema, path);
  if (level === 'root') yield* rootErrors(schema, path);
  for (const [inner, at] of innerOf(schema, place)) yield* structureErrors(inner, at);
}

function* rootErrors(schema: Schema, path: string): Errors {
  if (schema.nullable === true) yield forbidden(`${path}.nullable`, 'nullable cannot be true at the root');
  if (schema.additionalProperties !== undefined)
    yield forbidden(`${path}.additionalProperties`, 'must not be used at the root');
  for (const [inner, at] of junctorsOf(schema, path)) yield* undeclaredErrors(inner, at, schema, path);
  const metadata = propertyOf(schema, 'metadata');
  if (metadata === undefined) return;
  const { type: _type, properties = {}, default: _default, ...rest } = metadata;
  const isPlain = Object.keys(properties).every((name) => name === 'name' || name === 'generateName');
  const isEmpty = ([name, value]: [string, unknown]) =>
    value === '' || (value === false && name !== 'additionalProperties');
  if (!isPlain || !Object.entries(rest).every(isEmpty)) {
    const detail =
      'must not specify anything other than name and generateName, but metadata is implicitly specified';
    yield forbidden(`${path}.properties[metadata]`, detail);
  }
}

function* defaultErrors(schema: Schema, { path, level, noDefaults, metaPath }: SchemaPlace): Errors {
  const { default: value } = schema;
  if (value === undefined) return;
  const at = `${path}.default`;
  if (noDefaults !== undefined) return yield forbidden(at, `must not be set ${noDefaults}`);
  if (metaPath !== undefined) {
    const found = fieldErrorsMessage([...objectErrors(surrounding(metaPath, value), '')]);
    if (found !== '[]') return yield invalid(at, value, `must result in valid metadata: ${found}`);
  } else {
    // The root is a whole object, like an embedded one.
    const embedded = [
      ...embeddedErrors(level === 'root' ? { ...schema, [EMBEDDED]: true } : schema, value, ''),
    ];
    if (embedded.length > 0) return yield* below(at, embedded);
    const { unknown } = shape({ type: 'object', properties: { value: schema } }, { value });
    // Unknown metadata fields are not reported as errors.
    if (unknown.some((text) => !/[".]metadata\./.test(text)))
      yield invalid(at, value, 'must not have unknown fields');
  }
  yield* below(at, validateValue(schema, value, ''));
}

/** Yields the schemas below `allOf`, `anyOf`, `oneOf` and `not`, each with its path. */
function* junctorsOf(schema: Schema, path: string): Generator<[Schema, string]> {
  for (const name of ['allOf', 'anyOf', 'oneOf'] as const) yield* withPaths(schema[name], `${path}.${name}`);
  if (schema.not !== undefined) yield [schema.not, `${path}.not`];
}

/**
 * Schemas below `allOf` and similar keywords may only restrict values, not declare fields. The exception is
 * "integer or string".
 */
function* junctorErrors(schema: Schema, path: string): Errors {
  const allOf = schema.allOf?.map((inner, i) => (i === 0 ? withoutIntOrString(inner) : inner));
  for (const [inner, at] of junctorsOf({ ...withoutIntOrString(schema), allOf }, path))
    yield* restrictionErrors(inner, at);
}

function withoutIntOrString(schema: Schema): Schema {
  return semanticEqual(schema.anyOf, INT_OR_STRING) ? { ...schema, anyOf: undefined } : schema;
}

/**
 * Checks that `declared` has every field that `restriction` mentions. As in upstream, this only applies to
 * the root's restrictions.
 */
function* undeclaredErrors(
  restriction: Schema,
  at: string,
  declared: Schema | undefined,
  path: string,
): Errors {
  if (declared === undefined) return yield required(path, `because it is defined in ${at}`);
  for (const [inner, innerAt] of junctorsOf(restriction, at))
    yield* undeclaredErrors(inner, innerAt, declared, path);
  const items = itemsOf(restriction);
  if (items !== undefined) yield* undeclaredErrors(items, `${at}.items`, itemsOf(declared), `${path}.items`);
  for (const [name, property] of Object.entries(restriction.properties ?? {})) {
    const step = `.properties[${name}]`;
    yield* undeclaredErrors(property, at + step, propertyOf(declared, name), path + step);
  }
}

function* restrictionErrors(schema: Schema, path: string): Errors {
  const no = (name: string, what: string) => forbidden(`${path}.${name}`, `must be ${what} to be structural`);
  for (const name of ['type', 'title', 'description'] as const) if (schema[name]) yield no(name, 'empty');
  for (const name of ['default', 'additionalProperties'] as const)
    if (schema[name] !== undefined) yield no(name, 'undefined');
  for (const name of ['nullable', PRESERVE, EMBEDDED, 'x-kubernetes-int-or-string'] as const)
    if (schema[name] === true) yield no(name, 'false');
  for (const name of [LIST_TYPE, MAP_TYPE] as const)
    if (schema[name] !== undefined) yield no(name, 'undefined');
  for (const name of ['x-kubernetes-list-map-keys', 'x-kubernetes-validations'] as const)
    if ((schema[name] ?? []).length > 0) yield no(name, 'empty');
  if (propertyOf(schema, 'metadata') !== undefined)
    yield forbidden(`${path}.properties[metadata]`, 'must not be specified in a nested context');
  yield* keywordErrors(schema, path);
  for (const [inner, at] of junctorsOf(schema, path)) yield* restrictionErrors(inner, at);
  for (const [name, property] of Object.entries(schema.properties ?? {}))
    yield* restrictionErrors(property, `${path}.properties[${name}]`);
  const items = itemsOf(schema);
  if (items !== undefined) yield* restrictionErrors(items, `${path}.items`);
}

function below(at: string, errors: readonly FieldError[]): FieldError[] {
  return errors.map((error) => ({ ...error, field: error.field === '<nil>' ? at : `${at}.${error.field}` }));
}

/**
 * Wraps `value` in a minimal object, so that it is located at `metaPath`. The path starts with `apiVersion`,
 * `kind` or `metadata`.
 */
function surrounding(metaPath: readonly string[], value: unknown): Json {
  const inner = metaPath.reduceRight<unknown>((part, name) => ({ [name]: part }), value) as Json;
  return { apiVersion: 'validation/v1', kind: 'Validation', ...inner };
}

/** Checks the restrictions on schemas for an object's apiVersion, kind and metadata. */
function* resourceErrors(schema: Schema, { path, level, metaPath }: SchemaPlace): Errors {
  if (metaPath !== undefined && isEmbedded(schema))
    yield forbidden(`${path}.${EMBEDDED}`, 'must not be used inside of resource meta');
  if (isEmbedded(schema) && schema.additionalProperties !== undefined)
    yield forbidden(`${path}.additionalProperties`, `must not be used if ${EMBEDDED} is set`);
  if (level !== 'root' && !isEmbedded(schema)) return;
  for (const [name, type] of [['kind', 'string'], ['apiVersion', 'string'], ['metadata', 'object']] as const) {
    const property = propertyOf(schema, name);
    if (property !== undefined && property.type !== type)
      yield invalid(`${path}.properties[${name}].type`, property.type ?? '', `must be ${type}`);
  } // biome-ignore format: a table
}

function* keywordErrors(schema: Schema, path: string): Errors {
  if (schema.type && !TYPES.includes(schema.type)) yield notSupported(`${path}.type`, schema.type, TYPES);
  if (schema.type === 'null')
    yield forbidden(`${path}.type`, 'type cannot be set to null, use nullable as an alternative');
  for (const name of UNSUPPORTED)
    if (schema[name] !== undefined) yield forbidden(`${path}.${name}`, `${name} is not supported`);
  if (schema[PRESERVE] === false) yield invalid(`${path}.${PRESERVE}`, false, 'must be true or undefined');
  if (schema.uniqueItems === true) {
    yield forbidden(
      `${path}.uniqueItems`,
      'uniqueItems cannot be set to true since the runtime complexity becomes quadratic',
    );
  }
  if (Array.isArray(schema.items))
    yield forbidden(`${path}.items`, 'items must be a schema object and not an array');
  const { additionalProperties, properties = {}, pattern } = schema;
  if (
    additionalProperties !== undefined &&
    additionalProperties !== true &&
    Object.keys(properties).length > 0
  ) {
    yield forbidden(
      `${path}.additionalProperties`,
      'additionalProperties and properties are mutual exclusive',
    );
  }
  if (pattern === undefined) return;
  try {
    compilePattern(pattern);
  } catch (err) {
    const why = errorMessage(err);
    yield invalid(`${path}.pattern`, pattern, `must be a valid regular expression, but isn't: ${why}`);
  }
}

const EMPTY_TYPE = {
  root: 'must not be empty at the root',
  item: 'must not be empty for specified array items',
  field: 'must not be empty for specified object fields',
} as const;

function* typeErrors(schema: Schema, path: string, level: SchemaPlace['level']): Errors {
  const type = schema.type ?? '';
  const [keeps, embeds, mixes] = [preservesUnknown(schema), isEmbedded(schema), isIntOrString(schema)];
  const notBoth = 'must be false if x-kubernetes-int-or-string is true';
  if (mixes && keeps) yield invalid(`${path}.${PRESERVE}`, true, notBoth);
  if (mixes && embeds) yield invalid(`${path}.${EMBEDDED}`, true, notBoth);
  if (embeds && type !== 'object') yield typeNeeded(path, type, `must be object if ${EMBEDDED} is true`);
  else if (type === '' && !mixes && !keeps) yield required(`${path}.type`, EMPTY_TYPE[level]);
  if (embeds && !keeps && Object.keys(schema.properties ?? {}).length === 0)
    yield required(`${path}.properties`, `must not be empty if ${EMBEDDED} is true without ${PRESERVE}`);
  if (level === 'root' && type !== '' && type !== 'object')
    yield invalid(`${path}.type`, type, 'must be object at the root');
  if (type === 'array' && itemsOf(schema) === undefined) yield required(`${path}.items`, 'must be specified');
  const mapType = schema[MAP_TYPE];
  if (mapType !== undefined && type !== 'object')
    yield typeNeeded(path, type, 'must be object if x-kubernetes-map-type is specified');
  if (mapType !== undefined && mapType !== 'atomic' && mapType !== 'granular') {
    yield notSupported(`${path}.${MAP_TYPE}`, mapType, ['atomic', 'granular']);
  }
}

function typeNeeded(path: string, type: string, detail: string): FieldError {
  return type === '' ? required(`${path}.type`, detail) : invalid(`${path}.type`, type, detail);
}

function* listErrors(schema: Schema, path: string): Errors {
  const listType = schema[LIST_TYPE];
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  const at = `${path}.x-kubernetes-list-map-keys`;
  if (keys.length > 0 && listType !== 'map') {
    const [field, why] = [`${path}.${LIST_TYPE}`, 'must be map if x-kubernetes-list-map-keys is non-empty'];
    yield listType === undefined ? required(field, why) : invalid(field, listType, why);
  }
  if (listType === undefined) return;
  if (!LIST_TYPES.includes(listType)) yield notSupported(`${path}.${LIST_TYPE}`, listType, LIST_TYPES);
  if (schema.type !== 'array')
    yield typeNeeded(path, schema.type ?? '', 'must be array if x-kubernetes-list-type is specified');
  if (listType === 'map' && keys.length === 0)
    yield required(at, 'must not be empty if x-kubernetes-list-type is map');
  if (listType === 'map' && schema.items === undefined)
    yield required(`${path}.items`, 'must have a schema if x-kubernetes-list-type is map');
  const items = itemsOf(schema);
  if (items === undefined || listType === 'atomic') return;
  if (items.nullable === true)
    yield forbidden(`${path}.items.nullable`, `cannot be nullable when ${LIST_TYPE} is ${listType}`);
  if (listType === 'set' && schema.type === 'array') yield* setErrors(items, `${path}.items`);
  if (listType === 'map') yield* keyErrors(keys, items, path);
}

function* setErrors(items: Schema, path: string): Errors {
  const [listType, mapType] = [items[LIST_TYPE], items[MAP_TYPE]];
  const detail = 'must be atomic as item of a list with x-kubernetes-list-type=set';
  if (items.type === 'array' && listType !== undefined && listType !== 'atomic')
    yield invalid(`${path}.${LIST_TYPE}`, listType, detail);
  if (items.type === 'object' && mapType !== 'atomic') yield invalid(`${path}.${MAP_TYPE}`, null, detail);
}

function* keyErrors(keys: readonly string[], items: Schema, path: string): Errors {
  if (items.type !== 'object') {
    const detail = "must be object if parent array's x-kubernetes-list-type is map";
    yield invalid(`${path}.items.type`, items.type ?? '', detail);
    return;
  }
  const ofKeys = 'this property is in x-kubernetes-list-map-keys, so it';
  for (const [i, key] of keys.entries()) {
    const [property, at] = [propertyOf(items, key), `${path}.items.properties[${key}]`];
    const wrong = (detail: string): FieldError => invalid(`${path}.x-kubernetes-list-map-keys`, keys, detail);
    if (property?.type === 'array' || property?.type === 'object')
      yield invalid(`${at}.type`, items.type, `must be a scalar type if parent array's ${LIST_TYPE} is map`);
    if (property === undefined) yield wrong('entries must all be names of item properties');
    if (keys.indexOf(key) < i) yield wrong('must not contain duplicate entries');
    if (property === undefined) continue;
    if (property.default === undefined && items.required?.includes(key) !== true)
      yield required(`${at}.default`, `${ofKeys} must have a default or be a required property`);
    if (property.nullable === true) yield forbidden(`${at}.nullable`, `${ofKeys} cannot be nullable`);
  }
}
