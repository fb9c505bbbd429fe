import assert from 'node:assert/strict';
import { test } from 'node:test';
import { choosePublishing } from './publishing.ts';

const choose = (request: object, lab: object) =>
  choosePublishing({ driver: 'docker', ...request }, { isNew: true, ...lab });

test('node ports are the default for new labs only, and not for kind clusters or tests', () => {
  assert.equal(choose({}, {}), 'node-ports');
  assert.equal(choose({}, { isNew: false }), undefined);
  assert.equal(choose({}, { isForTests: true }), undefined);
  assert.equal(choose({ kindCluster: 'kind' }, {}), undefined);
  assert.equal(choose({ publishServices: 'all' }, { isNew: false, isForTests: true }), 'all');
});

test('a hollow lab publishes nothing', () => {
  assert.equal(choose({ driver: 'hollow' }, {}), undefined);
});
