import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import { fieldNamesOf, fieldsOf, type KubeObject, required } from './index.ts';
import * as server from './server.ts';
import type { ReleasedRules } from './released-rules.ts';

const thing = (metadata: object = {}) => ({
  metadata: { name: 'x', uid: 'u', resourceVersion: '1', creationTimestamp: '', ...metadata },
  status: { given: true },
});
const count = (object: KubeObject, generation: number) => void (object.metadata.generation = generation);
const rules: ReleasedRules = {
  hasMergeKeys: false,
  prepareForCreate: (object) => count(object, 1),
  prepareForUpdate: (object, _old, subresource) => count(object, subresource === 'status' ? 7 : 8),
  validate: (_object, _old, subresource) => [required(subresource ?? 'spec')],
  fields: { 'spec.colour': () => 'red' },
};
const things = { group: 'example.com', resource: 'things', namespaced: false, hasStatus: true, rules };

test('rules in the deprecated ReleasedRules format replace the default create, update and validation logic', () => {
  const [created, updated, reported] = [thing(), thing(), thing()];
  server.prepareForCreate(things, created);
  server.prepareForUpdate(things, updated, created);
  server.prepareForUpdate(things, reported, created, 'status');
  assert.deepEqual(
    [created, updated, reported],
    [1, 8, 7].map((generation) => thing({ generation })),
  );
  const held = thing({ finalizers: ['plain'] });
  assert.deepEqual(server.validate(things, held), [required('spec')]);
  assert.deepEqual(server.validate(things, thing(), thing(), 'status'), [required('status')]);
  assert.match([...server.warningsFor(things, held)].join(), /plain/);
  assert.equal(server.allowsUnconditionalUpdate(things), false);
  assert.equal(fieldsOf(things, held)['spec.colour'], 'red');
  assert.ok(fieldNamesOf(things).has('spec.colour'));
});

test('omitting `rules` from a built-in resource does not change its patch behavior or OpenAPI schema', () => {
  const pods = must(server.findResource('', 'v1', 'pods'));
  const { rules: _rules, ...rest } = pods;
  const bare = rest as server.ServedResource;
  const patched = (resource: server.ServedResource) =>
    server.applyPatch(
      resource,
      thing(),
      server.parsePatch(
        Buffer.from('{"metadata":{"labels":{"a":"b"}}}'),
        'application/strategic-merge-patch+json',
      ),
    );
  assert.deepEqual(patched(bare), patched(pods));
  assert.deepEqual(server.openapiV3('api/v1', [bare]), must(server.openapiV3('api/v1', [pods])));
});
