import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { EtcdClient, type WatchOptions, type WatchStream } from '@kubelab/rpc/client';
import { bytesOf, type Event, isCompacted, prefixEnd, textOf, WatchFilter } from '@kubelab/rpc/etcd';
import type { TestStore } from '@kubelab/rpc/testing';
import { needsEtcd, targets } from '../testing/targets.ts';

const b = bytesOf;

interface Recorded {
  readonly stream: WatchStream;
  readonly events: Event[];
  readonly batches: Event[][];
  readonly progress: number[];
  createdAt: number;
  end: unknown;
}

for (const target of targets) {
  describe(`Watch and Lease on ${target.name}`, { skip: target.skip }, () => {
    let store: TestStore;
    let client: EtcdClient;
    const open: WatchStream[] = [];
    before(async () => {
      store = await target.start();
      client = new EtcdClient({ endpoints: store.endpoints, log: silentLogger, clock: realClock });
    });
    after(async () => {
      for (const stream of open) stream.close();
      client.close();
      await store.stop();
    });

    async function watch(options: WatchOptions): Promise<Recorded> {
      const recorded = {
        events: [],
        batches: [],
        progress: [],
        createdAt: 0,
        end: null,
      } as unknown as Recorded;
      const stream = client.watch(options, {
        onCreated: (revision) => (recorded.createdAt = revision),
        onEvents: (events) => {
          recorded.batches.push([...events]);
          recorded.events.push(...events);
        },
        onProgress: (revision) => recorded.progress.push(revision),
        onEnd: (error) => (recorded.end = error),
      });
      open.push(stream);
      await eventually('watch created', () => recorded.createdAt > 0 || recorded.end !== null);
      return Object.assign(recorded, { stream });
    }
    const put = (key: string, value: string) => client.put({ key: b(key), value: b(value) });
    const prefix = (text: string) => ({ key: b(text), rangeEnd: prefixEnd(b(text)) });
    const told = (events: readonly Event[]) =>
      events.map(({ type, kv }) => `${type === 0 ? 'put' : 'del'} ${textOf(kv.key)}=${textOf(kv.value)}`);

    test('WATCH-1 history from the start revision is followed by live events, in order and without gaps', async () => {
      const { header } = await put('h/1', 'a');
      await put('h/2', 'b');
      await client.deleteRange({ key: b('h/1') });
      const seen = await watch({ ...prefix('h/'), startRevision: header.revision });
      await put('h/3', 'c');
      await eventually('all events', () => seen.events.length === 4);
      assert.deepEqual(told(seen.events), ['put h/1=a', 'put h/2=b', 'del h/1=', 'put h/3=c']);
    });

    test('WATCH-1 all events of a transaction arrive in a single response', async () => {
      const seen = await watch(prefix('tx/'));
      await client.txn({
        success: [1, 2, 3].map((n) => ({ requestPut: { key: b(`tx/${n}`), value: b('x') } })),
      });
      await eventually('events', () => seen.events.length === 3);
      assert.equal(seen.batches.length, 1);
    });

    test('WATCH-3 a watch that starts at a future revision gets no earlier events', async () => {
      const { header } = await put('f', '0');
      const seen = await watch({ key: b('f'), startRevision: header.revision + 3 });
      for (const value of ['1', '2', '3', '4']) await put('f', value);
      await eventually('two events', () => seen.events.length === 2);
      assert.deepEqual(told(seen.events), ['put f=3', 'put f=4']);
    });

    test('filters drop unwanted events, and prevKv returns the previous key-value pair', async () => {
      const deletions = await watch({ ...prefix('fi/'), filters: [WatchFilter.NOPUT], prevKv: true });
      const puts = await watch({ ...prefix('fi/'), filters: [WatchFilter.NODELETE], prevKv: true });
      await put('fi/a', '1');
      await put('fi/a', '2');
      await client.deleteRange({ key: b('fi/a') });
      await eventually('events', () => deletions.events.length === 1 && puts.events.length === 2);
      assert.equal(textOf(deletions.events[0]?.prevKv?.value ?? b('')), '2');
      assert.deepEqual(
        puts.events.map(({ prevKv }) => prevKv && textOf(prevKv.value)),
        [null, '1'],
      );
    });

    test('WATCH-2 a watch that needs a compacted revision is cancelled', async () => {
      const { header } = await put('cmp', '1');
      await put('cmp', '2');
      await client.compact({ revision: header.revision + 1 });
      const seen = await watch({ key: b('cmp'), startRevision: header.revision });
      await eventually('cancelled', () => isCompacted(seen.end));
    });

    // Older versions can lose this event (etcd issue 19179).
    const later = { skip: needsEtcd(target, '3.5.16') };
    test('a deletion at exactly the compacted revision is still delivered', later, async () => {
      await put('edge', '1');
      const { header } = await client.deleteRange({ key: b('edge') });
      await put('other', '1');
      await client.compact({ revision: header.revision, physical: true });
      const seen = await watch({ key: b('edge'), startRevision: header.revision });
      await eventually('the deletion', () => seen.events.length === 1);
      assert.deepEqual(told(seen.events), ['del edge=']);
    });

    test('WATCH-4 a progress request returns a revision up to which all events have been delivered', async () => {
      const seen = await watch(prefix('pr/'));
      const { header } = await put('elsewhere', '1');
      await eventually('progress', () => {
        seen.stream.requestProgress();
        return (seen.progress.at(-1) ?? 0) >= header.revision;
      });
      assert.deepEqual(seen.events, []);
    });

    test('an open-ended watch covers all keys from its start key, or every key if the start key is empty', async () => {
      const fromKey = await watch({ key: b('zz'), rangeEnd: Uint8Array.of(0) });
      const all = await watch({ key: b(''), rangeEnd: Uint8Array.of(0) });
      await put('zy', '1');
      await put('zzz', '1');
      await eventually('events', () => fromKey.events.length === 1 && all.events.length === 2);
      assert.deepEqual(told(fromKey.events), ['put zzz=1']);
    });

    test('a watch whose range end is before its start key is rejected', async () => {
      const seen = await watch({ key: b('b'), rangeEnd: b('a') });
      await eventually('refused', () => seen.end !== null);
    });

    test('an expired lease deletes its keys in one revision, in sorted order', async () => {
      const { ID, TTL } = await client.leaseGrant({ TTL: 1 });
      assert.equal(TTL, 2);
      const seen = await watch(prefix('ex/'));
      for (const key of ['ex/b', 'ex/a', 'ex/c']) await client.put({ key: b(key), value: b('x'), lease: ID });
      await eventually('expired', () => seen.events.length === 6, 10_000);
      assert.deepEqual(told(seen.events.slice(3)), ['del ex/a=', 'del ex/b=', 'del ex/c=']);
      assert.equal(new Set(seen.events.slice(3).map(({ kv }) => kv.modRevision)).size, 1);
      const gone = await client.leaseTimeToLive({ ID });
      assert.equal(gone.TTL, -1);
    });

    test('a lease that is kept alive does not expire', async () => {
      const { ID } = await client.leaseGrant({ TTL: 2 });
      await client.put({ key: b('alive'), value: b('x'), lease: ID });
      const untilMs = performance.now() + 4000;
      await eventually(
        'twice its time',
        async () => {
          assert.equal((await client.leaseKeepAlive(ID)).TTL, 2);
          return performance.now() > untilMs;
        },
        10_000,
        500,
      );
      assert.equal((await client.range({ key: b('alive') })).count, 1);
      await client.leaseRevoke({ ID });
    });

    test('LEASE-1 a key is attached only to the lease of its last put', async () => {
      const one = await client.leaseGrant({ TTL: 60 });
      const two = await client.leaseGrant({ TTL: 60 });
      await client.put({ key: b('moved'), value: b('1'), lease: one.ID });
      await client.put({ key: b('moved'), value: b('2'), lease: two.ID });
      await client.leaseRevoke({ ID: one.ID });
      assert.equal((await client.range({ key: b('moved') })).count, 1);
      const left = await client.leaseTimeToLive({ ID: two.ID, keys: true });
      assert.deepEqual([left.keys.map(textOf), left.grantedTTL], [['moved'], 60]);
      await client.put({ key: b('moved'), value: b('3') });
      await client.leaseRevoke({ ID: two.ID });
      assert.equal((await client.range({ key: b('moved') })).count, 1);
    });

    test('a client may choose a lease id that is not in use', async () => {
      const ID = 7587870287483904006n;
      await client.leaseGrant({ ID, TTL: 60 });
      await assert.rejects(client.leaseGrant({ ID, TTL: 60 }), {
        details: 'etcdserver: lease already exists',
        code: 9,
      });
      const { leases } = await client.leaseLeases();
      assert.deepEqual(
        leases.some((lease) => lease.ID === ID),
        true,
      );
      await client.leaseRevoke({ ID });
    });
  });
}
