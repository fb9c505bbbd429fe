import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Read } from '../why/kinds.ts';
import { accessQuestion, accountNotes } from './request.ts';

test('a kubectl command in place of a verb leads to its request', () => {
  const { notes } = accessQuestion(
    { verb: 'exec', target: 'pods', subresource: '', namespace: 'n' },
    { resources: [], allVersions: [], failures: [] },
  );
  assert.match(notes.join(), /create pods --subresource=exec/);
});

test('a misspelled or unqualified ServiceAccount gets a note', async () => {
  const read = ((path: string) =>
    Promise.resolve({ items: path.includes('/n/') ? [{ metadata: { name: 'reader' } }] : [] })) as Read;
  const notes = async (user: string, namespace = 'n') => (await accountNotes(user, namespace, read)).join();
  assert.match(await notes('reader'), /--as system:serviceaccount:n:reader/);
  assert.match(await notes('system:serviceaccount:n:readr'), /did you mean "reader"/);
  assert.equal(await notes('system:serviceaccount:n:reader', 'other'), '');
  assert.equal(await notes('student'), '');
});
