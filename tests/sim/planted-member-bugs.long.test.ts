import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { MEMBER_BUGS, SCENARIO_BUGS } from './testing/member-bugs.ts';
import { SourceCopy } from './testing/planted.ts';

const SEEDS_MAX = 200;
const TIMEOUT_MS = 180_000;

/** Like `planted-bugs.long.test.ts`, with membership changes and complex requests. */
describe('planted bugs in membership and request handling are found', () => {
  const nursery = new SourceCopy();
  after(() => nursery[Symbol.dispose]());

  for (const bug of MEMBER_BUGS) {
    test(bug.name, (t) => {
      const finding = nursery.find(bug, SEEDS_MAX, TIMEOUT_MS);
      assert.ok(finding !== undefined, `no seed up to ${SEEDS_MAX} detects the bug`);
      t.diagnostic(`seed ${finding.seed}: ${finding.by}${finding.text.slice(0, 100)}`);
    });
  }

  for (const { title, ...bug } of SCENARIO_BUGS) {
    test(bug.name, () => {
      assert.ok(!nursery.fails(undefined, 'transfer.test.ts', title));
      assert.ok(nursery.fails(bug, 'transfer.test.ts', title), 'no scenario detects the bug');
    });
  }
});
