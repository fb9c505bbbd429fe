import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '@kubelab/api';
import * as fc from 'fast-check';
import { type CacheEntry, encodeForStore } from './entry.ts';
import { ResourceCache } from './resource-cache.ts';
import type { Watcher } from './watcher.ts';

fc.configureGlobal({ seed: 1 });

function stored(step: string, nodeName?: string): Buffer {
  const metadata = {
    name: 'p',
    namespace: 'ns',
    uid: '1',
    resourceVersion: '',
    creationTimestamp: '',
    labels: { step },
  };
  return encodeForStore({ kind: 'Pod', apiVersion: 'v1', metadata, spec: { nodeName, containers: [] } } as Pod);
}

test('the entry of a write is shared with the event of the same revision, and with no other', () => {
  const cache = new ResourceCache();
  const created = cache.written('ns/p', 5, stored('created'), 'ADDED');
  assert.equal(cache.get('ns/p'), undefined);
  cache.put('ns/p', 5, stored('created'), 0);
  assert.equal(cache.get('ns/p'), created);

  const later = cache.written('ns/p', 7, stored('later'), 'MODIFIED');
  cache.put('ns/p', 6, stored('by another server'), 0);
  assert.deepEqual(cache.get('ns/p')?.object.metadata.labels, { step: 'by another server' });
  cache.put('ns/p', 7, stored('later'), 0);
  assert.deepEqual(cache.get('ns/p')?.bytes, later.bytes);
});

test('a watch that names its node gets the same events as one that only filters', () => {
  const node = fc.constantFrom('a', 'b', undefined);
  const step = fc.record({
    op: fc.constantFrom('put', 'delete', 'open', 'close'),
    key: fc.constantFrom('p', 'q'),
    node,
  });
  fc.assert(
    fc.property(fc.array(step, { size: 'medium' }), (steps) => {
      const cache = new ResourceCache();
      const pairs: Watcher[][] = [];
      for (const [i, { op, key, node: nodeName }] of steps.entries()) {
        const matches = ({ object }: CacheEntry) =>
          nodeName === undefined || (object as Pod).spec.nodeName === nodeName;
        const open = (named: string | undefined) =>
          cache.watchFromNow(i, { keyPrefix: '', nodeName: named, matches }, { wantsBookmarks: false });
        if (op === 'put') cache.put(key, i + 1, stored(op, nodeName), 0);
        if (op === 'delete') cache.delete(key, i + 1, 0);
        if (op === 'open') pairs.push([open(nodeName), open(undefined)]);
        if (op === 'close') for (const watcher of pairs.shift() ?? []) watcher.close('stopped');
        for (const [named, plain] of pairs) assert.deepEqual(named?.take(), plain?.take());
      }
    }),
  );
});
