import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const CAPACITIES: Place = ['storage.k8s.io', 'csistoragecapacities'];

test('a capacity cannot become negative', () => {
  assert.match(
    problems(CAPACITIES, { storageClassName: 'a', capacity: '-1' }, { storageClassName: 'a' }),
    /^capacity: /,
  );
});
