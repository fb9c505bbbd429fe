import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError, realClock, silentLogger } from '@kubelab/component-base';
import { takeInternalErrors } from '@kubelab/component-base/testing';
import type { KubeWatchStream } from '@kubelab/rpc';
import { Harness } from '../testing/harness.ts';
import { WatchStreamServer } from './watch-stream.ts';

test('SERVE-1 a watch whose event cannot be encoded is closed with an error', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const { pipeline } = api.server;
  const response = await api.raw('GET /api/v1/namespaces?watch=1');
  assert.equal(response.kind, 'watch');
  t.mock.method(pipeline, 'handle', () => Promise.resolve(response));
  t.mock.method(response.encoder, 'object', () => {
    throw new AssertionError('ENCODE-1');
  });
  const written = Promise.withResolvers<{ type: string; object: Uint8Array }>();
  const stream = {
    onMessage: (take: (request: object) => void) => take({ start: { id: 1, path: '/', query: '' } }),
    write: written.resolve,
    ended: written.promise,
  } as unknown as KubeWatchStream;
  const requestFor = () => api.request('GET /');
  await new WatchStreamServer({ stream, pipeline, clock: realClock, log: silentLogger, requestFor }).serve();
  const { type, object } = await written.promise;
  assert.deepEqual([type, JSON.parse(Buffer.from(object).toString()).code], ['CLOSED', 500]);
  assert.equal(takeInternalErrors(/ENCODE-1/).length, 1);
});
