import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import type { ApiClient } from '@kubelab/lab/api';
import { marksPatch } from '@kubelab/lab/plan';
import type { WatchedNode } from '../core/stopping-nodes.ts';
import { keepMarks } from './nodes.ts';

const unmarked: WatchedNode = { metadata: { name: 'node-1' }, spec: {} };
const { metadata } = marksPatch(unmarked, {}) as { metadata: object };
const marked = { ...unmarked, metadata: { ...unmarked.metadata, ...metadata } };
const stopping = { ...marked, spec: { taints: [{ key: 'kubelab.dev/stopping', effect: 'NoSchedule' }] } };

const event = (type: string, object: object) => JSON.stringify({ type, object });

/** Returns whether the nodes are listed again after a line from the watch. */
async function listsAgain(listed: WatchedNode, line: string): Promise<boolean> {
  const clock = new FakeClock();
  let listCount = 0;
  let send: ((json: string) => void) | undefined;
  const api = {
    ask: async () => {
      listCount++;
      return { metadata: { resourceVersion: '1' }, items: [listed] };
    },
    watch: (_: string, on: Parameters<ApiClient['watch']>[1]) => {
      send = on.event;
      return { destroy: on.close };
    },
    close: () => undefined,
  } as unknown as ApiClient;
  const stop = keepMarks({ api, server: '', clock, log: silentLogger }, async () => ({}));
  await clock.advance(1);

  assert.ok(send);
  send(line);
  await clock.advance(5000);
  stop();
  return listCount > 1;
}

test('the nodes are listed again only after a change that may need a patch', async () => {
  assert.equal(await listsAgain(marked, event('MODIFIED', marked)), false);

  assert.equal(await listsAgain(marked, event('MODIFIED', unmarked)), true);
  assert.equal(await listsAgain(marked, event('MODIFIED', stopping)), true);
  assert.equal(await listsAgain(stopping, event('MODIFIED', marked)), true);
  assert.equal(await listsAgain(marked, event('ADDED', unmarked)), true);
  assert.equal(await listsAgain(marked, event('ERROR', { kind: 'Status', code: 410 })), true);
  assert.equal(await listsAgain(marked, event('MODIFIED', marked).slice(0, 20)), true);
});
