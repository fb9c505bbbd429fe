/** The OpenAPI schemas of a custom resource: its own schema, plus the fields that every object has. */
import type { CustomResourceDefinitionVersion } from '@kubelab/api';
import { objectDescriptions } from '@kubelab/api/server';
import { isEmbedded, isIntOrString, itemsOf, type Json, type Schema, valuesOf } from './schema.ts';

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const REF = '#/components/schemas/';
const TYPE_FIELD = { type: 'string' };

export interface Kind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** The schema of the kind itself. `x-kubernetes-*` extensions are kept, although only the server evaluates them. */
export function openapiSchema(schema: Schema, gvk: Kind, fields: Json): Json {
  const completed = complete(schema);
  const properties = { ...(completed['properties'] as Json | undefined), ...objectFields() };
  return { ...completed, properties, 'x-kubernetes-group-version-kind': [gvk], ...fields };
}

/** The schema of the list kind. `id` is the OpenAPI name of the item's kind. */
export function openapiList(id: string, gvk: Kind, plural: string, fields: Json): Json {
  const { apiVersion, kind, listMetadata } = objectDescriptions();
  const listKind = { ...gvk, kind: `${gvk.kind}List` };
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
    'x-kubernetes-group-version-kind': [listKind],
    ...fields,
  };
}

/** Tells clients which field selectors the version supports. */
export function selectableFieldsOf({ selectableFields = [] }: CustomResourceDefinitionVersion): Json {
  if (selectableFields.length === 0) return {};
  const fields = selectableFields.map(({ jsonPath }) => ({ fieldPath: jsonPath.replace(/^\./, '') }));
  return { 'x-kubernetes-selectable-fields': fields };
}

const INT_OR_STRING = [{ type: 'integer' }, { type: 'string' }];

/** Spells out what two extensions imply: the types of int-or-string values, and the fields of embedded objects. */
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

/** The fields that every object has. */
function objectFields(): Json {
  const { apiVersion, kind, metadata } = objectDescriptions();
  return {
    apiVersion: { ...TYPE_FIELD, description: apiVersion },
    kind: { ...TYPE_FIELD, description: kind },
    metadata: reference('ObjectMeta', metadata),
  };
}

/** The reference is inside `allOf`, because a description beside a plain `$ref` would be ignored. */
function reference(name: string, description: string): Json {
  return { description, allOf: [{ $ref: `${REF}${META}.${name}` }] };
}
