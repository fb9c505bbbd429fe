import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const BUDGETS: Place = ['policy', 'poddisruptionbudgets'];

test('a budget may have any name and finalizer', () => {
  assert.equal(problems(BUDGETS, { metadata: { name: 'my_app', finalizers: ['mine'] } }), '');
});
