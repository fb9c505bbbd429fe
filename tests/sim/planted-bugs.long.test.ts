import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { BUGS } from './testing/bugs.ts';
import { SourceCopy } from './testing/planted.ts';

const SEEDS_MAX = 200;
/** The time limit for finding one planted bug. Most bugs are found within a second. */
const TIMEOUT_MS = 180_000;

/** Checks the tests themselves: each of these bugs, planted into a copy of the sources, has to be found. */
describe('planted bugs are found', () => {
  const nursery = new SourceCopy();
  after(() => nursery[Symbol.dispose]());

  test('a copy of the code without planted bugs passes all checks', () => {
    assert.equal(nursery.find(undefined, 3, TIMEOUT_MS), undefined);
  });

  for (const bug of BUGS) {
    test(bug.name, (t) => {
      const finding = nursery.find(bug, SEEDS_MAX, TIMEOUT_MS);
      assert.ok(finding !== undefined, `no seed up to ${SEEDS_MAX} detects the bug`);
      t.diagnostic(`seed ${finding.seed}: ${finding.by}${finding.text.slice(0, 100)}`);
    });
  }
});
