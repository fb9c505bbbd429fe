import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import type { TestStore } from '@kubelab/rpc/testing';
import { isEtcd34, targets } from '../testing/targets.ts';

const FOO = '"key":"Zm9v"';

/**
 * The path and body of each request. The requests are sent in this order, both to the installed etcd and to
 * etcd-lite.
 */
const REQUESTS: readonly (readonly [path: string, body: string])[] = [
  ['kv/range', `{${FOO}}`],
  ['kv/put', `{${FOO},"value":"YmFy"}`],
  ['kv/put', `{${FOO},"value":"YmF6","prev_kv":true}`],
  ['kv/put', '{"key":"Zm9vMg==","value":"PDM+Jg=="}'],
  ['kv/range', `{${FOO}}`],
  ['kv/range', `{${FOO},"range_end":"Zm9w","sort_order":"DESCEND","sort_target":"KEY"}`],
  ['kv/range', `{${FOO},"rangeEnd":"Zm9w","limit":"1"}`],
  ['kv/range', `{${FOO},"range_end":"Zm9w","count_only":true}`],
  ['kv/range', `{${FOO},"revision":2,"keys_only":true}`],
  ['kv/range', `{${FOO},"revision":99}`],
  ['kv/range', `{${FOO},"bogus":{"a":[1,{"b":null}]}}`],
  ['kv/range', ''],
  ['kv/range', 'null'],
  ['kv/range', '{} x'],
  ['kv/range', 'xx'],
  ['kv/range', '{"key"'],
  ['kv/range', '{"key":"!!"}'],
  ['kv/range', '{"key":"Zg"}'],
  ['kv/range', '{"key":1}'],
  ['kv/range', '[1]'],
  ['kv/range', `{${FOO},"revision":"abc"}`],
  ['kv/range', `{${FOO},"revision":1.5}`],
  ['kv/range', `{${FOO},"sort_order":"FOO"}`],
  ['kv/range', `{${FOO},"serializable":"true"}`],
  [
    'kv/txn',
    `{"compare":[{${FOO},"target":"MOD","mod_revision":"3"}],"success":[{"requestPut":{${FOO},"value":"cXV4"}},{"request_range":{${FOO}}}],"failure":[{"request_range":{${FOO}}}]}`,
  ],
  [
    'kv/txn',
    `{"compare":[{${FOO},"result":"GREATER","target":"VERSION","version":"9"}],"failure":[{"request_delete_range":{"key":"Zm9vMg==","prev_kv":true}}]}`,
  ],
  ['kv/txn', '{}'],
  ['kv/txn', '{"compare":{}}'],
  ['kv/deleterange', `{${FOO},"prev_kv":true}`],
  ['kv/deleterange', '{"key":"bm9uZQ=="}'],
  ['kv/put', '{"key":"bGVhc2Vk","lease":"7"}'],
  ['lease/grant', '{"TTL":"1000","ID":"7"}'],
  ['lease/grant', '{"TTL":1000,"ID":7}'],
  ['kv/put', '{"key":"bGVhc2Vk","lease":"7"}'],
  ['kv/range', '{"key":"bGVhc2Vk"}'],
  ['lease/timetolive', '{"ID":"7","keys":true}'],
  ['kv/lease/timetolive', '{"ID":"8"}'],
  ['lease/keepalive', '{"ID":"7"}'],
  ['lease/keepalive', '{"ID":"7"}{"ID":"8"}'],
  ['lease/leases', '{}'],
  ['kv/lease/leases', ''],
  ['lease/revoke', '{"ID":"7"}'],
  ['kv/lease/revoke', '{"ID":"7"}'],
  ['kv/compaction', '{"revision":"3"}'],
  ['kv/compaction', '{"revision":"3"}'],
  ['kv/range', `{${FOO},"revision":2}`],
  ['cluster/member/list', '{}'],
  ['cluster/member/promote', '{"ID":"1"}'],
  ['cluster/member/remove', '{"ID":"1"}'],
  ['maintenance/alarm', '{}'],
  ['maintenance/alarm', '{"action":"ACTIVATE","memberID":"1","alarm":"NOSPACE"}'],
  ['kv/put', `{${FOO}}`],
  ['maintenance/alarm', '{"action":"DEACTIVATE","memberID":"1","alarm":"NOSPACE"}'],
  ['maintenance/defragment', '{}'],
  ['maintenance/transfer-leadership', '{"targetID":"1"}'],
  ['auth/enable', '{}'],
  ['auth/user/add', '{"name":"ann","password":"a"}'],
  ['auth/user/add', '{"name":"ann","password":"a"}'],
  ['auth/user/list', '{}'],
  ['auth/role/add', '{"name":"reader"}'],
  ['auth/role/grant', '{"name":"reader","perm":{"permType":"READ","key":"YQ==","range_end":"Yg=="}}'],
  ['auth/role/get', '{"role":"reader"}'],
  ['auth/user/grant', '{"user":"ann","role":"reader"}'],
  ['auth/user/get', '{"name":"ann"}'],
  ['auth/user/get', '{"name":"bob"}'],
  ['auth/authenticate', '{"name":"ann","password":"a"}'],
  ['kv/nothing', '{}'],
];

/**
 * Request bodies that etcd 3.5 parses differently from etcd 3.4 and etcd-lite. Version 3.5 uses another JSON
 * library, which accepts base64 without padding, ignores unknown enum names, and rejects null.
 */
const READ_OTHERWISE = new Set(['null', '{"key":"Zg"}', `{${FOO},"sort_order":"FOO"}`]);

interface Answer {
  readonly status: number;
  readonly type: string | null;
  readonly body: string;
}

async function post(store: TestStore, path: string, body: string, init: RequestInit = {}): Promise<Answer> {
  const response = await fetch(`${must(store.endpoints[0], 'endpoint')}${path}`, {
    method: 'POST',
    body,
    ...init,
  });
  const text = await response.text();
  return { status: response.status, type: response.headers.get('content-type'), body: masked(text) };
}

/**
 * Normalizes a response for comparison, ignoring whitespace. In etcd 3.5, errors from the JSON library have
 * different messages and fewer fields.
 */
function meaningOf({ status, body }: Answer): unknown {
  if (status === 200)
    return body.split('\n').map((line) => (line === '' ? '' : (JSON.parse(line) as unknown)));
  const { code, message } = body.startsWith('{') ? (JSON.parse(body) as Record<string, unknown>) : {};
  return String(message).startsWith('etcdserver: ') ? { code, message } : 'refused';
}

function withoutHeader(json: string): string {
  return json.replace(/"header":\{[^}]*\},?/, '');
}

/** Replaces the parts that differ between clusters. */
function masked(text: string): string {
  return text
    .replaceAll(/"(cluster_id|member_id|raft_term)":"\d+"/g, '"$1":"…"')
    .replaceAll(/("members":\[\{"ID":)"\d+"/g, '$1"…"')
    .replaceAll(/127\.0\.0\.1:\d+/g, 'host');
}

suite('the JSON gateway', { concurrency: false }, () => {
  const both = targets.every(({ skip }) => skip === false);

  test("the JSON gateway's responses match etcd's, except for IDs", {
    skip: !both && 'no etcd here',
  }, async () => {
    const stores: TestStore[] = [];
    try {
      for (const target of targets) stores.push(await target.start());
      const [real, ours] = stores;
      assert.ok(real !== undefined && ours !== undefined);
      for (const [path, body] of REQUESTS) {
        const expected = await post(real, `/v3/${path}`, body);
        const actual = await post(ours, `/v3/${path}`, body);
        if (!isEtcd34) {
          if (!READ_OTHERWISE.has(body))
            assert.deepEqual(meaningOf(actual), meaningOf(expected), `${path} ${body}`);
          continue;
        }
        // etcd 3.5 includes a header in these responses, but etcd 3.4 does not.
        if (path === 'maintenance/alarm') Object.assign(actual, { body: withoutHeader(actual.body) });
        assert.deepEqual(actual, expected, `${path} ${body}`);
      }
      // Skip the remaining checks for etcd 3.5, because it responds to unsupported HTTP methods with 501.
      if (!isEtcd34) return;
      const odd: readonly (readonly [string, RequestInit])[] = [
        ['/v3/kv/range', { method: 'GET' }],
        ['/v3/kv/range', { method: 'OPTIONS' }],
        ['/v3/nothing', { method: 'GET' }],
        ['/v3beta/kv/range', { method: 'POST', body: `{${FOO}}` }],
        ['/nothing', { method: 'GET' }],
        ['/health', { method: 'POST' }],
        ['/version', { method: 'PUT' }],
      ];
      for (const [path, init] of odd) {
        const answers: unknown[] = await Promise.all(
          stores.map(async ({ endpoints: [endpoint] }) => {
            const response = await fetch(`${endpoint}${path}`, init);
            const { status, headers } = response;
            const names = ['allow', 'content-type', 'access-control-allow-origin', 'x-content-type-options'];
            return {
              status,
              headers: names.map((name) => headers.get(name)),
              body: masked(await response.text()),
            };
          }),
        );
        assert.deepEqual(answers[1], answers[0], `${init.method} ${path}`);
      }
    } finally {
      for (const store of stores) await store.stop();
    }
  });

  for (const target of targets) {
    test(`streams a watch as one result per line until the client disconnects: ${target.name}`, {
      skip: target.skip,
    }, async () => {
      const store = await target.start();
      try {
        const leave = new AbortController();
        const response = await fetch(`${store.endpoints[0]}/v3/watch`, {
          method: 'POST',
          body: `{"create_request":{${FOO}}}`,
          signal: leave.signal,
        });
        const lines = linesOf(must(response.body, 'body'));
        const next = async (): Promise<Record<string, unknown>> => (await lines.next()).value?.result ?? {};
        assert.equal((await next())['created'], true);
        for (const value of ['YQ==', 'Yg==']) {
          await post(store, '/v3/kv/put', `{${FOO},"value":"${value}"}`);
          const [event] = (await next())['events'] as { kv: { value: string } }[];
          assert.equal(event?.kv.value, value);
        }
        leave.abort();
        assert.equal((await post(store, '/v3/kv/range', `{${FOO}}`)).status, 200);
      } finally {
        await store.stop();
      }
    });

    test(`the HTTP gateway reads the token from the Authorization header: ${target.name}`, {
      skip: target.skip,
    }, async () => {
      const store = await target.start();
      const ask = async (path: string, body: object, token?: string): Promise<Record<string, unknown>> => {
        const headers = token === undefined ? {} : { headers: { authorization: token } };
        return JSON.parse((await post(store, `/v3/${path}`, JSON.stringify(body), headers)).body) as Record<
          string,
          unknown
        >;
      };
      try {
        await ask('auth/user/add', { name: 'root', password: 'secret' });
        await ask('auth/role/add', { name: 'root' });
        await ask('auth/user/grant', { user: 'root', role: 'root' });
        await ask('auth/enable', {});
        assert.equal((await ask('kv/range', { key: 'Zm9v' }))['message'], 'etcdserver: user name is empty');
        assert.equal(
          (await ask('kv/range', { key: 'Zm9v' }, 'nobody'))['message'],
          'etcdserver: invalid auth token',
        );
        const { token } = await ask('auth/authenticate', { name: 'root', password: 'secret' });
        assert.equal(typeof token, 'string');
        assert.notEqual((await ask('kv/put', { key: 'Zm9v' }, String(token)))['header'], undefined);
      } finally {
        await store.stop();
      }
    });
  }
});

async function* linesOf(
  body: ReadableStream<Uint8Array>,
): AsyncGenerator<{ result?: Record<string, unknown> }, undefined> {
  let rest = '';
  for await (const piece of body) {
    const lines = (rest + Buffer.from(piece).toString()).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line) as { result?: Record<string, unknown> };
  }
  return undefined;
}
