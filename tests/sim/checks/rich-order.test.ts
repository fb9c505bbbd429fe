import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Operation } from '../clients/operation.ts';
import { Revisions } from './revisions.ts';
import { checkEchoes } from './rich-order.ts';

/**
 * Builds a transaction that rewrites these keys with their current values. `revision` is the revision in its
 * response, if it was answered.
 */
function again(keys: readonly string[], revision?: number): Operation {
  const success = keys.map((key) => {
    return { op: 'put' as const, key, value: '', lease: 0, keepsValue: true, keepsLease: false };
  });
  return {
    client: 1,
    request: { type: 'txn', txn: { op: 'txn', compare: [], success, failure: [] } },
    invokedMs: 0,
    returnedMs: Number.POSITIVE_INFINITY,
    outcome: revision === undefined ? 'unknown' : 'ok',
    answer: revision === undefined ? undefined : { revision, text: '', hasWritten: true },
  };
}

/**
 * Builds a history in which revision 2 creates `j` and `k`, and each later revision rewrites the given keys
 * with the same values.
 */
function history(...later: (readonly string[])[]): Revisions {
  const revisions = new Revisions();
  const versions = new Map<string, number>();
  [['j', 'k'], ...later].forEach((keys, at) => {
    const changes = keys.map((key) => {
      const version = (versions.get(key) ?? 0) + 1;
      versions.set(key, version);
      return { key, value: `of ${key}`, revision: at + 2, createRevision: 2, version, lease: 0 };
    });
    revisions.report('n1', at + 2, changes);
  });
  return revisions;
}

describe('attributing a rewritten value to a transaction', () => {
  const cases: [string, Operation[], Revisions, boolean][] = [
    ['by an answered transaction', [again(['k'], 3)], history(['k']), true],
    ['by a transaction that was answered with another revision', [again(['k'], 4)], history(['k']), false],
    ['by an unanswered transaction', [again(['k'])], history(['k']), true],
    ['by nobody', [again(['j'])], history(['k']), false],
    ['twice by one unanswered transaction', [again(['k'])], history(['k'], ['k']), false],
    [
      'both keys in one revision, by two different transactions',
      [again(['j']), again(['k'])],
      history(['j', 'k']),
      false,
    ],
    [
      'late, by an unanswered transaction that was sent before an answered one',
      [again(['k']), again(['k'], 3)],
      history(['k'], ['k']),
      true,
    ],
    [
      'first by a transaction that could also explain the second write',
      [again(['j', 'k']), again(['k'])],
      history(['k'], ['j', 'k']),
      true,
    ],
  ];
  for (const [title, operations, revisions, isFine] of cases) {
    test(`${title}: ${isFine ? 'accepted' : 'violation'}`, () => {
      if (isFine) checkEchoes(operations, revisions);
      else assert.throws(() => checkEchoes(operations, revisions), /applied-twice/);
    });
  }
});
