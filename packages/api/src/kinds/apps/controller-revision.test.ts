import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const REVISIONS: Place = ['apps', 'controllerrevisions'];

test('an invalid ControllerRevision is rejected with the reason', () => {
  assert.match(problems(REVISIONS, { revision: 1 }), /data is mandatory/);
});

test('the data of a revision is an object', () => {
  assert.match(problems(REVISIONS, { data: [] }), /^data: .*valid JSON object$/);
});
