import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { encodeProtobufItem } from '@kubelab/api/server';
import * as fc from 'fast-check';
import { type CacheEntry, encodeForStore } from './entry.ts';
import { ResourceCache } from './resource-cache.ts';
import type { Watcher, WatchFilter } from './watcher.ts';

fc.configureGlobal({ seed: 1 });

function stored(step: string): Buffer {
  const metadata = {
    name: 'p',
    namespace: 'ns',
    uid: '1',
    resourceVersion: '',
    creationTimestamp: '',
    labels: { step },
  };
  return encodeForStore({ kind: 'Pod', apiVersion: 'v1', metadata });
}

test('a cache entry created by a write is reused only by the watch event with the same revision', () => {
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

const changeOf = fc.record({
  op: fc.constantFrom('put', 'delete', 'open', 'close'),
  key: fc.constantFrom('ns/p', 'ns/q'),
  step: fc.constantFrom('a', 'b', 'c'),
});
const changes = fc.array(changeOf, { size: 'medium' });

test('a watch that uses an index gets the same events as a watch that checks every change', async () => {
  const eventsOf = (watcher: Watcher) =>
    watcher.take().map((event) => 'entry' in event && event.entry.frame(event.type).toString());
  await fc.assert(
    fc.property(changes, (given) => {
      const cache = new ResourceCache();
      cache.addIndex('step', ({ metadata }) => [metadata.labels?.['step'] ?? '']);
      const pairs: [indexed: Watcher, plain: Watcher][] = [];
      for (const [i, { op, key, step }] of given.entries()) {
        const matches = ({ labels }: CacheEntry) => labels['step'] === step;
        const open = (indexed: WatchFilter['indexed']) =>
          cache.watchFromNow(i, { keyPrefix: '', indexed, matches }, { wantsBookmarks: false });
        const replay = (indexed: WatchFilter['indexed']) =>
          eventsOf(
            cache.watchFrom(0, { keyPrefix: '', indexed, matches }, { wantsBookmarks: false }) as Watcher,
          );
        assert.deepEqual(replay({ index: 'step', value: step }), replay(undefined));
        if (op === 'put') cache.put(key, i + 1, stored(step), 0);
        if (op === 'delete') cache.delete(key, i + 1, 0);
        if (op === 'open') pairs.push([open({ index: 'step', value: step }), open(undefined)]);
        if (op === 'close') for (const watcher of pairs.shift() ?? []) watcher.close('stopped');
        for (const [indexed, plain] of pairs) assert.deepEqual(eventsOf(indexed), eventsOf(plain));
        assert.deepEqual(
          new Set(cache.byIndex('step', step).map((entry) => entry.key)),
          new Set(
            cache
              .list()
              .filter(matches)
              .map((entry) => entry.key),
          ),
        );
      }
    }),
  );
});

test("an entry's cached labels and protobuf match its current JSON", async () => {
  await fc.assert(
    fc.property(changes, (given) => {
      const cache = new ResourceCache();
      for (const [i, { op, key, step }] of given.entries()) {
        if (op === 'put') cache.put(key, i + 1, stored(step), 0);
        if (op === 'delete') cache.delete(key, i + 1, 0);
        for (const entry of cache.list()) {
          const object = JSON.parse(Buffer.concat(entry.wholeBytes).toString()) as KubeObject;
          assert.deepEqual(entry.labels, object.metadata.labels);
          assert.deepEqual(entry.protobuf('Pod'), encodeProtobufItem('Pod', object));
        }
      }
    }),
  );
});

test('a change is offered only to the watches of its key, label or namespace, and none misses an event', async () => {
  await fc.assert(
    fc.property(changes, (given) => {
      const cache = new ResourceCache();
      const open = (filter: WatchFilter) => cache.watchFromNow(0, filter, { wantsBookmarks: false });
      const matches = ({ labels }: CacheEntry) => labels['step'] === 'a';
      const pairs = [
        [open({ keyPrefix: '', label: 'step=a', matches }), open({ keyPrefix: '', matches })],
        [open({ keyPrefix: 'ns/', label: 'step=a', matches }), open({ keyPrefix: 'ns/', matches })],
        [
          open({ keyPrefix: 'ns/', key: 'ns/p', matches }),
          open({ keyPrefix: '', matches: (entry) => entry.key === 'ns/p' && matches(entry) }),
        ],
      ] as const;
      let offerCount = 0;
      for (const unrelated of [{ label: 'step=z' }, { key: 'ns/z' }, { keyPrefix: 'other/' }])
        open({ keyPrefix: 'ns/', matches, ...unrelated }).offer = () => void offerCount++;
      for (const [i, { op, key, step }] of given.entries()) {
        if (op === 'delete') cache.delete(key, i + 1, 0);
        else cache.put(key, i + 1, stored(step), 0);
        for (const [narrow, wide] of pairs) assert.deepEqual(narrow.take(), wide.take());
      }
      assert.equal(offerCount, 0);
    }),
  );
});
