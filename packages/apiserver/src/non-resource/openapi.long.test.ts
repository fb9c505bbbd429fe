import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { gunzipSync } from 'node:zlib';
import { wholeBody } from '../core/large-body.ts';
import type { ApiResponse } from '../request/messages.ts';
import { Harness } from '../testing/harness.ts';

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
const PROTOBUF = 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf';
const DEFINITIONS = 300;
const FIELDS = 40;
const LAST = `apis/g${DEFINITIONS - 1}.example.com/v1`;
/**
 * The longest time for which the event loop may be blocked. Building one piece of an OpenAPI document takes
 * far less time than this, and building the whole document takes far more.
 */
const TURN_MS_MAX = 200;

let api: Harness;
before(async () => {
  api = await Harness.start();
  for (let i = 0; i < DEFINITIONS; i += 1) await api.make(CRDS, definition(i));
  while ((await api.ask('GET /openapi/v3')).json.paths[LAST] === undefined) await setTimeout(20);
});
after(() => api.stop());

/**
 * Runs `work` and returns the longest time, in milliseconds, that the event loop was blocked. Measures only
 * this thread's CPU time, so other processes do not affect the result.
 */
async function longestTurn(work: () => Promise<void>): Promise<number> {
  let longest = 0;
  let last = process.threadCpuUsage();
  let isOver = false;
  const look = (): void => {
    const { user, system } = process.threadCpuUsage(last);
    longest = Math.max(longest, (user + system) / 1000);
    last = process.threadCpuUsage();
    if (!isOver) setImmediate(look);
  };
  setImmediate(look);
  await work();
  isOver = true;
  look();
  return longest;
}

function definition(i: number): object {
  const names = { plural: `things${i}`, kind: `Thing${i}` };
  const field = { type: 'string', description: 'What this field is for, in a sentence of the usual length.' };
  const properties = Object.fromEntries(Array.from({ length: FIELDS }, (_, at) => [`field${at}`, field]));
  const schema = {
    openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } },
  };
  const versions = [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }];
  return {
    metadata: { name: `${names.plural}.g${i}.example.com` },
    spec: { group: `g${i}.example.com`, scope: 'Namespaced', names, versions },
  };
}

test('a CRD that is deleted while the document is being built leaves no dangling references', async () => {
  const gone = api.ask(`DELETE ${CRDS}/things0.g0.example.com`);
  const { text, json } = await api.ask('GET /openapi/v2');
  assert.equal((await gone).code, 200);
  for (const [, target = ''] of text.matchAll(/"\$ref":"#\/definitions\/([^"]+)"/g))
    assert.ok(target in json.definitions, target);
  while ((await api.ask('GET /openapi/v2')).text.includes('g0.example.com')) await setTimeout(20);
});

test('building the OpenAPI documents for hundreds of CRDs does not block the event loop', async () => {
  for (const [path, accept] of [['v3'], ['v2'], ['v2', PROTOBUF]]) {
    let response: ApiResponse | undefined;
    const took = await longestTurn(async () => {
      response = await api.raw(`GET /openapi/${path}`, { headers: accept === undefined ? {} : { accept } });
    });
    assert.ok(response?.kind === 'body' && Buffer.from(wholeBody(response.body)).includes(LAST), path);
    assert.ok(took < TURN_MS_MAX, `${path} ${accept}: ${took} ms`);
  }
});

test('the document is gzipped if the client accepts gzip, even when it is served from the cache', async () => {
  const { text } = await api.ask('GET /openapi/v2');
  for (const _ of ['new', 'kept']) {
    const response = await api.raw('GET /openapi/v2', { headers: { 'accept-encoding': 'gzip' } });
    assert.ok(response.kind === 'body' && response.headers['content-encoding'] === 'gzip');
    const zipped = wholeBody(response.body);
    assert.ok(zipped.length * 5 < text.length);
    assert.equal(gunzipSync(zipped).toString(), text);
  }
});

test('a request with the current ETag gets 304 until the document changes', async () => {
  const paths = ['/openapi/v3', `/openapi/v3/${LAST}`, '/openapi/v2'];
  const ask = (path: string, etag = '') => api.ask(`GET ${path}`, { headers: { 'if-none-match': etag } });
  const tags = await Promise.all(paths.map(async (path) => (await ask(path)).headers['etag'] ?? ''));
  for (const [i, path] of paths.entries()) {
    const { code, text, headers } = await ask(path, tags[i]);
    assert.deepEqual([code, text, headers['etag']], [304, '', tags[i]], path);
  }
  await api.make(CRDS, definition(DEFINITIONS));
  const added = `apis/g${DEFINITIONS}.example.com/v1`;
  while ((await api.ask('GET /openapi/v3')).json.paths[added] === undefined) await setTimeout(20);
  const codes = await Promise.all(paths.map(async (path, i) => (await ask(path, tags[i])).code));
  assert.deepEqual(codes, [200, 304, 200]);
});
