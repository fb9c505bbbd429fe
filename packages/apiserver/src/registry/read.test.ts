import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Namespace } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import { served } from '../objects/lookup.ts';
import { Objects } from '../objects/objects.ts';
import { Harness } from '../testing/harness.ts';

const NAMESPACES = '/api/v1/namespaces';
let api: Harness;
before(async () => {
  api = await Harness.start();
});
after(() => api.stop());

test('a list with resourceVersion=0 ignores its limit, unless the watch cache is turned off', async (t) => {
  const list = `GET ${NAMESPACES}?resourceVersion=0&limit=1`;
  assert.equal((await api.ask(list)).json.items.length, 4);
  const uncached = await Harness.start({ flags: { 'watch-cache': false } });
  t.after(() => uncached.stop());
  assert.equal((await uncached.ask(list)).json.items.length, 1);
});

test('invalid read options are rejected', async () => {
  const table = { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1' };
  for (const [query, message, headers = {}] of [
    ['/default?export=true', /no longer supported/],
    ['?resourceVersion=x', /resourceVersion: Invalid value: "x"/],
    ['?resourceVersion=5&continue=x', /continue key is not valid/],
    ['?includeObject=x', /includeObject: Invalid value: "x"/, table],
    ['', /only the following media types/, { accept: 'application/json;g=meta.k8s.io;v=v1' }],
  ] as const)
    assert.match((await api.ask(`GET ${NAMESPACES}${query}`, { headers })).json.message, message);
});

test("a table's rows have the whole metadata", async () => {
  const { metadata } = await api.make(NAMESPACES, { metadata: { name: 'a', labels: { a: 'b' } } });
  const headers = { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1' };
  assert.deepEqual(
    (await api.ask(`GET ${NAMESPACES}/a`, { headers })).json.rows[0].object.metadata,
    metadata,
  );
});

test('the rows of a v1beta1 table have v1beta1 metadata', async () => {
  const headers = { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1beta1' };
  const { json } = await api.ask(`GET ${NAMESPACES}`, { headers });
  assert.deepEqual(
    [json.apiVersion, json.rows[0].object.apiVersion],
    ['meta.k8s.io/v1beta1', 'meta.k8s.io/v1beta1'],
  );
});

test('many concurrent patches of one object all succeed', async () => {
  const patch = (_: unknown, index: number) =>
    api.ask(`PATCH ${NAMESPACES}/default`, {
      body: { metadata: { labels: { [`l${index}`]: '' } } },
      type: 'application/merge-patch+json',
    });
  const answers = await Promise.all(Array.from({ length: 60 }, patch));
  assert.deepEqual(new Set(answers.map(({ code }) => code)), new Set([200]));
});

test('concurrent updates of one object are retried one at a time, so each is computed at most twice', async () => {
  let attempts = 0;
  const update = (_: unknown, index: number) =>
    api.server.objects.update(served(Namespace), 'default', (current) => {
      attempts++;
      const object = must(current).copy();
      object.metadata.annotations = { last: `${index}` };
      return { type: 'put', object };
    });
  await Promise.all(Array.from({ length: 60 }, update));
  assert.ok(attempts > 60 && attempts <= 120, `${attempts} attempts`);
});

test('a watch ends after --min-request-timeout', async (t) => {
  const brief = await Harness.start({ flags: { 'min-request-timeout': 7 } });
  t.after(() => brief.stop());
  const response = await brief.raw(`GET ${NAMESPACES}?watch=true`);
  assert.ok(response.kind === 'watch' && response.timeoutMs >= 7000 && response.timeoutMs < 14_000);
});

test('indented JSON and YAML keep the digits of a 64-bit integer', async () => {
  const path = `/apis/apps/v1/namespaces/default/controllerrevisions`;
  await api.ask(`POST ${path}`, {
    bytes: Buffer.from('{"metadata":{"name":"a"},"revision":1,"data":{"big":9007199254740993}}'),
    type: 'application/json',
  });
  assert.match((await api.ask(`GET ${path}/a?pretty=true`)).text, /big": 9007199254740993/);
  assert.match(
    (await api.ask(`GET ${path}/a`, { headers: { accept: 'application/yaml' } })).text,
    /big: 9007199254740993/,
  );
});

test('the root path lists the API groups and versions', async () => {
  const { paths } = (await api.ask('GET /')).json;
  for (const path of ['/api/v1', '/apis/apps', '/apis/apps/v1']) assert.ok(paths.includes(path), path);
});

test('unsupported methods, paths and formats get the status codes of Kubernetes', async () => {
  assert.equal((await api.ask(`HEAD ${NAMESPACES}`)).code, 405);
  assert.equal((await api.ask(`GET ${NAMESPACES}/default/bindings/a`)).code, 404);
  assert.equal((await api.ask('GET /api', { headers: { accept: 'application' } })).code, 406);
});

test('later pages show the objects as they were at the first page, without reading them from etcd', async (t) => {
  const path = '/api/v1/namespaces/kube-public/configmaps';
  const make = (name: string, app = 'web') => api.make(path, { metadata: { name, labels: { app } } });
  const relabel = (name: string, app: string) =>
    api.ask(`PATCH ${path}/${name}`, {
      body: { metadata: { labels: { app } } },
      type: 'application/merge-patch+json',
    });
  const list = async (query = '') => (await api.ask(`GET ${path}?labelSelector=app%3Dweb${query}`)).json;
  for (const name of ['a', 'b', 'c', 'd', 'f']) await make(name);
  await make('g', 'other');
  const { items } = await list();
  const pages = [await list('&limit=2')];
  await api.ask(`DELETE ${path}/c`);
  await make('c');
  await api.ask(`DELETE ${path}/f`);
  await make('e');
  await relabel('d', 'other');
  await relabel('g', 'web');
  const ranges = t.mock.method(Objects.prototype, 'rangeAt');
  for (let next; (next = pages.at(-1).metadata.continue);)
    pages.push(await list(`&limit=2&continue=${next}`));
  assert.deepEqual(
    pages.flatMap((page) => page.items),
    items,
  );
  // Each page reads one key, to learn whether the revision has been compacted.
  for (const {
    arguments: [, { from, to }],
  } of ranges.mock.calls)
    assert.equal(to, `${from}\0`);
});

test('a table list has the same rows as the tables of its objects, with their managed fields', async () => {
  const headers = { accept: 'application/json;as=Table;g=meta.k8s.io;v=v1' };
  const { metadata } = await api.make(NAMESPACES, { metadata: { name: 'b', labels: { a: 'b' } } });
  const { rows } = (await api.ask(`GET ${NAMESPACES}`, { headers })).json;
  const single = (await api.ask(`GET ${NAMESPACES}/b`, { headers })).json.rows[0];
  const row = rows.find(({ cells }: { cells: string[] }) => cells[0] === 'b');
  assert.ok(metadata.managedFields.length > 0);
  // The last cell is the age.
  assert.deepEqual(
    { ...row, cells: row.cells.slice(0, -1) },
    { ...single, cells: single.cells.slice(0, -1) },
  );
});

test('an integer just beyond 64 bits is rejected in JSON and in YAML', async () => {
  const path = `/apis/apps/v1/namespaces/default/controllerrevisions`;
  const bytes = Buffer.from('{"metadata": {"name": "b"}, "revision": 9223372036854775808, "data": {}}');
  for (const [type, start] of [
    ['application/json', ''],
    ['application/yaml', '---\n'],
  ] as const)
    assert.equal(
      (await api.ask(`POST ${path}`, { bytes: Buffer.concat([Buffer.from(start), bytes]), type })).code,
      400,
      type,
    );
});
