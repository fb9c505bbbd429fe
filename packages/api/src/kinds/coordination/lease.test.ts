import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const LEASES: Place = ['coordination.k8s.io', 'leases'];

test('a Lease may have any finalizer', () => {
  assert.equal(problems(LEASES, { metadata: { finalizers: ['mine'] } }), '');
});
