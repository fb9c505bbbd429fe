import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, type Round, renderComparison } from './comparison.ts';

const row = (value: number) => ({ what: 'start', unit: 's', value }) as const;
const round = (ours: number, theirs: number) => ({ ours: [row(ours)], theirs: [row(theirs)] });
const table = (...rounds: Round[]) =>
  compare(rounds).map((one) => renderComparison('ready', one).split(/ {2,}/).slice(2).join(' | '));

test('values are divided within each round, so that a slow round affects both sides', () => {
  assert.deepEqual(table(round(1, 2), round(9, 10), round(3, 5)), ['3 s | 5 s | 0.6 | 0.5 to 0.9']);
  assert.deepEqual(table(round(1, 2)), ['1 s | 2 s | 0.5 | unknown after one round']);
});

test('a row without a usable value in every round has a reason instead of a ratio', () => {
  const failed = { ours: [row(1)], theirs: [{ what: 'start', unit: 's', failed: 'timed out' }] } as const;
  assert.deepEqual(table(round(1, 2), failed), ['1 s | 2 s | - | failed: timed out']);
  assert.match(table({ ours: [row(1)], theirs: [] }).join(), /^1 s \| - \| - \| not measured/);
  assert.match(table(round(1, 0)).join(), /zero/);
});
