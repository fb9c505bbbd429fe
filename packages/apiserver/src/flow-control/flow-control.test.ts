import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { isStatus } from '@kubelab/api';
import { Metrics } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { requestInfo } from '../core/request-info.ts';
import type { User } from '../core/user.ts';
import { waitOutside } from '../request/outside-waits.ts';
import { Harness } from '../testing/harness.ts';
import { dumpLevels, dumpQueues, dumpRequests } from './dump.ts';
import { FlowController, type Seat } from './flow-controller.ts';

const info = (method: string, path: string) => requestInfo(method, path, new URLSearchParams());
const person = (name: string): User => ({ name, groups: ['system:authenticated'] });

test('FLOW-1 a client that floods the server gets 429, while other users, lease renewals and probes are still served', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const clock = new FakeClock();
  const metrics = new Metrics();
  const limiter = new FlowController({ lookup: api.server.lookup, clock, metrics, requestsMax: 60 });
  const list = info('GET', '/api/v1/pods');
  const flood: Promise<Seat | Error>[] = [];
  for (let i = 0; i < 2000; i++)
    flood.push(Promise.resolve(limiter.enter(list, person('flooder'))).catch((error: Error) => error));
  await clock.advance(0);
  const refused = (await Promise.race([Promise.all(flood.slice(-1)), clock.sleep(0).then(() => [])]))[0];
  assert.ok(isStatus(refused, 'TooManyRequests') && refused.retryAfterSeconds === 1);

  // Requests from other users do not wait behind the flooder's queued requests. They are served at once, or
  // as soon as requests in progress finish.
  const lease = info('PUT', '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler');
  assert.ok(!(limiter.enter(lease, person('system:kube-scheduler')) instanceof Promise));
  assert.ok(!(limiter.enter(info('GET', '/livez'), person('flooder')) instanceof Promise));
  assert.ok(!(limiter.enter(list, { name: 'admin', groups: ['system:masters'] }) instanceof Promise));
  let order = '';
  void Promise.resolve(limiter.enter(list, person('ann'))).then(() => (order += 'ann'));
  const seats = await Promise.all(flood.slice(0, 3));
  for (const seat of seats) if (!(seat instanceof Error)) seat.leave();
  await clock.advance(0);
  assert.equal(order, 'ann', 'one of the next free seats is not the flooder’s');

  const flow = (name: string, labels = {}) =>
    metricValue(metrics, `apiserver_flowcontrol_${name}`, { flow_schema: 'global-default', ...labels });
  const queued = await flow('current_inqueue_requests');
  assert.ok(queued !== undefined && queued > 0);

  // A request that waits too long is rejected, and the error includes the reason.
  await clock.advance(15_000);
  const outcomes = await Promise.all(flood);
  assert.ok(outcomes.filter((one) => one instanceof Error).length > 1900);
  assert.equal(await flow('rejected_requests_total', { reason: 'time-out' }), queued);
  assert.equal(await flow('request_wait_duration_seconds_sum', { execute: false }), 15 * queued);
  assert.equal(await flow('current_inqueue_requests'), 0);
});

const account = (name: string): User => ({
  name: `system:serviceaccount:default:${name}`,
  groups: ['system:authenticated', 'system:serviceaccounts'],
});

// The first writer shares a priority level, and one of its queues, with the webhook.
for (const [writer, writes, ownPlaces] of [
  [account('writer'), 600, 300],
  [person('ann'), 600, 300],
  [{ name: 'admin', groups: ['system:masters', 'system:authenticated'] }, 1500, 0],
] as const)
  test(`WAIT-3 a webhook can queue a request for each write of ${writer.name} that waits for it`, async (t) => {
    const api = await Harness.start();
    t.after(() => api.stop());
    const limiter = new FlowController({
      lookup: api.server.lookup,
      clock: new FakeClock(),
      requestsMax: 120,
    });
    const configMaps = '/api/v1/namespaces/default/configmaps';
    /** Sends requests that never end, and returns how many were queued. */
    async function countQueued(user: User, method: string) {
      let queued = 0;
      for (let at = 0; at < 2000; at++) {
        const seat = limiter.enter(info(method, `${configMaps}/a`), user);
        if (!(seat instanceof Promise)) continue;
        queued++;
        seat.catch(() => queued--);
      }
      await setImmediate();
      return queued;
    }

    for (let at = 0; at < writes; at++) {
      const seat = await limiter.enter(info('POST', configMaps), writer);
      void seat.run(() => waitOutside(() => Promise.withResolvers().promise));
    }

    assert.equal(await countQueued(writer, 'PUT'), ownPlaces, "the writer's own queues do not grow");
    const queued = await countQueued(account('webhook'), 'GET');
    assert.ok(queued >= writes && queued <= writes + 300, `${queued} requests were queued`);
  });

test('the debug endpoints show the requests of each priority level', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const clock = new FakeClock();
  const limiter = new FlowController({ lookup: api.server.lookup, clock, requestsMax: 20 });
  const seats = Array.from({ length: 30 }, () =>
    Promise.resolve(limiter.enter(info('GET', '/api/v1/namespaces/a/pods/b'), person('ann'))).catch(
      () => undefined,
    ),
  );
  const levels = dumpLevels(limiter.levels).split('\n');
  assert.match(levels[0] ?? '', /^PriorityLevelName, +ActiveQueues, +IsIdle, .*CancelledRequests$/);
  const [, active, isIdle, , waiting, executing] =
    levels.find((line) => line.startsWith('global-default'))?.split(/, +/) ?? [];
  assert.equal(isIdle, 'false');
  assert.ok(Number(active) > 0);
  assert.equal(Number(waiting) + Number(executing), 30);
  const busy = dumpQueues(limiter.levels)
    .split('\n')
    .filter((line) => /^global-default, +\d+, +[1-9]/.test(line));
  assert.equal(busy.length, Number(active));
  const requests = dumpRequests(limiter.levels, true).split('\n');
  assert.equal(requests.length, 32);
  assert.match(
    requests[1] ?? '',
    /^global-default, +global-default, .*ann, +get, +\/api\/v1\/.* b, +v1, +pods, *$/,
  );
  await clock.advance(15_000);
  for (const seat of await Promise.all(seats)) seat?.leave();
  assert.match(dumpLevels(limiter.levels), /global-default, +0, +true, /);
  const shown = await api.ask('GET /debug/api_priority_and_fairness/dump_priority_levels');
  assert.match(shown.text, /^exempt, /m);
});

test('a list request occupies seats in proportion to its size, and releases all of them afterwards', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const listBytes = () => 350_000;
  const clock = new FakeClock();
  const limiter = new FlowController({ lookup: api.server.lookup, clock, requestsMax: 600, listBytes });
  const inUse = () => limiter.levels.find(({ name }) => name === 'global-default')?.inUse;
  const list = await limiter.enter(info('GET', '/api/v1/pods'), person('ann'));
  assert.equal(inUse(), 4);
  const get = await limiter.enter(info('GET', '/api/v1/namespaces/a/pods/b'), person('ann'));
  assert.equal(inUse(), 5);
  list.leave();
  get.leave();
  assert.equal(inUse(), 0);
});

test('custom flow schemas apply, and response headers identify the schema and priority level', async (t) => {
  const api = await Harness.start({
    flags: { 'max-requests-inflight': 30, 'max-mutating-requests-inflight': 10 },
  });
  t.after(() => api.stop());
  const GROUP = '/apis/flowcontrol.apiserver.k8s.io/v1';
  const level = await api.make(`${GROUP}/prioritylevelconfigurations`, {
    metadata: { name: 'slow' },
    spec: { type: 'Limited', limited: { nominalConcurrencyShares: 1, limitResponse: { type: 'Reject' } } },
  });
  const resourceRules = [
    { verbs: ['list'], apiGroups: [''], resources: ['pods'], namespaces: ['*'], clusterScope: true },
  ];
  const schema = await api.make(`${GROUP}/flowschemas`, {
    metadata: { name: 'reports' },
    spec: {
      priorityLevelConfiguration: { name: 'slow' },
      matchingPrecedence: 500,
      rules: [{ subjects: [{ kind: 'User', user: { name: 'reporter' } }], resourceRules }],
    },
  });
  await api.ask(`GET ${GROUP}/flowschemas`);
  const { headers } = await api.ask('GET /api/v1/pods', { as: 'reporter' });
  assert.deepEqual(
    [headers['x-kubernetes-pf-flowschema-uid'], headers['x-kubernetes-pf-prioritylevel-uid']],
    [schema.metadata.uid, level.metadata.uid],
  );
  const table = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
  await new Promise((resolve) => setTimeout(resolve, 50));
  const { json } = await api.ask(`GET ${GROUP}/flowschemas/reports`, { headers: table });
  assert.equal(json.rows[0].cells.at(-1), 'False');
  const other = await api.ask('GET /api/v1/nodes', { as: 'reporter' });
  assert.notEqual(other.headers['x-kubernetes-pf-flowschema-uid'], schema.metadata.uid);
});

test("a priority level respects borrowingLimitPercent, and cannot borrow the exempt level's reserved seats", async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  /** Patches a priority level, then counts how many requests `global-default` can run concurrently. */
  async function seatsAfter(name: string, spec: object) {
    const path = `/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations/${name}`;
    const { code } = await api.ask(`PATCH ${path}`, { body: { spec }, type: 'application/merge-patch+json' });
    assert.equal(code, 200);
    await api.ask(`GET ${path}`);
    const limiter = new FlowController({
      lookup: api.server.lookup,
      clock: new FakeClock(),
      requestsMax: 245,
    });
    const get = info('GET', '/api/v1/namespaces/a/pods/b');
    let seats = 0;
    while (!(limiter.enter(get, person('ann')) instanceof Promise)) seats++;
    return { seats, nominal: limiter.levels.find(({ name }) => name === 'global-default')?.nominal ?? 0 };
  }
  const borrowing = (borrowingLimitPercent: number | null) =>
    seatsAfter('global-default', { limited: { borrowingLimitPercent } });
  const { nominal, seats } = await borrowing(0);
  assert.equal(seats, nominal);
  assert.equal((await borrowing(100)).seats, 2 * nominal);
  assert.ok((await borrowing(null)).seats > 2 * nominal);
  const lending = (lendablePercent: number) =>
    seatsAfter('exempt', { exempt: { nominalConcurrencyShares: 100, lendablePercent } });
  assert.ok((await lending(0)).seats < (await lending(100)).seats);
});
