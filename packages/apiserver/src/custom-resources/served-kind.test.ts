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
  ...more,
});
const { resources } = servedKind(
  {
    metadata: { name: 'boxes.example.com', uid: 'served-kind-test', generation: 1 },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'boxes', kind: 'Box' },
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
const errorsOf = (object: object): string[] =>
  [...(resources[0]?.rules.validate?.(object as KubeObject, undefined, undefined, {}) ?? [])].map(
    fieldErrorMessage,
  );

test('CEL rules run despite other errors, unless a value may have the wrong type', () => {
  const metadata = { name: 'a' };
  const unchecked =
    '<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';
  assert.deepEqual(errorsOf({ metadata, name: 'b' }), [
    'name: Invalid value: "b": name in body should be at least 2 chars long',
    'name: Invalid value: "b": name in body should match \'^a\'',
  ]);
  assert.deepEqual(errorsOf({ metadata, name: 'ab' }), ['<nil>: Invalid value: not ab']);
  assert.deepEqual(errorsOf({ metadata, name: 'abcd' }), [
    'name: Too long: may not be more than 3 bytes',
    unchecked,
  ]);
  assert.deepEqual(errorsOf({ metadata, count: 2 ** 31 }), [
    '<nil>: Invalid value: "": Checked value must be of type integer with format int32 in count',
  ]);
  assert.deepEqual(errorsOf({ metadata, inner: { kind: 'Pod' } }), [
    'inner.apiVersion: Required value',
    unchecked,
  ]);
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
