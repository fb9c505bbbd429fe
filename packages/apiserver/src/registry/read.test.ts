import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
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
