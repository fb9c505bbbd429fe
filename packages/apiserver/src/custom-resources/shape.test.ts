import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applySchemaDefaults, shape } from './shape.ts';

const keeps = { 'x-kubernetes-preserve-unknown-fields': true };
const schema = {
  type: 'object',
  properties: {
    inner: { type: 'object', 'x-kubernetes-embedded-resource': true, ...keeps },
    rows: { type: 'array', items: { type: 'object' }, ...keeps },
    sizes: { type: 'object', additionalProperties: { type: 'integer' } },
  },
};

test('unknown fields are reported in the order: metadata, other fields by name, embedded metadata', () => {
  const { unknown } = shape(schema, { inner: { metadata: { x: 1 } }, z: 1, b: 1, metadata: { y: 1 } });
  const paths = ['metadata.y', 'b', 'z', 'inner.metadata.x'];
  assert.deepEqual(
    unknown,
    paths.map((path) => `unknown field "${path}"`),
  );
});

test('a list that preserves unknown fields keeps those of its items', () => {
  assert.deepEqual(shape(schema, { rows: [{ a: 1 }] }).object, { rows: [{ a: 1 }] });
});

test('embedded metadata of the wrong type is rejected in a request, and dropped from a stored object', () => {
  const object = { inner: { metadata: { name: 'a', labels: { n: 1 } } } };
  assert.throws(() => shape(schema, object), /inner\.metadata: Invalid value: .*cannot unmarshal number/);
  assert.throws(
    () => shape(schema, { inner: { kind: 1 } }),
    /inner\.kind: Invalid value: 1: must be a string/,
  );
  assert.deepEqual(shape(schema, object, { isStored: true }).object, { inner: { metadata: { name: 'a' } } });
});

test('a null in a map is removed unless it is allowed', () => {
  const object = { sizes: { a: 1, b: null } };
  assert.deepEqual(shape(schema, object).object, { sizes: { a: 1 } });
  assert.deepEqual(shape(schema, object, { keepsNulls: true }).object, object);
});

test("unknown fields are removed from the default of an embedded object's metadata", () => {
  const object = {};
  const inner = { ...schema.properties.inner, default: { metadata: { name: 'a', x: 1 } } };
  applySchemaDefaults({ properties: { inner } }, object);
  assert.deepEqual(object, { inner: { metadata: { name: 'a' } } });
});
