import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import { LinearizableReads } from './reads.ts';

/**
 * Creates `LinearizableReads` for a member that has applied no entries, and records the context of each
 * read-index request.
 */
function reads(firstContext: number) {
  const asked: string[] = [];
  const made = new LinearizableReads({
    clock: new FakeClock(),
    timeoutMs: 1000,
    firstContext,
    readIndex: (context) => {
      asked.push(context);
      return 'accepted';
    },
    applied: () => 0,
    wake: () => undefined,
  });
  return { made, asked };
}

describe('linearizable reads', () => {
  test('READ-1 a read index response from before a restart does not confirm a read made after it', async () => {
    const before = reads(1000);
    const lost = assert.rejects(before.made.wait());
    before.made.beforeRound();
    before.made.stop();
    await lost;
    const after = reads(2000);
    const waiting = after.made.wait();
    after.made.beforeRound();
    let isAnswered = false;
    void waiting.then(() => (isAnswered = true));
    after.made.answered(before.asked.map((context) => ({ context, index: 0 })));
    await new Promise(setImmediate);
    assert.equal(isAnswered, false);
    after.made.answered(after.asked.map((context) => ({ context, index: 0 })));
    await waiting;
    after.made.stop();
  });

  test('shutdown also rejects reads that have a read index but are still waiting for entries to be applied', async () => {
    const { made, asked } = reads(1);
    const refused = assert.rejects(made.wait(), { reason: 'stopped' });
    made.beforeRound();
    made.answered(asked.map((context) => ({ context, index: 9 })));
    made.stop();
    await refused;
  });
});
