import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { type Answer, Harness } from './testing/harness.ts';

let api: Harness;
const CM = '/api/v1/namespaces/default/configmaps';

before(async () => {
  api = await Harness.start();
});
after(() => api.stop());

const names = (answer: Answer) =>
  answer.json.items.map((item: { metadata: { name: string } }) => item.metadata.name);
const versionOf = (answer: Answer): string => answer.json.metadata.resourceVersion;

test('a list with resourceVersionMatch=Exact returns that version, from the cache or from etcd', async () => {
  await api.make(CM, { metadata: { name: 'a1' } });
  await api.make(CM, { metadata: { name: 'a2' } });
  const then = versionOf(await api.ask(`GET ${CM}`));
  const exact = `GET ${CM}?resourceVersion=${then}&resourceVersionMatch=Exact`;
  assert.deepEqual(names(await api.ask(exact)), ['a1', 'a2']);
  await api.ask(`DELETE ${CM}/a1`);
  await api.make(CM, { metadata: { name: 'a3' } });
  const old = await api.ask(exact);
  assert.deepEqual(names(old), ['a1', 'a2']);
  assert.equal(versionOf(old), then);
  // A paginated request for a given version uses exactly that version, even without `resourceVersionMatch`.
  const page = await api.ask(`GET ${CM}?resourceVersion=${then}&limit=1`);
  assert.deepEqual([names(page), versionOf(page)], [['a1'], then]);
  const rest = await api.ask(`GET ${CM}?continue=${page.json.metadata.continue}`);
  assert.deepEqual([names(rest), versionOf(rest)], [['a2'], then]);
});

test('a continue token cannot be combined with a resourceVersion', async () => {
  const page = await api.ask(`GET ${CM}?limit=1`);
  const refused = await api.ask(`GET ${CM}?continue=${page.json.metadata.continue}&resourceVersion=5`);
  assert.equal(refused.code, 400);
  assert.equal(refused.json.message, 'specifying resource version is not allowed when using continue');
});

test('after a compaction, a paginated list can resume with the continue token from the 410 response', async () => {
  for (const name of ['b1', 'b2', 'b3']) await api.make(CM, { metadata: { name } });
  const page = await api.ask(`GET ${CM}?limit=1&fieldSelector=metadata.name!%3Da2`);
  await api.make(CM, { metadata: { name: 'b4' } });
  // Do a linearizable read, so that the cache catches up with the last write.
  await api.ask(`GET ${CM}`);
  api.store.compactedRevision = api.store.revision;
  const expired = await api.ask(`GET ${CM}?limit=2&continue=${page.json.metadata.continue}`);
  assert.equal(expired.code, 410);
  assert.equal(expired.json.reason, 'Expired');
  assert.match(expired.json.message, /use the continue token in this response/);
  const next = await api.ask(`GET ${CM}?limit=2&continue=${expired.json.metadata.continue}`);
  assert.deepEqual(names(next), ['b1', 'b2']);
  const last = await api.ask(`GET ${CM}?limit=9&continue=${next.json.metadata.continue}`);
  assert.deepEqual(names(last), ['b3', 'b4'], 'created meanwhile, and shown');
  const exact = await api.ask(`GET ${CM}?resourceVersion=${versionOf(page)}&resourceVersionMatch=Exact`);
  assert.deepEqual(
    [exact.code, exact.json.message],
    [410, 'The resourceVersion for the provided list is too old.'],
  );
});

test('listing at a compacted resourceVersion gives 410, even if the resource has not changed since', async () => {
  const page = await api.ask(`GET ${CM}?limit=1`);
  await api.namespace('unrelated');
  api.store.compactedRevision = api.store.revision;
  assert.equal((await api.ask(`GET ${CM}?continue=${page.json.metadata.continue}`)).code, 410);
  const exact = await api.ask(`GET ${CM}?resourceVersion=${versionOf(page)}&resourceVersionMatch=Exact`);
  assert.equal(exact.code, 410);
});

test('a continue token gets 410 five minutes after the first page, even if etcd has not been compacted', async (t) => {
  let aheadMs = 0;
  const own = await Harness.start({ clock: { ...realClock, now: () => realClock.now() + aheadMs } });
  t.after(() => own.stop());
  for (const name of ['a', 'b', 'c', 'd']) await own.make(CM, { metadata: { name } });
  const next = (answer: Answer) => own.ask(`GET ${CM}?limit=1&continue=${answer.json.metadata.continue}`);
  const first = await own.ask(`GET ${CM}?limit=1`);
  aheadMs = 240_000;
  const second = await next(first);
  assert.deepEqual(names(second), ['b']);
  aheadMs = 301_000;
  const expired = await next(second);
  assert.equal(expired.code, 410);
  const third = await next(expired);
  assert.deepEqual([names(third), names(await next(third))], [['c'], ['d']]);
  const exact = await own.ask(`GET ${CM}?resourceVersion=${versionOf(first)}&resourceVersionMatch=Exact`);
  assert.equal(exact.code, 200, 'the history is still there');
});
