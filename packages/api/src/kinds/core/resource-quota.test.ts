import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const QUOTAS: Place = ['', 'resourcequotas'];

test('a valid ResourceQuota is accepted', () => {
  assert.equal(
    problems(QUOTAS, { spec: { hard: { 'requests.storage': '1Gi' }, scopes: ['VolumeAttributesClass'] } }),
    '',
  );
});

test('an invalid ResourceQuota is rejected with the reason', () => {
  assert.match(
    problems(QUOTAS, { spec: { hard: { services: '1' }, scopes: ['BestEffort'] } }),
    /unsupported scope applied to resource/,
  );
  assert.match(
    problems(QUOTAS, { spec: { scopes: ['Terminating', 'NotTerminating'] } }),
    /conflicting scopes/,
  );
});
