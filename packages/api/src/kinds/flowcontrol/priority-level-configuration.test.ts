import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const LEVELS: Place = ['flowcontrol.apiserver.k8s.io', 'prioritylevelconfigurations'];

const level = { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: {} } } };

test('a valid PriorityLevelConfiguration is accepted', () => {
  assert.equal(problems(LEVELS, { spec: level }), '');
});

test('an invalid PriorityLevelConfiguration is rejected with the reason', () => {
  assert.match(problems(LEVELS, { spec: { type: 'Limited' } }), /spec\.limited: Required value/);
  assert.match(
    problems(LEVELS, {
      spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: { queues: 4 } } } },
    }),
    /should not be greater than queues \(4\)/,
  );
});

test('the mandatory priority levels cannot be changed', () => {
  const limited = { nominalConcurrencyShares: 5, lendablePercent: 0, limitResponse: { type: 'Reject' } };
  const level = (name: string, spec: object) => problems(LEVELS, { metadata: { name }, spec });
  assert.equal(level('catch-all', { type: 'Limited', limited }), '');
  assert.match(
    level('catch-all', { type: 'Limited', limited: { ...limited, nominalConcurrencyShares: 6 } }),
    /^spec: .*spec of 'catch-all' must equal the fixed value$/,
  );
  assert.equal(level('exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 7 } }), '');
  assert.match(level('exempt', { type: 'Limited', limited }), /must be 'Exempt' if and only if/);
});
