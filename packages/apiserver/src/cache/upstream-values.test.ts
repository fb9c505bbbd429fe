import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inOwnForm } from './upstream-values.ts';

test('a v1beta1 CRD with a single version and no final newline is read as v1', () => {
  const old = {
    apiVersion: 'apiextensions.k8s.io/v1beta1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'trees.example.com' },
    spec: {
      group: 'example.com',
      version: 'v2',
      validation: { openAPIV3Schema: { type: 'object' } },
      names: { plural: 'trees', kind: 'Tree' },
      subresources: { status: {} },
    },
  };
  const key = '/registry/apiextensions.k8s.io/customresourcedefinitions/trees.example.com';
  const { value } = inOwnForm({ key, value: Buffer.from(JSON.stringify(old)), modRevision: 1 });
  const { spec } = JSON.parse(Buffer.from(value).toString());
  assert.deepEqual(spec.versions, [
    {
      name: 'v2',
      served: true,
      storage: true,
      schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      subresources: { status: {} },
    },
  ]);
});
