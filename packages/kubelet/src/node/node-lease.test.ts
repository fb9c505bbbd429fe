import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, Lease, Node } from '@kubelab/api';
import { failing, FakeKubeClient } from '@kubelab/client/testing';
import { silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { renewNodeLease } from './node-lease.ts';

function startLease({ isRegistered = true } = {}) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const [node] = client.seed(Node, { metadata: { name: 'node-1' }, spec: {} });
  const stop = new AbortController();
  const running = renewNodeLease(
    {
      client,
      clock,
      log: silentLogger,
      nodeName: 'node-1',
      flags: { 'node-lease-duration-seconds': 4 },
      reporter: { node: isRegistered ? node : undefined },
    },
    stop.signal,
  );
  const lease = () => client.objects(Lease)[0];
  const end = () => {
    stop.abort(new Error('over'));
    return running;
  };
  return { clock, client, lease, end };
}

test('the lease is created, owned by its Node, and renewed every quarter of its duration', async () => {
  const { clock, client, lease, end } = startLease();
  await clock.advance(10);
  assert.equal(lease()?.metadata.namespace, 'kube-node-lease');
  assert.equal(lease()?.metadata.ownerReferences?.[0]?.name, 'node-1');
  client.clearActions();
  await clock.advance(10_000);
  assert.equal(client.writes().length, 10);
  assert.equal(lease()?.spec.renewTime, '2026-01-01T00:00:10.000000Z');
  await end();
});

test('a lease that was changed or deleted by someone else is reacquired', async () => {
  const { clock, client, lease, end } = startLease();
  await clock.advance(1_500);
  client.mutate(Lease, 'kube-node-lease/node-1', (object) => {
    object.metadata.labels = { seen: 'yes' };
  });
  await clock.advance(1_000);
  assert.equal(lease()?.spec.renewTime, '2026-01-01T00:00:02.000000Z');
  assert.equal(lease()?.metadata.labels?.['seen'], 'yes');
  client.removeNow(Lease, 'kube-node-lease/node-1');
  await clock.advance(1_000);
  assert.equal(lease()?.spec.renewTime, '2026-01-01T00:00:03.000000Z');
  await end();
});

test('a hung API request delays one lease renewal, but the lease is not lost', async () => {
  const { clock, client, lease, end } = startLease();
  await clock.advance(500);
  let hangs = true;
  client.intercept(async ({ verb }) => {
    if (verb !== 'update' || !hangs) return undefined;
    hangs = false;
    await clock.sleep(1_000); // the request timeout
    return new Error('timed out');
  });
  await clock.advance(2_000); // the renewal hung from 1 s to 2 s, and was retried immediately
  assert.equal(lease()?.spec.renewTime, '2026-01-01T00:00:02.000000Z');
  await end();
});

test('the timeout for renewing the node Lease grows when the API server responds slowly', async () => {
  const { clock, client, lease, end } = startLease();
  await clock.advance(500);
  const given: (number | undefined)[] = [];
  const update = client.update.bind(client);
  client.update = async (type, object, options) => {
    given.push(options?.timeoutMs);
    await clock.sleep(900);
    return update(type, object, options);
  };
  await clock.advance(3_000);
  assert.equal(given[0], 1_000);
  assert.ok((given[1] ?? 0) >= 3_000, String(given[1]));
  assert.notEqual(lease()?.spec.renewTime, undefined);
  client.update = update;
  await clock.advance(2_000);
  await end();
});

test('the timeout doubles after each failed renewal up to 10 s, and shrinks slowly after a slow one', async () => {
  const { clock, client, end } = startLease();
  await clock.advance(500);
  const timeoutsMs: (number | undefined)[] = [];
  const replies = ['fail', 'fail', 'fail', 'fail', 3_000, 0, 0];
  const update = client.update.bind(client);
  client.update = async (type, object, options) => {
    timeoutsMs.push(options?.timeoutMs);
    const reply = replies.shift() ?? 0;
    if (typeof reply === 'string') throw new Error('timed out');
    await clock.sleep(reply);
    return update(type, object, options);
  };

  await clock.advance(40_000);
  assert.deepEqual(timeoutsMs.slice(0, 6), [1_000, 2_000, 4_000, 8_000, 10_000, 10_000]);
  assert.ok((timeoutsMs[6] ?? 0) > 5_000 && (timeoutsMs[6] ?? 0) < 10_000);
  assert.equal(timeoutsMs.at(-1), 1_000);
  await end();
});

test('a Lease that always conflicts is retried once per interval, not in a loop', async () => {
  const { clock, client, end } = startLease();
  await clock.advance(500);
  client.intercept(failing({ verb: 'update' }, errors.conflict(Lease, 'node-1'), 100));
  client.clearActions();
  await clock.advance(1_000);
  assert.equal(client.writes().length, 2);
  await end();
});

test('the Lease has no owner while the Node is not registered', async () => {
  const { clock, lease, end } = startLease({ isRegistered: false });
  await clock.advance(10);
  assert.deepEqual([lease()?.spec.holderIdentity, lease()?.metadata.ownerReferences], ['node-1', undefined]);
  await end();
});
