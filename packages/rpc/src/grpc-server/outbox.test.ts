import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Outbox } from './outbox.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('the first response is sent immediately, and later ones are batched until the event loop iteration ends', async () => {
  const outbox = new Outbox();
  const sent: string[] = [];
  const add = (name: string): void => outbox.add({ flush: () => sent.push(name) });
  add('a');
  assert.deepEqual(sent, ['a']);
  add('b');
  add('c');
  assert.deepEqual(sent, ['a']);
  await turn();
  assert.deepEqual(sent, ['a', 'b', 'c']);
  add('d');
  assert.deepEqual(sent, ['a', 'b', 'c'], 'the previous iteration was busy');
  await turn();
  assert.deepEqual(sent, ['a', 'b', 'c', 'd']);
  add('e');
  assert.deepEqual(sent, ['a', 'b', 'c', 'd', 'e']);
});
