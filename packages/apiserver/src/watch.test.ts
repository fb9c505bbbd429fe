import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { Harness } from './testing/harness.ts';

let api: Harness;
const CM = '/api/v1/namespaces/default/configmaps';

before(async () => {
  api = await Harness.start();
});
after(() => api.stop());

/** Starts a watch and collects its frames as `TYPE name`. */
async function watch(line: string, headers: Record<string, string> = {}) {
  const response = await api.raw(line, { headers });
  assert.equal(response.kind, 'watch');
  if (response.kind !== 'watch') throw new Error('no watch');
  const seen: string[] = [];
  // oxlint-disable-next-line typescript/no-explicit-any -- objects of all kinds
  const objects: any[] = [];
  const pump = async (): Promise<void> => {
    for (;;) {
      const batch = response.watcher.take();
      for (const event of batch) {
        const { type, object } = JSON.parse(Buffer.from(response.encoder.frame(event)).toString());
        seen.push(`${type} ${object.metadata?.name ?? object.kind}`);
        objects.push(object);
      }
      if (batch.length === 0 && response.watcher.ended !== undefined) return;
      if (batch.length === 0) await response.watcher.wait();
    }
  };
  const done = pump();
  return { seen, objects, stop: () => (response.watcher.close('stopped'), done) };
}

test("CACHE-3 a watch that starts at a list's resourceVersion misses no events", async () => {
  const list = await api.ask(`GET ${CM}`);
  await api.make(CM, { metadata: { name: 'w1' } });
  const events = await watch(`GET ${CM}?watch=true&resourceVersion=${list.json.metadata.resourceVersion}`);
  await api.ask(`PATCH ${CM}/w1`, { body: { data: { a: 'b' } }, type: 'application/merge-patch+json' });
  await api.ask(`DELETE ${CM}/w1`);
  await eventually('three events', () => events.seen.length === 3);
  assert.deepEqual(events.seen, ['ADDED w1', 'MODIFIED w1', 'DELETED w1']);
  const versions = events.objects.map((o) => Number(o.metadata.resourceVersion));
  assert.deepEqual(
    versions,
    versions.toSorted((a, b) => a - b),
  );
  await events.stop();
});

test('CACHE-3 a watch from a version older than the history sends an ERROR event and ends', async () => {
  const late = await Harness.start({ store: api.store });
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';
  for (const headers of [{}, { accept }]) {
    const response = await late.raw(`GET ${CM}?watch=true&resourceVersion=2`, { headers });
    if (response.kind !== 'watch') throw new Error('no watch');
    assert.equal(response.code, 200);
    const frames = response.watcher
      .take()
      .map((event) => JSON.parse(Buffer.from(response.encoder.frame(event)).toString()));
    assert.equal(frames.length, 1);
    assert.equal(frames[0].type, 'ERROR');
    const { kind, code, reason, message } = frames[0].object;
    assert.deepEqual({ kind, code, reason }, { kind: 'Status', code: 410, reason: 'Expired' });
    assert.match(message, /^too old resource version: 2 \(\d+\)$/);
    assert.notEqual(response.watcher.ended, undefined);
  }
  await late.stop();
});

test('any value of the watch parameter except 0 and false starts a watch', async () => {
  for (const [text, kind] of [
    ['watch=True', 'watch'],
    ['watch=1', 'watch'],
    ['watch', 'watch'],
    ['watch=yes', 'watch'],
    ['watch=False', 'body'],
    ['watch=0', 'body'],
  ] as const) {
    const response = await api.raw(`GET ${CM}?${text}`);
    assert.equal(response.kind, kind, text);
    if (response.kind === 'watch') response.watcher.close('stopped');
  }
});

test('sendInitialEvents sends the existing objects, followed by a bookmark', async () => {
  await api.make(CM, { metadata: { name: 's1', labels: { set: 'initial' } } });
  const query =
    'watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&labelSelector=set%3Dinitial';
  const events = await watch(`GET ${CM}?${query}`);
  await eventually('bookmark', () => events.seen.length === 2);
  assert.deepEqual(events.seen, ['ADDED s1', 'BOOKMARK ConfigMap']);
  assert.deepEqual(events.objects[1].metadata.annotations, { 'k8s.io/initial-events-end': 'true' });
  await events.stop();
  assert.equal((await api.ask(`GET ${CM}?watch=true&sendInitialEvents=true`)).code, 422);
  const plain = await watch(`GET ${CM}?${query.replace('&allowWatchBookmarks=true', '')}`);
  await eventually('the object', () => plain.seen.length === 1);
  await plain.stop();
  assert.deepEqual(plain.seen, ['ADDED s1'], 'without bookmarks none ends the initial events');
});

test('a filtered watch sees only matching objects, and gets a DELETED event when an object stops matching', async () => {
  await api.make(CM, { metadata: { name: 'l1', labels: { color: 'red' } } });
  const red = await watch(`GET ${CM}?watch=true&labelSelector=color%3Dred`);
  const one = await watch(`GET ${CM}?watch=true&fieldSelector=metadata.name%3Dl1`);
  const recolor = (color: string) =>
    api.ask(`PATCH ${CM}/l1`, {
      body: { metadata: { labels: { color } } },
      type: 'application/merge-patch+json',
    });
  await recolor('green');
  await recolor('red');
  await api.make(CM, { metadata: { name: 'l2', labels: { color: 'blue' } } });
  await eventually('events', () => red.seen.length === 3 && one.seen.length === 3);
  assert.deepEqual(red.seen, ['ADDED l1', 'DELETED l1', 'ADDED l1']);
  assert.deepEqual(one.seen, ['ADDED l1', 'MODIFIED l1', 'MODIFIED l1']);
  await red.stop();
  await one.stop();
});

test('a table watch sends one-row tables, with columns only in the first', async () => {
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json';
  await api.make(CM, { metadata: { name: 't1', labels: { set: 'table' } } });
  const events = await watch(`GET ${CM}?watch=true&labelSelector=set%3Dtable`, { accept });
  await api.make(CM, { metadata: { name: 't2', labels: { set: 'table' } } });
  await eventually('two tables', () => events.objects.length === 2);
  assert.equal(events.objects[0].columnDefinitions[0].name, 'Name');
  assert.equal(events.objects[1].columnDefinitions, null);
  assert.deepEqual(
    events.objects.map((t) => t.rows[0].cells[0]),
    ['t1', 't2'],
  );
  await events.stop();
});

test('in a Table watch, the bookmark after the initial events is a row annotated k8s.io/initial-events-end', async () => {
  const query =
    'watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&labelSelector=none';
  const kinds = { Metadata: 'PartialObjectMetadata', None: 'PartialObjectMetadata', Object: 'ConfigMap' };
  for (const [include, kind] of Object.entries(kinds)) {
    const events = await watch(`GET ${CM}?${query}&includeObject=${include}`, {
      accept: 'application/json;as=Table;v=v1;g=meta.k8s.io',
    });
    await eventually('bookmark', () => events.seen.length === 1);
    await events.stop();
    const [{ rows, columnDefinitions }] = events.objects;
    assert.deepEqual(
      [rows.length, rows[0].cells.length, rows[0].object.kind],
      [1, columnDefinitions.length, kind],
    );
    assert.deepEqual(rows[0].object.metadata.annotations, { 'k8s.io/initial-events-end': 'true' });
  }
});

test('a watch that prefers YAML gets whole objects as JSON, and one that accepts only YAML is rejected', async () => {
  await api.make(CM, { metadata: { name: 'whole' }, data: { a: 'b' } });
  const line = `GET ${CM}?watch=true&fieldSelector=metadata.name=whole`;
  assert.equal((await api.ask(line, { headers: { accept: 'application/yaml' } })).code, 406);
  const events = await watch(line, { accept: 'application/yaml, application/json' });
  await eventually('one event', () => events.seen.length === 1);
  await events.stop();
  assert.deepEqual([events.objects[0].kind, events.objects[0].data], ['ConfigMap', { a: 'b' }]);
});
