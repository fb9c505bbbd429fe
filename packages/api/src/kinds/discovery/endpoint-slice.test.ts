import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const SLICES: Place = ['discovery.k8s.io', 'endpointslices'];

test('an IPv6 endpoint is in canonical form', () => {
  assert.match(
    problems(SLICES, { addressType: 'IPv6', endpoints: [{ addresses: ['FD00::1'] }] }),
    /canonical form/,
  );
});

test('each label of a domain is short', () => {
  assert.match(
    problems(SLICES, { addressType: 'FQDN', endpoints: [{ addresses: [`${'a'.repeat(64)}.io`] }] }),
    /no more than 63/,
  );
});
