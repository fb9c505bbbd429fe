import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { MemoryStore } from '../testing/memory-store.ts';
import { encodeForStore } from './entry.ts';
import { WatchCache } from './watch-cache.ts';

test("CACHE-1 the cache's revision never decreases during writes, and catches up with etcd", async (t) => {
  const store = new MemoryStore();
  const cache = new WatchCache({ store, clock: realClock, log: silentLogger });
  cache.add('/registry/pods/');
  await cache.start();
  t.after(() => cache.stop());
  const seen = [cache.revision];
  for (let i = 0; i < 20; i++) {
    const metadata = {
      name: `p${i}`,
      namespace: 'ns',
      uid: `${i}`,
      resourceVersion: '',
      creationTimestamp: '',
    };
    const value = encodeForStore({ kind: 'Pod', apiVersion: 'v1', metadata });
    const success = [{ type: 'put' as const, key: `/registry/pods/ns/p${i}`, value }];
    const { revision } = await store.txn({ compare: [], success, failure: [] });
    await eventually('the cache follows', () => cache.revision >= revision);
    seen.push(cache.revision);
  }
  assert.deepEqual(
    seen,
    seen.toSorted((a, b) => a - b),
  );
});
