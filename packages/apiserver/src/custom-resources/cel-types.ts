/**
 * Derives CEL types from a schema. For cost estimation, each type has a maximum size, based on what fits into
 * a request.
 */
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DURATION,
  DYN,
  escapeField,
  INT,
  listOf,
  mapOf,
  STRING,
  structOf,
  TIMESTAMP,
  unescapeField,
} from '@kubelab/cel';
import { isEmbedded, isIntOrString, itemsOf, propertyOf, type Schema, valuesOf } from './schema.ts';

export const REQUEST_BYTES_MAX = 3 * 1024 * 1024;
const TEXT_BYTES_MAX = REQUEST_BYTES_MAX - 2;
const BYTES_PER_CHARACTER_MAX = 4;

const NAME_LENGTH_MAX = 253;

/** Returns the fields that every resource has. A schema can only shorten the limits of the names. */
function resourceFields(schema: Schema): Schema {
  const metadata = propertyOf(schema, 'metadata') ?? {};
  const text = (field: string, lengthMax: number): Schema => ({
    type: 'string',
    maxLength: Math.min(lengthMax, propertyOf(metadata, field)?.maxLength ?? lengthMax),
  });
  const names = {
    name: text('name', NAME_LENGTH_MAX),
    generateName: text('generateName', NAME_LENGTH_MAX - 1),
  };
  return {
    type: 'object',
    properties: {
      apiVersion: { type: 'string' },
      kind: { type: 'string' },
      metadata: { type: 'object', properties: names },
    },
  };
}

const known = new WeakMap<Schema, CelType | null>();

/**
 * Returns the CEL type for a schema. Returns undefined if the type is unknown, in which case expressions
 * cannot access the value.
 */
export function celTypeOf(schema: Schema, isResource = isEmbedded(schema)): CelType | undefined {
  const found = known.get(schema);
  if (found !== undefined) return found ?? undefined;
  const type = makeType(schema, isResource);
  known.set(schema, type ?? null);
  return type;
}

function makeType(schema: Schema, isResource: boolean): CelType | undefined {
  const { maxLength, nullable = false } = schema;
  if (isIntOrString(schema)) return { ...DYN, elementsMax: textMax(schema), bytesMin: 1 };
  switch (schema.type) {
    case 'boolean':
      return { ...BOOL, bytesMin: 4, nullable };
    case 'integer':
      return { ...INT, bytesMin: 1, nullable };
    case 'number':
      return { ...DOUBLE, bytesMin: 1, nullable };
    case 'string':
      return { ...textType(schema), nullable };
    case 'array': {
      const items = itemsOf(schema);
      const type = items === undefined ? undefined : celTypeOf(items);
      if (type === undefined) return undefined;
      const elementsMax = schema.maxItems ?? Math.floor(TEXT_BYTES_MAX / ((type.bytesMin ?? 0) + 1));
      const listType = schema['x-kubernetes-list-type'] as CelType['listType'];
      const listMapKeys = schema['x-kubernetes-list-map-keys'] ?? [];
      return {
        ...listOf(type),
        elementsMax,
        bytesMin: 2,
        ...(listType && { listType, listMapKeys }),
        nullable,
      };
    }
    case 'object': {
      const values = valuesOf(schema);
      if (values === undefined) return { ...objectType(schema, isResource), nullable };
      const type = celTypeOf(values);
      if (type === undefined) return undefined;
      const elementsMax = schema.maxProperties ?? Math.floor(TEXT_BYTES_MAX / ((type.bytesMin ?? 0) + 6));
      // Upstream's cost estimate treats a map's keys as empty strings, because a schema cannot limit their
      // length.
      return { ...mapOf({ ...STRING, elementsMax: 0 }, type), elementsMax, bytesMin: 2, nullable };
    }
    default:
      return maxLength === undefined ? undefined : { ...DYN, elementsMax: textMax(schema), bytesMin: 1 };
  }
}

function textMax({ maxLength, enum: allowed }: Schema): number {
  if (maxLength !== undefined) return maxLength * BYTES_PER_CHARACTER_MAX;
  if (allowed === undefined || allowed.length === 0) return TEXT_BYTES_MAX;
  return Math.max(...allowed.map((item) => (typeof item === 'string' ? item.length : 0)));
}

function textType(schema: Schema): CelType {
  switch (schema.format) {
    case 'byte':
      return { ...BYTES, elementsMax: schema.maxLength ?? TEXT_BYTES_MAX, bytesMin: 2 };
    case 'duration':
      return { ...DURATION, elementsMax: 32, bytesMin: 4 };
    case 'date':
      return { ...TIMESTAMP, elementsMax: 12, bytesMin: 12 };
    case 'date-time':
      return { ...TIMESTAMP, elementsMax: 37, bytesMin: 22 };
    default:
      return { ...STRING, elementsMax: textMax(schema), bytesMin: 2 };
  }
}

function describesNames(schema: Schema): boolean {
  const metadata = propertyOf(schema, 'metadata');
  const isText = (of: Schema | undefined, name: string): boolean =>
    of !== undefined && propertyOf(of, name)?.type === 'string';
  return (
    ['kind', 'apiVersion'].every((name) => isText(schema, name)) &&
    ['name', 'generateName'].every((name) => isText(metadata, name))
  );
}

function objectType(schema: Schema, isResource: boolean): CelType {
  const resource = isResource ? resourceFields(schema) : undefined;
  const field = (name: string): CelType | undefined => {
    const property = unescapeField(name);
    // A field named like a reserved word can be used unescaped where the syntax allows it, as in
    // `self.namespace`.
    if (escapeField(property) !== name && !(property === name && /^[a-z]+$/.test(name))) return undefined;
    const own = propertyOf(schema, property);
    const ofResource = resource && propertyOf(resource, property);
    // Expressions can always access `metadata.name` and `metadata.generateName`. To access other metadata
    // fields, the schema must declare all of `apiVersion`, `kind`, `metadata.name` and
    // `metadata.generateName`.
    const found =
      property === 'metadata' && !describesNames(schema) ? (ofResource ?? own) : (own ?? ofResource);
    return found === undefined ? undefined : celTypeOf(found);
  };
  let bytesMin = 2;
  for (const name of schema.required ?? []) {
    const property = propertyOf(schema, name);
    if (property === undefined || property.default !== undefined) continue;
    const type = celTypeOf(property);
    if (type !== undefined) bytesMin += name.length + (type.bytesMin ?? 0) + 4;
  }
  // As in upstream, objects have size 0 in cost estimates, so comparing two objects counts as cheap.
  return { ...structOf('object', field), elementsMax: 0, bytesMin };
}
