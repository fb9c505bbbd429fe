import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { openapiList, openapiSchema, selectableFieldsOf } from './openapi.ts';
import type { Json, Schema } from './schema.ts';

const gvk = { group: 'tins.example.com', version: 'v1', kind: 'Can' };

function propertiesOf(schema: Schema): Record<string, Json> {
  return openapiSchema(schema, gvk, {})['properties'] as Record<string, Json>;
}

test('the schema of an int-or-string field lists integer and string exactly once', () => {
  const both = [{ type: 'integer' }, { type: 'string' }];
  const extension = { 'x-kubernetes-int-or-string': true };
  const { plain, spelled, limited } = propertiesOf({
    properties: {
      plain: extension,
      spelled: { ...extension, anyOf: both },
      limited: { ...extension, anyOf: [{ pattern: '%$' }] },
    },
  });
  deepEqual(plain?.['anyOf'], both);
  deepEqual(spelled, { ...extension, anyOf: both });
  deepEqual(limited?.['allOf'], [{ anyOf: both }]);
});

test('an embedded object has apiVersion, kind and metadata at any depth', () => {
  const embedded = {
    type: 'object',
    'x-kubernetes-embedded-resource': true,
    properties: { spec: { type: 'object' } },
  };
  const { list } = propertiesOf({ properties: { list: { type: 'array', items: embedded } } });
  const items = list?.['items'] as { properties: object; required: string[] };
  deepEqual(Object.keys(items.properties), ['spec', 'apiVersion', 'kind', 'metadata']);
  deepEqual(items.required, ['kind', 'apiVersion']);
});

test('the OpenAPI schemas of a custom kind and of its list have x-kubernetes-selectable-fields', () => {
  const fields = selectableFieldsOf({
    name: 'v1',
    served: true,
    storage: true,
    selectableFields: [{ jsonPath: '.spec.color' }],
  });
  const expected = [{ fieldPath: 'spec.color' }];
  deepEqual(openapiSchema({}, gvk, fields)['x-kubernetes-selectable-fields'], expected);
  const list = openapiList('com.example.tins.v1.Can', gvk, { plural: 'cans', listKind: 'CanList' }, fields);
  deepEqual(list['x-kubernetes-selectable-fields'], expected);
  equal(list['description'], 'A list of objects of the kind Can.');
});
