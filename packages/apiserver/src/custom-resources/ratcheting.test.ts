import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from '../testing/harness.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const BOXES = '/apis/example.com/v1/boxes';

function versions(rules: readonly object[]): object[] {
  const note = { type: 'string', 'x-kubernetes-validations': rules };
  const part = { type: 'object', properties: { note, size: { type: 'integer' } } };
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec: part, status: part } } };
  return [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }];
}

test('an unchanged spec or status value that fails a new CEL rule causes a warning instead of an error', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const patch = (path: string, body: object) =>
    api.ask(`PATCH ${path}`, { body, type: 'application/merge-patch+json' });
  await api.make(CRDS, {
    metadata: { name: 'boxes.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'boxes', kind: 'Box' },
      versions: versions([]),
    },
  });
  await eventually('boxes', async () => (await api.ask(`GET ${BOXES}`)).code === 200);
  await api.make(BOXES, { kind: 'Box', metadata: { name: 'a' }, spec: { note: 'long' } });
  await patch(`${BOXES}/a/status`, { status: { note: 'longer' } });
  await patch(`${CRDS}/boxes.example.com`, { spec: { versions: versions([{ rule: 'size(self) < 3' }]) } });
  await api.ask(`GET ${CRDS}`);

  const warnings = [
    'spec.note: Invalid value: "long": failed rule: size(self) < 3',
    'status.note: Invalid value: "longer": failed rule: size(self) < 3',
  ];
  for (const answer of [
    await patch(`${BOXES}/a`, { spec: { size: 1 } }),
    await patch(`${BOXES}/a/status`, { status: { size: 1 } }),
  ])
    assert.deepEqual([answer.code, answer.warnings], [200, warnings]);
  assert.equal((await patch(`${BOXES}/a`, { spec: { note: 'other' } })).code, 422);
});
