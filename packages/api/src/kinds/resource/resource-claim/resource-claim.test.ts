import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../../testing/problems.ts';

const CLAIMS: Place = ['resource.k8s.io', 'resourceclaims'];

const claim = { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu.example.com' } }] } };

test('a valid ResourceClaim is accepted', () => {
  assert.equal(problems(CLAIMS, { spec: claim }), '');
});

test('an invalid ResourceClaim is rejected with the reason', () => {
  assert.match(
    problems(CLAIMS, { spec: { devices: { requests: [{ name: 'a' }] } } }),
    /exactly one of `exactly` or `firstAvailable` is required/,
  );
});

test('device tolerations are validated', () => {
  const claim = (toleration: object) => {
    const exactly = { deviceClassName: 'gpu', tolerations: [toleration] };
    return problems(CLAIMS, { spec: { devices: { requests: [{ name: 'one', exactly }] } } });
  };
  assert.equal(claim({ key: 'example.com/broken', operator: 'Exists' }), '');
  assert.match(claim({ operator: 'Exists', value: 'x' }), /value: .*must be empty for operator `Exists`/);
});
