import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resizeMessage } from './resize.ts';

const metadata = { name: 'p', uid: 'u', resourceVersion: '1', creationTimestamp: '' };

test('a resize event lists the resources, the generation and any error', () => {
  const containers = [{ name: 'a', image: 'web', resources: { requests: { cpu: '1' } } }, { name: 'b' }];
  assert.equal(
    resizeMessage('error', { metadata: { ...metadata, generation: 2 }, spec: { containers } }, 'no room'),
    'Pod resize error: {"containers":[{"name":"a","resources":{"requests":{"cpu":"1"}}},' +
      '{"name":"b","resources":{}}],"generation":2,"error":"no room"}',
  );
});
