import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const RANGES: Place = ['networking.k8s.io', 'servicecidrs'];

test('a valid ServiceCIDR is accepted', () => {
  assert.equal(problems(RANGES, { spec: { cidrs: ['10.0.0.0/24', 'fd00::/112'] } }), '');
});

test('an invalid ServiceCIDR is rejected with the reason', () => {
  assert.match(
    problems(RANGES, { spec: { cidrs: ['10.0.0.0/24', '10.1.0.0/24'] } }),
    /no more than one IP for each IP family/,
  );
});
