import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const ENDPOINTS: Place = ['', 'endpoints'];

test('an invalid Endpoints object is rejected with the reason', () => {
  assert.match(
    problems(ENDPOINTS, {
      subsets: [{ addresses: [{ ip: '10.0.0.1' }], ports: [{ port: 80, appProtocol: 'a b' }] }],
    }),
    /ports\[0\]\.appProtocol/,
  );
});
