import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

test('a rule can loop over the name, whose length is limited, and the table shows scope and versions', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const rule = "self.metadata.name.split('.').all(part, self.metadata.name.contains('x'))";
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-validations': [{ rule }] } };
  const versions = [
    { name: 'v2', served: true, storage: true, schema },
    { name: 'v1', served: true, storage: false, schema },
    { name: 'v1beta1', served: false, storage: false, schema },
  ];
  const names = { plural: 'cats', kind: 'Cat', shortNames: ['c'] };
  await api.make(CRDS, {
    metadata: { name: 'cats.a.test' },
    spec: { group: 'a.test', scope: 'Cluster', names, versions },
  });

  const { json } = await api.ask(`GET ${CRDS}`, {
    headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
  });
  const [name, scope, served, , ...wide] = json.rows[0].cells;
  assert.deepEqual(
    [name, scope, served, ...wide.slice(0, 3)],
    ['cats.a.test', 'Cluster', 'v1,v2(storage)', 'a.test', 'Cat', 'c'],
  );
});
