import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CustomResourceDefinition, fieldErrorMessage, type KubeObject } from '@kubelab/api';
import { allowsUnconditionalUpdate } from '@kubelab/api/server';
import { servedKind } from './served-kind.ts';

const schema = {
  type: 'object',
  'x-kubernetes-validations': [{ rule: "!has(self.name) || self.name != 'ab'", message: 'not ab' }],
  properties: {
    name: { type: 'string', maxLength: 3, minLength: 2, pattern: '^a' },
    metadata: { type: 'object', properties: { name: { type: 'string', maxLength: 5 } } },
    id: { type: 'string', format: 'k8s-short-name' },
    tags: { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'string' } },
    ports: {
      type: 'array',
      maxItems: 1,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['name'],
      items: { type: 'object', properties: { name: { type: 'string' } } },
    },
    size: { type: 'string', nullable: true, enum: ['s', 'm'] },
    colour: { type: 'string', nullable: true, enum: ['red', null] },
    note: { type: 'string', nullable: true, minLength: 1, enum: [], not: {} },
    count: { type: 'integer', format: 'int32' },
    inner: {
      type: 'object',
      'x-kubernetes-embedded-resource': true,
      'x-kubernetes-preserve-unknown-fields': true,
    },
  },
};
const version = (name: string, more: object = {}): object => ({
  name,
  served: true,
  storage: name === 'v1',
  schema: { openAPIV3Schema: schema },
  subresources: { scale: { specReplicasPath: '.count', statusReplicasPath: '.status.count' } },
  ...more,
});
const { resources } = servedKind(
  {
    metadata: { name: 'boxes.example.com', uid: 'served-kind-test', generation: 1 },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'boxes', kind: 'Box', listKind: 'Crate' },
      versions: [
        version('v1'),
        version('v2beta1'),
        version('v1beta1', { deprecated: true }),
        version('v1alpha1'),
      ],
    },
  } as unknown as CustomResourceDefinition,
  1,
  () => Promise.reject(new Error('no webhook')),
);
const errorsOf = (object: object, old?: object): string[] =>
  [
    ...(resources[0]?.rules.validate?.(object as KubeObject, old as KubeObject | undefined, undefined, {}) ??
      []),
  ].map(fieldErrorMessage);

test('CEL rules run despite other errors, unless a value may have the wrong type', () => {
  const metadata = { name: 'a' };
  const unchecked =
    '<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';
  assert.deepEqual(errorsOf({ metadata, name: 'b' }), ['name: Too short: must be at least 2 characters']);
  assert.deepEqual(errorsOf({ metadata, name: 'ab' }), ['<nil>: Invalid value: not ab']);
  assert.deepEqual(errorsOf({ metadata, name: 'abcd' }), [
    'name: Too long: may not be more than 3 bytes',
    unchecked,
  ]);
  assert.deepEqual(errorsOf({ metadata, count: 2 ** 31 }), [
    '<nil>: Invalid value: "": Checked value must be of type integer with format int32 in count',
    '.count: Invalid value: 2147483648: should be less than or equal to 2147483647',
  ]);
  assert.deepEqual(errorsOf({ metadata, inner: { kind: 'Pod' } }), [
    'inner.apiVersion: Required value',
    unchecked,
  ]);
});

test('a nullable field accepts null unless it has an enum, or the stored object has null there', () => {
  assert.equal(errorsOf({ size: null })[0], 'size: Unsupported value: null: supported values: "s", "m"');
  assert.match(errorsOf({ colour: null })[0] ?? '', /^colour: Unsupported value: null/);
  assert.deepEqual(errorsOf({ note: null }), []);
  assert.deepEqual(errorsOf({ size: null, count: 1 }, { size: null }), []);
});

test('a deprecation warning recommends the best newer version', () => {
  assert.deepEqual(
    resources.map(({ deprecation }) => deprecation),
    [undefined, undefined, 'example.com/v1beta1 Box is deprecated; use example.com/v1 Box', undefined],
  );
});

test('updating a custom resource requires a resourceVersion', () => {
  assert.deepEqual(resources.map(allowsUnconditionalUpdate), [false, false, false, false]);
});

test("the schema applies to the object's name, and the replica count must fit into a Scale", () => {
  assert.equal(
    errorsOf({ metadata: { name: 'longer' } })[0],
    'metadata.name: Too long: may not be more than 5 bytes',
  );
  assert.deepEqual(
    errorsOf({ metadata: { name: 'longer' }, count: 1 }, { metadata: { name: 'longer' } }),
    [],
  );
  assert.deepEqual(errorsOf({ count: -1 }), ['.count: Invalid value: -1: should be a non-negative integer']);
  assert.match(errorsOf({ id: 'No_Name' })[0] ?? '', /must be of type k8s-short-name/);
});

test('a duplicate is reported once, and only if the stored object has none', () => {
  assert.deepEqual(errorsOf({ tags: ['a', 'a', 'a'] }), ['tags[1]: Duplicate value: "a"']);
  assert.deepEqual(errorsOf({ tags: ['b', 'b'] }, { tags: ['a', 'a'] }), []);
});

test('lists have the kind that the definition names', () => {
  assert.equal(resources[0]?.listKind, 'Crate');
});

test('reordering a list of type map does not count as a change', () => {
  const ports = [{ name: 'a' }, { name: 'b' }];
  assert.deepEqual(errorsOf({ ports: ports.toReversed() }, { ports }), []);
  assert.match(errorsOf({ ports }, { ports: [ports[0]] })[0] ?? '', /^ports: Too many/);
});

test("all of an embedded object's metadata is validated, but errors that are already stored are tolerated", () => {
  const object = { inner: { apiVersion: 'v1', kind: 'Pod', metadata: { finalizers: ['a b'] } } };
  assert.match(errorsOf(object)[0] ?? '', /^inner\.metadata\.finalizers: Invalid value: "a b"/);
  assert.deepEqual(errorsOf({ ...object, count: 1 }, object), []);
});
