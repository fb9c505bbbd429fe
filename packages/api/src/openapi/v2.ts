/**
 * Builds the OpenAPI v2 document, which covers all API groups. kubectl uses it for the validation that the
 * server cannot do, such as validating a `List` in a file or a kind that is not served. Older kubectl
 * versions also use it to check whether `dryRun` is supported.
 */
import type { Json } from './schemas.ts';
import { withSharedParameters } from './v2-parameters.ts';
import { type PathItemV2, convertPathsToV2 } from './v2-paths.ts';

export function pathsInV2(paths: Json): Record<string, PathItemV2> {
  return withSharedParameters(convertPathsToV2(paths, inV2));
}

/** Converts the v3 schema of the definition `id` to OpenAPI v2. */
export function schemaInV2(id: string, schema: Json): Json {
  // If the schema preserves unknown fields, omit its properties. Otherwise kubectl would report every
  // undeclared field as unknown.
  if (schema[PRESERVES] === true) return { type: 'object', [KIND]: schema[KIND] };
  return SCALARS[id] === undefined ? inV2(schema) : { ...schema, ...SCALARS[id], oneOf: undefined };
}

/** v2 has no `oneOf`, so types that accept a string or a number are declared as strings. */
const SCALARS: Readonly<Record<string, Json>> = {
  'io.k8s.apimachinery.pkg.api.resource.Quantity': { type: 'string' },
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': { type: 'string' },
};

const PRESERVES = 'x-kubernetes-preserve-unknown-fields';
const KIND = 'x-kubernetes-group-version-kind';
const V3_REF = '#/components/schemas/';

/**
 * OpenAPI v2 does not support these keywords, so they are dropped. If one wraps a `$ref`, as `allOf` does in
 * v3, the `$ref` is kept.
 */
const COMBINED = new Set(['allOf', 'anyOf', 'oneOf']);
const LEFT_OUT = new Set(['default', 'not']);

/**
 * Converts an OpenAPI v3 schema to v2. In v2, a `$ref` has a different prefix, and can have a description
 * beside it without being wrapped in `allOf`.
 */
function inV2(schema: Json): Json {
  const entries = Object.entries(withoutOpenParts(schema)).flatMap(([key, inner]): [string, unknown][] => {
    if (LEFT_OUT.has(key)) return [];
    if (COMBINED.has(key)) {
      const [first] = inner as Json[];
      return first?.['$ref'] === undefined ? [] : Object.entries(inV2(first));
    }
    if (key === '$ref') return [[key, (inner as string).replace(V3_REF, '#/definitions/')]];
    if (key === 'properties') {
      const properties = Object.entries(inner as Json).map(([name, part]) => [name, inV2(part as Json)]);
      return [[key, Object.fromEntries(properties)]];
    }
    const isSchema = (key === 'items' || key === 'additionalProperties') && typeof inner === 'object';
    return [[key, isSchema ? inV2(inner as Json) : inner]];
  });
  return Object.fromEntries(entries);
}

/**
 * Removes `properties` and `items` from a schema that is nullable or preserves unknown fields, so that
 * kubectl accepts any content there. kubectl does not support nested schemas on such values.
 *
 * `type` is removed too, unless it is a non-nullable scalar type. kubectl does not support an array type
 * without `items`.
 */
function withoutOpenParts(schema: Json): Json {
  if (schema['nullable'] !== true && schema[PRESERVES] !== true) return withoutNullableRequired(schema);
  const { nullable, properties: _properties, items: _items, type, ...rest } = schema;
  // The properties were removed above. For an embedded resource, remove the `required` list too.
  if (schema['x-kubernetes-embedded-resource'] === true) delete rest['required'];
  const isTyped = nullable !== true && type !== undefined && type !== 'array' && type !== 'object';
  return isTyped ? { type, ...rest } : rest;
}

function withoutNullableRequired(schema: Json): Json {
  const required = schema['required'] as readonly string[] | undefined;
  const properties = schema['properties'] as Record<string, Json> | undefined;
  if (required === undefined || properties === undefined) return schema;
  const left = required.filter((name) => properties[name]?.['nullable'] !== true);
  if (left.length === required.length) return schema;
  const { required: _, ...rest } = schema;
  return left.length === 0 ? rest : { ...rest, required: left };
}
