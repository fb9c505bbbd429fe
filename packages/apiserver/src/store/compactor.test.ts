import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { MemoryStore } from '../testing/memory-store.ts';
import { Compactor } from './compactor.ts';
import { StoreError } from './store.ts';

const MINUTE_MS = 60_000;
const INTERVAL_MINUTES = 30;

function setUp() {
  const clock = new FakeClock();
  const store = new MemoryStore();
  const log = { ...silentLogger, warn: (msg: string) => void warnings.push(msg) };
  const warnings: string[] = [];
  /** etcd's revision after each minute of use. */
  const revisions: number[] = [];

  const startServer = () => {
    const compactor = new Compactor({ store, clock, log }, INTERVAL_MINUTES * MINUTE_MS);
    compactor.start();
    return compactor;
  };
  const use = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute++) {
      const success = [{ type: 'put', key: '/registry/leases/a', value: Buffer.from('') }] as const;
      revisions.push((await store.txn({ compare: [], success, failure: [] })).revision);
      await clock.advance(MINUTE_MS);
    }
  };
  const keptMinutes = () => revisions.filter((revision) => revision >= store.compactedRevision).length;
  return { clock, store, warnings, startServer, use, keptMinutes };
}

test('etcd keeps one to two intervals of history, also while one of two API servers keeps restarting', async () => {
  const { startServer, use, keptMinutes } = setUp();
  startServer();
  await use(INTERVAL_MINUTES);

  for (let round = 0; round < 30; round++) {
    const other = startServer();
    await use(7);
    other.stop();
    const kept = keptMinutes();
    assert.ok(kept >= INTERVAL_MINUTES && kept <= 2 * INTERVAL_MINUTES, `${kept} minutes in round ${round}`);
  }
});

for (const minutes of [10, 45])
  test(`a lab that runs for only ${minutes} minutes each day is compacted`, async () => {
    const { clock, startServer, use, keptMinutes } = setUp();
    for (let day = 0; day < 10; day++) {
      const server = startServer();
      await use(minutes);
      server.stop();
      await clock.advance(24 * 60 * MINUTE_MS);
    }
    assert.ok(keptMinutes() <= 2 * INTERVAL_MINUTES, `${keptMinutes()} minutes are kept`);
  });

test('compaction continues after the clock is set back', async () => {
  const { clock, startServer, use, keptMinutes } = setUp();
  startServer();
  await use(10);
  clock.suspend(-400 * 24 * 60 * MINUTE_MS);
  await use(120);
  assert.ok(keptMinutes() <= 2 * INTERVAL_MINUTES, `${keptMinutes()} minutes are kept`);
});

test('only a real failure is logged, and not a revision that is already compacted', async () => {
  const { store, warnings, startServer, use } = setUp();
  startServer();
  store.compact = () => Promise.reject(new StoreError('compacted', 'required revision has been compacted'));
  await use(INTERVAL_MINUTES + 2);
  assert.deepEqual(warnings, []);

  store.compact = () => Promise.reject(new StoreError('unavailable', 'no leader'));
  await use(INTERVAL_MINUTES);
  assert.deepEqual(warnings, ['compaction failed']);
});
