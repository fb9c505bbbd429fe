import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeList, KubeObject } from '@kubelab/api';
import { objectOfProtobuf } from '@kubelab/api/server';
import { wholeBody } from '../core/large-body.ts';
import { Harness } from '../testing/harness.ts';

const MAPS = '/api/v1/namespaces/a/configmaps';
const [FIRST, MIDDLE, END] = ['0x0000000000000000', '0x8000000000000000', '0x10000000000000000'];
const range = (start: string, end: string, field = 'uid') =>
  `shardRange(object.metadata.${field}, '${start}', '${end}')`;
const of = (selector: string) => `${MAPS}?shardSelector=${encodeURIComponent(selector)}`;
const namesOf = ({ items }: KubeList<KubeObject>) => items.map(({ metadata }) => metadata.name);

test('shards divide the objects of lists, pages and watches', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('a');
  for (let i = 0; i < 40; i++) await api.make(MAPS, { metadata: { name: `c${i}` } });
  const all = namesOf((await api.ask(`GET ${MAPS}`)).json);

  const found: string[] = [];
  for (const selector of [range(FIRST, MIDDLE), range(MIDDLE, END)]) {
    const first = (await api.ask(`GET ${of(selector)}&limit=2`)).json;
    const rest = (await api.ask(`GET ${of(selector)}&continue=${first.metadata.continue}`)).json;
    assert.deepEqual(
      [first.metadata.shardInfo, first.metadata.remainingItemCount],
      [{ selector }, undefined],
    );
    const names = [...namesOf(first), ...namesOf(rest)];
    found.push(...names);

    const watch = await api.raw(`GET ${of(selector)}&watch=1`);
    assert.ok(watch.kind === 'watch');
    assert.deepEqual(
      watch.watcher.take().map((event) => 'entry' in event && event.entry.name),
      names,
    );
  }
  assert.deepEqual(found.toSorted(), all);

  // This is the published FNV-1a hash of "a".
  const exact = range('0xaf63dc4c8601ec8c', '0xaf63dc4c8601ec8d', 'namespace');
  const selector = `${range(FIRST, MIDDLE, 'namespace')} || ${exact}`;
  const headers = { accept: 'application/vnd.kubernetes.protobuf' };
  const response = await api.raw(`GET ${of(`(${selector.replaceAll("'", '"')})`)}`, { headers });
  assert.ok(response.kind === 'body');
  const list = objectOfProtobuf(wholeBody(response.body)) as KubeList<KubeObject>;
  assert.deepEqual([namesOf(list), list.metadata.shardInfo], [all, { selector }]);

  for (const invalid of [
    '(',
    'true',
    range(MIDDLE, MIDDLE),
    range('0x0', END),
    range(FIRST, END, 'name'),
    `${range(FIRST, END)} || ${exact}`,
    `${exact} && ${exact}`,
  ])
    assert.match((await api.ask(`GET ${of(invalid)}`)).json.message, /^invalid shard selector: /);
});

test('a shard selector is ignored if the feature gate is off', async (t) => {
  const api = await Harness.start({ flags: { 'feature-gates': 'ShardedListAndWatch=false' } });
  t.after(() => api.stop());
  const { code, json } = await api.ask(`GET ${of('(')}`);
  assert.deepEqual([code, json.metadata.shardInfo], [200, undefined]);
});
