import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Clock, type Logger, realClock, silentLogger } from '@kubelab/component-base';
import { waitForStore } from './wait-for-store.ts';

/**
 * Waits for a fake store that starts responding at `upAtMs`. The clock is also fake: sleeping only advances a
 * counter.
 */
async function wait(upAtMs: number, warnings: unknown[]): Promise<void> {
  let nowMs = 0;
  const clock: Clock = { ...realClock, monotonic: () => nowMs, sleep: async (ms) => void (nowMs += ms) };
  const log: Logger = { ...silentLogger, warn: (_, fields) => void warnings.push(fields) };
  const range = async () => {
    if (nowMs < upAtMs) throw new Error('connection refused');
    return { revision: 1, kvs: [], count: 0 };
  };
  const context = { clock, log, signal: new AbortController().signal };
  await waitForStore({ range }, { endpoints: ['https://etcd:1'], timeoutMs: 20_000 }, context);
}

test('the API server waits for an etcd that starts late', async () => {
  const warnings: unknown[] = [];
  await wait(3000, warnings);
  assert.equal(warnings.length, 2);
});

test("the API server logs the address of an unreachable etcd, and gives up with upstream's error", async () => {
  const warnings: unknown[] = [];
  await assert.rejects(wait(25_000, warnings), /error creating storage factory: context deadline exceeded/);
  assert.deepEqual(warnings[0], { endpoints: ['https://etcd:1'], err: 'connection refused' });
});
