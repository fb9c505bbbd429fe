import enums from '../generated/enums.json' with { type: 'json' };
import table from '../generated/schema.json' with { type: 'json' };
import { oncePer } from '@kubelab/component-base';
import { type Definition, definitionOf, type Field } from '../schema/index.ts';

export type Json = Record<string, unknown>;

/** Descriptions of definitions (`io.k8s.api.core.v1.Pod`) and their fields. */
export interface Descriptions {
  ofDefinition(id: string): string | undefined;
  ofField(id: string, field: string): string | undefined;
}

const ENUMS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = enums;

const API_RESOURCE = 'io.k8s.apimachinery.pkg.api.resource';
const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const EXTENSIONS = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1';

/** Types that have no fields, but still have their own named definition in OpenAPI documents. */
const NAMED_SCALARS: Readonly<Record<string, Json>> = {
  [`${EXTENSIONS}.JSON`]: {},
  [`${EXTENSIONS}.JSONSchemaPropsOrArray`]: {},
  [`${EXTENSIONS}.JSONSchemaPropsOrBool`]: {},
  [`${EXTENSIONS}.JSONSchemaPropsOrStringArray`]: {},
  [`${API_RESOURCE}.Quantity`]: { oneOf: [{ type: 'string' }, { type: 'number' }] },
  [`${META}.FieldsV1`]: { type: 'object' },
  [`${META}.MicroTime`]: { type: 'string', format: 'date-time' },
  [`${META}.Patch`]: { type: 'object' },
  [`${META}.Time`]: { type: 'string', format: 'date-time' },
  'io.k8s.apimachinery.pkg.runtime.RawExtension': { type: 'object' },
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': {
    format: 'int-or-string',
    oneOf: [{ type: 'integer' }, { type: 'string' }],
  },
};

/** Returns the names of all built-in definitions, such as `io.k8s.api.core.v1.Pod`. */
export function definitionIds(): string[] {
  return [...Object.values(table).map(({ id }) => id), ...Object.keys(NAMED_SCALARS)];
}

/** The body of every patch. */
export const PATCH_REF: Json = { $ref: `#/components/schemas/${META}.Patch` };

const ID_OF_SCALAR: Readonly<Record<string, string>> = {
  any: 'io.k8s.apimachinery.pkg.runtime.RawExtension',
  'int-or-string': 'io.k8s.apimachinery.pkg.util.intstr.IntOrString',
  json: `${EXTENSIONS}.JSON`,
  'micro-time': `${META}.MicroTime`,
  quantity: `${API_RESOURCE}.Quantity`,
  time: `${META}.Time`,
};

/**
 * Fields whose types have their own names in OpenAPI, although the schema table treats them as generic types.
 */
const ID_OF_FIELD: Readonly<Record<string, string>> = {
  [`${META}.ManagedFieldsEntry.fieldsV1`]: `${META}.FieldsV1`,
  [`${EXTENSIONS}.JSONSchemaProps.additionalItems`]: `${EXTENSIONS}.JSONSchemaPropsOrBool`,
  [`${EXTENSIONS}.JSONSchemaProps.additionalProperties`]: `${EXTENSIONS}.JSONSchemaPropsOrBool`,
  [`${EXTENSIONS}.JSONSchemaProps.dependencies`]: `${EXTENSIONS}.JSONSchemaPropsOrStringArray`,
  [`${EXTENSIONS}.JSONSchemaProps.items`]: `${EXTENSIONS}.JSONSchemaPropsOrArray`,
};

const PLAIN_SCALARS: Readonly<Record<string, Json>> = {
  boolean: { type: 'boolean' },
  bytes: { type: 'string', format: 'byte' },
  double: { type: 'number', format: 'double' },
  int32: { type: 'integer', format: 'int32' },
  int64: { type: 'integer', format: 'int64' },
  string: { type: 'string' },
};

/**
 * Builds the `components.schemas` section from the named definitions and all definitions that they reference.
 */
export function schemasFor(names: Iterable<string>, descriptions: Descriptions): Json {
  const definitions = [...reachableFrom(names)];
  const schemas = definitions.map((definition): [string, unknown] => [
    definition.id,
    schemaOf(definition, descriptions),
  ]);
  schemas.push(...Object.entries(scalarSchemas(definitions, descriptions)));
  return Object.fromEntries(schemas.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Yields the given definitions and every definition that they reference, directly or indirectly, without
 * duplicates.
 */
export function* reachableFrom(names: Iterable<string>): Generator<Definition> {
  const seen = new Set(Object.keys(NAMED_SCALARS));
  const queue = [...names];
  for (let name = queue.pop(); name !== undefined; name = queue.pop()) {
    const definition = definitionOf(name);
    if (seen.has(definition.id)) continue;
    seen.add(definition.id);
    yield definition;
    queue.push(...usesOf(definition).definitions);
  }
}

/** The types to which a definition refers. */
interface Uses {
  readonly definitions: readonly string[];
  /** The names of scalar types in OpenAPI documents. */
  readonly scalars: readonly string[];
}

const usesOf = oncePer((definition: Definition): Uses => {
  if (definition.openapi !== undefined) return usesNamed(definition.openapi().uses);
  const fields = [...definition.fields];
  return {
    definitions: fields.flatMap(([, field]) => targetsOf(field)),
    scalars: fields.flatMap(([name, field]) => scalarOf(field, `${definition.id}.${name}`) ?? []),
  };
});

function usesNamed(names: readonly string[]): Uses {
  const isScalar = (name: string): boolean => Object.hasOwn(NAMED_SCALARS, name);
  return { definitions: names.filter((name) => !isScalar(name)), scalars: names.filter(isScalar) };
}

function scalarOf(field: Field, place?: string): string | undefined {
  const id = place === undefined ? undefined : ID_OF_FIELD[place];
  if (id !== undefined) return id;
  return field.items === undefined ? ID_OF_SCALAR[field.type] : scalarOf(field.items);
}

export function schemaOf(definition: Definition, descriptions: Descriptions): Json {
  return definition.openapi?.().schema ?? objectSchema(definition, descriptions);
}

/** Returns the schemas of the scalar types that the definitions reference. */
export function scalarSchemas(definitions: readonly Definition[], descriptions: Descriptions): Json {
  const ids = new Set([`${META}.Patch`, ...definitions.flatMap((definition) => usesOf(definition).scalars)]);
  const schemas = [...ids].map((id): [string, Json] => [
    id,
    { ...described(descriptions.ofDefinition(id)), ...NAMED_SCALARS[id] },
  ]);
  return Object.fromEntries(schemas);
}

/** `#/components/schemas/io.k8s.api.core.v1.Pod`. */
export function schemaRef(name: string): Json {
  return { $ref: `#/components/schemas/${definitionOf(name).id}` };
}

function targetsOf(field: Field): string[] {
  if (field.items !== undefined) return targetsOf(field.items);
  if (field.type === 'object-or-any') return [];
  return field.ref === undefined ? [] : [field.ref];
}

function objectSchema(definition: Definition, descriptions: Descriptions): Json {
  const { id, fields, required, gvk, mapType } = definition;
  const properties = [...fields].map(([name, field]): [string, Json] => {
    const description = described(descriptions.ofField(id, name));
    const type = fieldSchema(field, description, ID_OF_FIELD[`${id}.${name}`]);
    return [name, { ...description, ...withEnum(type, ENUMS[id]?.[name]), ...extensions(field) }];
  });
  return {
    type: 'object',
    ...described(descriptions.ofDefinition(id)),
    ...(properties.length === 0 ? {} : { properties: Object.fromEntries(properties) }),
    ...(required.size === 0 ? {} : { required: [...required] }),
    ...(gvk === undefined ? {} : { 'x-kubernetes-group-version-kind': [gvk] }),
    ...(mapType === undefined ? {} : { 'x-kubernetes-map-type': mapType }),
  };
}

/** Adds `enum` to a schema. For a list or map, it is added to the element schema. */
function withEnum(type: Json, values: readonly string[] | undefined): Json {
  if (values === undefined) return type;
  const inner = ['items', 'additionalProperties'].find((key) => key in type);
  return inner === undefined
    ? { ...type, enum: values }
    : { ...type, [inner]: withEnum(type[inner] as Json, values) };
}

/**
 * Returns a field's schema. If the field has a description, its `$ref` is wrapped in `allOf`, because
 * siblings of a plain `$ref` are ignored.
 */
function fieldSchema(field: Field, description: Json, scalar?: string): Json {
  if (field.type === 'array') return { type: 'array', items: itemSchema(field, scalar) };
  if (field.type === 'map') return { type: 'object', additionalProperties: itemSchema(field, scalar) };
  const ref = refOf(field, scalar);
  if (ref !== undefined) return Object.keys(description).length === 0 ? ref : { allOf: [ref] };
  return PLAIN_SCALARS[field.type] ?? { type: 'object' };
}

function itemSchema(field: Field, scalar: string | undefined): Json {
  return field.items === undefined ? {} : fieldSchema(field.items, {}, scalar);
}

function refOf(field: Field, scalar: string | undefined): Json | undefined {
  if (scalar === undefined && field.ref !== undefined) return schemaRef(field.ref);
  const id = scalar ?? ID_OF_SCALAR[field.type];
  return id === undefined ? undefined : { $ref: `#/components/schemas/${id}` };
}

function extensions(field: Field): Json {
  const { listType, listMapKeys, mapType, mergeKey, patchStrategies } = field;
  return {
    ...(listType === undefined ? {} : { 'x-kubernetes-list-type': listType }),
    ...(listMapKeys.length === 0 ? {} : { 'x-kubernetes-list-map-keys': listMapKeys }),
    ...(mapType === undefined ? {} : { 'x-kubernetes-map-type': mapType }),
    ...(mergeKey === undefined ? {} : { 'x-kubernetes-patch-merge-key': mergeKey }),
    ...(patchStrategies.length === 0 ? {} : { 'x-kubernetes-patch-strategy': patchStrategies.join(',') }),
  };
}

function described(description: string | undefined): Json {
  return description === undefined ? {} : { description };
}
