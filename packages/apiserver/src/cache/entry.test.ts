import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spliceRevision } from './entry.ts';

test('an object that another program has stored is served unchanged, with its resourceVersion in its own metadata', () => {
  const metadata = { name: 'a' };
  for (const stored of [
    { kind: 'Thing', apiVersion: 'v1', metadata },
    { spec: { template: { metadata: { name: 'inner' } } }, metadata },
    { data: 'x'.repeat(1_000), metadata },
  ]) {
    const served = Buffer.concat(spliceRevision(Buffer.from(JSON.stringify(stored)), 7)).toString();
    assert.deepEqual(JSON.parse(served), { ...stored, metadata: { ...metadata, resourceVersion: '7' } });
  }
});
