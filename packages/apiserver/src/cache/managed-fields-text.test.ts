import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import * as fc from 'fast-check';
import { CacheEntry, encodeForStore } from './entry.ts';

fc.configureGlobal({ seed: 1 });

test('a cache entry can return its object with or without managedFields, for any object', async () => {
  const word = fc.oneof(
    fc.string(),
    fc.constantFrom('"managedFields":[', '\\', '"}]', '{[', ',"managedFields":[{}]'),
  );
  const entries = fc.array(
    fc.record(
      { manager: word, fieldsV1: fc.dictionary(word, fc.constant({}), { noNullPrototype: true }) },
      { noNullPrototype: true },
    ),
  );
  const objects = fc.record({
    labels: fc.dictionary(word, word),
    managedFields: fc.option(entries, { nil: undefined }),
    nested: fc.record({ metadata: fc.record({ managedFields: entries }) }),
  });
  await fc.assert(
    fc.property(objects, (made) => {
      // Round-trip the generated values through JSON, so that the test compares plain objects.
      const { labels, managedFields, nested } = JSON.parse(JSON.stringify(made)) as typeof made;
      const metadata = { name: 'x', labels, ...(managedFields !== undefined && { managedFields }) };
      const object = {
        kind: 'K',
        apiVersion: 'v1',
        metadata,
        spec: { template: nested },
      } as unknown as KubeObject;
      const entry = CacheEntry.fromStored('x', 7, encodeForStore(object), 'ADDED');
      const isOwned = (managedFields ?? []).length > 0;
      const plain = JSON.parse(
        JSON.stringify({ ...object, metadata: { resourceVersion: '7', name: 'x', labels } }),
      );
      const whole = isOwned ? { ...plain, metadata: { ...plain.metadata, managedFields } } : plain;
      assert.deepEqual(entry.object, plain);
      assert.deepEqual(JSON.parse(Buffer.concat(entry.wholeBytes).toString()), whole);
      assert.deepEqual(entry.whole(), whole);
      const later = entry.atRevision(123_456, 'DELETED');
      const { type, object: shown } = JSON.parse(later.wholeFrame('DELETED').toString());
      assert.deepEqual([type, shown.metadata.managedFields], ['DELETED', whole.metadata.managedFields]);
      // A write that omits managed fields preserves the stored ones.
      const kept = CacheEntry.fromStored('x', 8, encodeForStore(entry.copy(), entry), 'MODIFIED');
      assert.deepEqual(kept.owners(), whole.metadata.managedFields);
    }),
  );
});
