/** The OpenAPI schemas of a custom resource: its own schema, plus the fields that every object has. */
import type { CustomResourceDefinitionVersion } from '@kubelab/api';
import { type Definition, objectDescriptions } from '@kubelab/api/server';
import { isEmbedded, isIntOrString, itemsOf, type Json, type Schema, valuesOf } from './schema.ts';

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const REF = '#/components/schemas/';
const TYPE_FIELD = { type: 'string' };

export type Kind = NonNullable<Definition['gvk']>;

/**
 * Builds the OpenAPI schema for the kind. `x-kubernetes-*` extensions are preserved, although only the server
 * evaluates them.
 */
export function openapiSchema(schema: Schema, gvk: Kind, fields: Json): Json {
  const completed = complete(schema);
  const properties = { ...(completed['properties'] as Json | undefined), ...objectFields() };
  return { ...completed, properties, 'x-kubernetes-group-version-kind': [gvk], ...fields };
}

/** Builds the OpenAPI schema for the list kind. `id` is the OpenAPI name of the item kind. */
export function openapiList(
  id: string,
  gvk: Kind,
  { plural, listKind }: Readonly<Record<'plural' | 'listKind', string>>,
  fields: Json,
): Json {
  const { apiVersion, kind, listMetadata } = objectDescriptions();
  return {
    type: 'object',
    description: `A list of objects of the kind ${gvk.kind}.`,
    required: ['items'],
    properties: {
      apiVersion: { ...TYPE_FIELD, description: apiVersion },
      items: { type: 'array', description: `The ${plural} in the list.`, items: { $ref: `${REF}${id}` } },
      kind: { ...TYPE_FIELD, description: kind },
      metadata: reference('ListMeta', listMetadata),
    },
    'x-kubernetes-group-version-kind': [{ ...gvk, kind: listKind }],
    ...fields,
  };
}

/**
 * Returns the `x-kubernetes-selectable-fields` extension, which lists the field selectors that the version
 * supports.
 */
export function selectableFieldsOf({ selectableFields = [] }: CustomResourceDefinitionVersion): Json {
  if (selectableFields.length === 0) return {};
  const fields = selectableFields.map(({ jsonPath }) => ({ fieldPath: jsonPath.replace(/^\./, '') }));
  return { 'x-kubernetes-selectable-fields': fields };
}

const INT_OR_STRING = [{ type: 'integer' }, { type: 'string' }];

/**
 * Expands `x-kubernetes-int-or-string` and `x-kubernetes-embedded-resource` into the types and fields that
 * they imply.
 */
function complete(schema: Schema): Json {
  const result: Json = { ...schema };
  const [items, values] = [itemsOf(schema), valuesOf(schema)];
  if (schema.properties !== undefined) {
    const properties = Object.entries(schema.properties).map(([name, part]) => [name, complete(part)]);
    result['properties'] = Object.fromEntries(properties);
  }
  if (items !== undefined) result['items'] = complete(items);
  if (values !== undefined) result['additionalProperties'] = complete(values);
  if (isIntOrString(schema)) Object.assign(result, withBothTypes(schema));
  if (isEmbedded(schema)) Object.assign(result, withObjectFields(result, schema.required));
  return result;
}

function withBothTypes({ anyOf, allOf = [] }: Schema): Json {
  if (anyOf === undefined) return isSpelledOut(allOf[0]?.anyOf) ? {} : { anyOf: INT_OR_STRING };
  return isSpelledOut(anyOf) ? {} : { allOf: [{ anyOf: INT_OR_STRING }, ...allOf] };
}

const isSpelledOut = (alternatives: readonly Schema[] | undefined): boolean =>
  alternatives?.map(({ type }) => type).join() === 'integer,string';

function withObjectFields({ properties }: Json, required: readonly string[] = []): Json {
  return {
    properties: { ...(properties as Json | undefined), ...objectFields() },
    required: [...new Set([...required, 'kind', 'apiVersion'])],
  };
}

/** Returns the schemas for `apiVersion`, `kind` and `metadata`. */
function objectFields(): Json {
  const { apiVersion, kind, metadata } = objectDescriptions();
  return {
    apiVersion: { ...TYPE_FIELD, description: apiVersion },
    kind: { ...TYPE_FIELD, description: kind },
    metadata: reference('ObjectMeta', metadata),
  };
}

/**
 * Builds a reference to a meta type. The `$ref` is wrapped in `allOf`, because a description next to a plain
 * `$ref` would be ignored.
 */
function reference(name: string, description: string): Json {
  return { description, allOf: [{ $ref: `${REF}${META}.${name}` }] };
}
