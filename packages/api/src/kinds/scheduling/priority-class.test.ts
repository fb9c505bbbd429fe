import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const CLASSES: Place = ['scheduling.k8s.io', 'priorityclasses'];

test('a system priority class has a fixed value', () => {
  assert.match(
    problems(CLASSES, { metadata: { name: 'system-node-critical' }, value: 1 }),
    /must be 2000001000$/,
  );
});
