import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, judge } from './compare.ts';

const facts = (values: Record<string, string>) =>
  new Map(Object.entries({ scenario: 'completed', ...values }));

/**
 * Each letter is the value of a fact in one run. Returns the numbers of runs, differences and occasional
 * differences.
 */
async function counts(ours: string, theirs: string) {
  const { runs, differences, occasional } = await compare(
    (round) => Promise.resolve([facts({ x: ours.charAt(round) }), facts({ x: theirs.charAt(round) })]),
    'containerd',
  );
  return [runs, differences.length, occasional.length];
}

test('a fact counts if Kubernetes agrees with itself, and kubelab differs in two of three runs', async () => {
  assert.deepEqual(await counts('a', 'a'), [1, 0, 0]);
  assert.deepEqual(await counts('bab', 'aaa'), [3, 1, 0]);
  assert.deepEqual(await counts('baa', 'aaa'), [3, 0, 1]);
  assert.deepEqual(await counts('bb', 'ab'), [2, 0, 0]);
});

test('a scenario that fails on Kubernetes hides no difference', () => {
  const [ours, stuck] = [facts({ x: 'b' }), facts({ scenario: 'stuck' })];
  assert.deepEqual(judge([ours, ours], [stuck, facts({ x: 'a' })], 'docker').differences, ['x: b ≠ a']);
  assert.equal(judge([stuck], [stuck], 'docker').differences.length, 1);
});

test('an excuse for Docker covers neither containerd nor another value', () => {
  const groups = (list: string) => [facts({ 'main: process Groups': list })];
  const differs = (ours: string, runtime: string) =>
    judge(groups(ours), groups('3000 5000 6000'), runtime).differences.length > 0;
  assert.ok(!differs('3000 6000', 'docker'));
  assert.ok(differs('3000 6000', 'containerd'));
  assert.ok(differs('3000', 'docker'));
});
