import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { realClock } from '@kubelab/component-base';
import { Harness, pod } from '../testing/harness.ts';
import { MemoryStore } from '../testing/memory-store.ts';

const NS = '/api/v1/namespaces/team';

/** Creates a quota with the status that its controller would write. */
async function quota(
  api: Harness,
  name: string,
  hard: object,
  used: object,
  spec: object = {},
): Promise<void> {
  const made = await api.make(`${NS}/resourcequotas`, { metadata: { name }, spec: { hard, ...spec } });
  const body = { ...made, status: { hard, used } };
  const { code, text } = await api.ask(`PUT ${NS}/resourcequotas/${name}/status`, { body });
  assert.equal(code, 200, text);
  // This linearizable read ensures that the server's cache contains the quota.
  await api.ask(`GET ${NS}/resourcequotas`);
}

const usedOf = async (api: Harness, name: string) =>
  (await api.ask(`GET ${NS}/resourcequotas/${name}`)).json.status.used;

test('QUOTA-1 concurrent creates on two API servers never exceed the quota', async (t) => {
  const store = new MemoryStore();
  const servers = [await Harness.start({ store }), await Harness.start({ store })] as const;
  t.after(() => Promise.all(servers.map((server) => server.stop())));
  await servers[0].namespace('team');
  await quota(servers[0], 'pods', { pods: '7' }, { pods: '0' });
  const answers = await Promise.all(
    Array.from({ length: 30 }, (_, index) =>
      servers[index % 2 === 0 ? 0 : 1].ask(`POST ${NS}/pods`, { body: pod(`p${index}`) }),
    ),
  );
  const made = answers.filter(({ code }) => code === 201).length;
  assert.equal(made, 7);
  assert.deepEqual(await usedOf(servers[0], 'pods'), { pods: '7' });
  const refused = answers.find(({ code }) => code === 403);
  assert.match(
    refused?.json.message,
    /exceeded quota: pods, requested: pods=1, used: pods=7, limited: pods=7/,
  );
});

test('a quota requires pods to specify the resources that it limits, and does not count rejected or dry-run writes', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('team');
  const zero = { 'requests.memory': '0', 'count/configmaps': '0' };
  await quota(api, 'all', { 'requests.memory': '1Gi', 'count/configmaps': '1' }, zero);
  await quota(api, 'best-effort', { pods: '0' }, { pods: '0' }, { scopes: ['BestEffort'] });
  const asking = (memory: string) => ({
    containers: [{ name: 'c', image: 'x', resources: { requests: { memory } } }],
  });

  const silent = await api.ask(`POST ${NS}/pods`, { body: pod('silent') });
  assert.match(silent.json.message, /failed quota: all: must specify requests.memory for: c/);
  await api.make(`${NS}/pods?dryRun=All`, pod('dry', asking('512Mi')));
  await api.make(`${NS}/pods`, pod('a', asking('512Mi')));
  assert.equal((await api.ask(`POST ${NS}/pods`, { body: pod('a', asking('256Mi')) })).code, 409);
  assert.equal((await usedOf(api, 'all'))['requests.memory'], '512Mi');
  const much = await api.ask(`POST ${NS}/pods`, { body: pod('b', asking('1Gi')) });
  const figures = /requested: requests.memory=1Gi, used: requests.memory=512Mi, limited: requests.memory=1Gi/;
  assert.match(much.json.message, figures);

  await api.make(`${NS}/configmaps`, { metadata: { name: 'one' } });
  assert.equal((await api.ask(`POST ${NS}/configmaps`, { body: { metadata: { name: 'two' } } })).code, 403);
});

test("changing a Service's type to LoadBalancer is charged once to the services.loadbalancers quota", async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('team');
  await quota(api, 'q', { 'services.loadbalancers': '1' }, { 'services.loadbalancers': '0' });
  const ports = [{ port: 80 }];
  for (const name of ['a', 'b']) await api.make(`${NS}/services`, { metadata: { name }, spec: { ports } });
  const type = 'application/merge-patch+json';
  const body = { spec: { type: 'LoadBalancer' } };
  assert.equal((await api.ask(`PATCH ${NS}/services/a`, { body, type })).code, 200);
  assert.equal(
    (await api.ask(`PATCH ${NS}/services/a`, { body: { metadata: { labels: { x: 'y' } } }, type })).code,
    200,
  );
  assert.equal((await api.ask(`PATCH ${NS}/services/b`, { body, type })).code, 403);
  assert.deepEqual(await usedOf(api, 'q'), { 'services.loadbalancers': '1' });
});

test("a pod counts against a scoped quota once an update makes it match the quota's scope", async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('team');
  await quota(api, 'terminating', { pods: '1' }, { pods: '0' }, { scopes: ['Terminating'] });
  const limit = (name: string, activeDeadlineSeconds: number) =>
    api.ask(`PATCH ${NS}/pods/${name}`, {
      body: { spec: { activeDeadlineSeconds } },
      type: 'application/merge-patch+json',
    });
  for (const name of ['a', 'b']) await api.make(`${NS}/pods`, pod(name));
  assert.deepEqual([(await limit('a', 60)).code, (await limit('a', 30)).code], [200, 200]);
  assert.deepEqual(await usedOf(api, 'terminating'), { pods: '1' });
  assert.match((await limit('b', 60)).json.message, /exceeded quota: terminating/);
});

test('pod creation waits for a new or changed quota to get its status, unless an earlier wait timed out', async (t) => {
  let sleeps = 0;
  let aheadMs = 0;
  const api = await Harness.start({
    clock: {
      ...realClock,
      monotonic: () => realClock.monotonic() + aheadMs,
      sleep: (ms, signal) => (sleeps++, realClock.sleep(ms, signal)),
    },
  });
  t.after(() => api.stop());
  await api.namespace('team');
  const patch = (path: string, body: object) =>
    api.ask(`PATCH ${NS}/resourcequotas/${path}`, { body, type: 'application/merge-patch+json' });
  /** Sends a request to create a pod, and calls `meanwhile` before awaiting the response. */
  const create = async (name: string, meanwhile: () => unknown) => {
    await api.ask(`GET ${NS}/resourcequotas`);
    const answer = api.ask(`POST ${NS}/pods`, { body: pod(name) });
    await setTimeout(100);
    await meanwhile();
    return (await answer).code;
  };
  const count = (pods: string) => () =>
    patch('q/status', { status: { hard: { pods }, used: { pods: '0' } } });
  await api.make(`${NS}/resourcequotas`, { metadata: { name: 'q' }, spec: { hard: { pods: '0' } } });
  assert.equal(await create('a', count('0')), 403);
  await patch('q', { spec: { hard: { pods: '5' } } });
  assert.equal(await create('a', count('5')), 201);

  await patch('q', { spec: { hard: { pods: '9' } } });
  assert.equal(await create('b', () => (aheadMs += 5000)), 201);
  sleeps = 0;
  await api.make(`${NS}/pods`, pod('c'));
  assert.equal(sleeps, 0);
});
