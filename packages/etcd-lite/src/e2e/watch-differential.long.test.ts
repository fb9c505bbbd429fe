import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { must, type Random, seededRandom } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import type { Init } from '@kubelab/rpc';
import { Channel, type EtcdClient } from '@kubelab/rpc/client';
import {
  bytesOf,
  etcdServices,
  type RequestOp,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '@kubelab/rpc/etcd';
import { BothStores, plain } from '../testing/both.ts';

/**
 * Runs the same watches and writes against etcd and etcd-lite. Each watch must receive the same events in the
 * same order.
 */
const b = bytesOf;
const SEED = Number(process.env['SEED'] ?? 1);
const WRITES = Number(process.env['REQUESTS'] ?? 400);
const EVERY = 8;
const { skip } = BothStores;

/** A watch stream that collects the responses for all of its watches. */
class Stream {
  readonly #channel: Channel;
  readonly #stream;
  readonly responses: WatchResponse[] = [];

  constructor(url: string) {
    this.#channel = new Channel(url);
    this.#stream = this.#channel.bidi<Init<WatchRequest>, WatchResponse>(etcdServices.Watch, 'Watch');
    this.#stream.on('data', (response: WatchResponse) => this.responses.push(response));
    this.#stream.on('error', () => undefined);
  }

  send(request: Init<WatchRequest>): void {
    this.#stream.write(request);
  }

  /** Returns the `created` and `canceled` responses, without events or progress notifications. */
  get announcements(): WatchResponse[] {
    return this.responses.filter(({ created, canceled }) => created || canceled);
  }

  announcementsOf(id: number): unknown[] {
    return this.announcements.filter(({ watchId }) => watchId === id).map(announcement);
  }

  eventsOf(id: number): unknown[] {
    return this.responses.filter(({ watchId }) => watchId === id).flatMap(({ events }) => events.map(plain));
  }

  close(): void {
    this.#stream.cancel();
    this.#channel.close();
  }
}

describe('watches receive the same responses from etcd-lite as from etcd', { skip }, () => {
  let both: BothStores;
  const streams: Stream[] = [];
  before(async () => {
    both = await BothStores.start();
    for (const { endpoints } of both.stores) streams.push(new Stream(endpoints[0] ?? ''));
  });
  after(async () => {
    for (const stream of streams) stream.close();
    await both.stop();
  });

  const theirs = (): Stream => must(streams[0]);
  const ours = (): Stream => must(streams[1]);

  async function sendBoth(request: Init<WatchRequest>): Promise<void> {
    const before = streams.map(({ announcements }) => announcements.length);
    for (const stream of streams) stream.send(request);
    if (request.progressRequest !== undefined) return;
    await eventually('an announcement', () =>
      streams.every(({ announcements }, i) => announcements.length > (before[i] ?? 0)),
    );
  }

  async function writeBoth(
    write: (client: EtcdClient) => Promise<{ header: { revision: number } }>,
  ): Promise<number> {
    const [a, c] = await Promise.all(both.clients.map(write));
    assert.equal(c?.header.revision, a?.header.revision);
    return a?.header.revision ?? 0;
  }

  /**
   * Waits until both streams have delivered everything up to the revision. Only etcd-lite's progress
   * notifications are reliable for this: etcd 3.4 sends them too early (etcd issue 15220), and 3.5 sends none
   * once a compaction has cancelled a watch on the stream.
   */
  async function allTold(revision: number, ids: readonly number[]): Promise<void> {
    await eventually('progress', () => {
      ours().send({ progressRequest: {} });
      const last = ours().responses.findLast(({ watchId }) => watchId === -1);
      return (last?.header.revision ?? 0) >= revision;
    });
    const isBehind = (id: number): boolean =>
      theirs().eventsOf(id).length < ours().eventsOf(id).length ||
      theirs().announcementsOf(id).length < ours().announcementsOf(id).length;
    // If an event never arrives, the comparison reports it.
    await eventually('both have delivered the same number of events', () => !ids.some(isBehind), 3000).catch(
      () => undefined,
    );
  }

  test(`watches of every kind see the same events as in etcd during ${WRITES} random writes (SEED=${SEED})`, async () => {
    const random = seededRandom(SEED);
    let revision = 1;
    let compacted = 0;
    const ids: number[] = [];
    let latestStart = 0;
    /**
     * Writes filler values until the store reaches the start revision of every watch, then waits for all
     * events. The filler is needed because this wait relies on a progress notification. The server sends none
     * while any watch on the stream starts at a future revision.
     */
    const settle = async (asked: readonly number[]): Promise<void> => {
      while (revision < latestStart)
        revision = await writeBoth((client) => client.put({ key: b('a'), value: b('filler') }));
      await allTold(revision, asked);
    };
    for (let i = 0; i < WRITES; i++) {
      if (i % EVERY === 0) {
        const id = ids.length + 1;
        ids.push(id);
        const watch = randomWatch(random, revision, compacted);
        latestStart = Math.max(latestStart, Number(watch.startRevision));
        await sendBoth({ createRequest: { ...watch, watchId: id } });
      }
      if (i % 97 === 96) {
        // Wait for all events before compacting, because etcd sends pending events to lagging watches only
        // every 100 ms.
        await settle(ids);
        compacted = revision - 20;
        await writeBoth((client) => client.compact({ revision: compacted }));
      }
      const write = randomWrite(random, i);
      revision = await writeBoth(write);
      if (i % 41 === 40) {
        const open = ids.filter((id) => streams.every((stream) => stream.announcementsOf(id).length === 1));
        const watchId = open[random.int(open.length)] ?? 0;
        await settle([watchId]);
        await sendBoth({ cancelRequest: { watchId } });
      }
    }
    await settle(ids);
    let eventCount = 0;
    for (const id of ids) {
      const told = theirs().eventsOf(id);
      assert.deepEqual(ours().eventsOf(id), told, `watch ${id}`);
      assert.deepEqual(ours().announcementsOf(id), theirs().announcementsOf(id), `watch ${id}`);
      eventCount += told.length;
    }
    assert.ok(eventCount > WRITES, `${eventCount} events`);
  });

  test('a large response is split into fragments, and the last one is marked', async () => {
    const { header } = await both.clients[0].range({ key: b('x') });
    const from = header.revision + 1;
    let revision = 0;
    for (let i = 0; i < 40; i++)
      revision = await writeBoth((client) =>
        client.put({ key: b(`big${i}`), value: Buffer.alloc(100_000, 48 + i) }),
      );
    const create = { key: b('big'), rangeEnd: b('bih'), startRevision: from, watchId: 9000, fragment: true };
    await sendBoth({ createRequest: create });
    await allTold(revision, [9000]);
    assert.deepEqual(ours().eventsOf(9000), theirs().eventsOf(9000));
    for (const stream of streams) {
      const pieces = stream.responses.filter(({ watchId, events }) => watchId === 9000 && events.length > 0);
      assert.ok(pieces.length > 1, 'more than one piece');
      assert.equal(pieces.at(-1)?.fragment, false);
      assert.ok(pieces.some(({ fragment }) => fragment));
      for (const { events } of pieces)
        assert.ok(
          events.reduce((sum, { kv }) => sum + kv.value.length, 0) < 2 * 1024 * 1024,
          'a piece is small',
        );
    }
  });

  test('invalid watches are rejected in the same way as in etcd', async () => {
    const cases: readonly (readonly [string, Init<WatchCreateRequest>])[] = [
      ['an empty range', { key: b('b'), rangeEnd: b('a') }],
      ['a range that ends where it starts', { key: b('b'), rangeEnd: b('b') }],
      ['a compacted revision', { key: b('b'), startRevision: 2 }],
      ['an id that is taken', { key: b('b'), watchId: 9000 }],
      ['everything', { key: b(''), rangeEnd: b('\0') }],
    ];
    for (const [name, createRequest] of cases) {
      await sendBoth({ createRequest });
      await eventually(name, () => ours().announcements.length === theirs().announcements.length);
      const [their, our] = [theirs(), ours()].map(({ announcements }) =>
        announcements.slice(-2).map(announcement),
      );
      assert.deepEqual(our, their, name);
    }
  });

  test('a negative revision is rejected immediately, as in later etcd releases (3.4 and 3.5.16 treat it as compacted)', async () => {
    await sendBoth({ createRequest: { key: b('b'), startRevision: -3 } });
    await eventually('a refusal', () => {
      const last = ours().announcements.at(-1);
      return last?.created && last.canceled && /revision has been compacted/.test(last.cancelReason);
    });
    await eventually('a cancellation', () => {
      if (/revision has been compacted/.test(theirs().announcements.at(-1)?.cancelReason ?? '')) return true;
      const [created, cancelled] = theirs().announcements.slice(-2);
      return created?.created && cancelled?.canceled && cancelled.compactRevision > 0;
    });
  });
});

/**
 * Returns the fields of a `created` or `canceled` response that clients use. The value of `compactRevision`
 * is omitted: etcd notices a compaction later than etcd-lite, and may report a newer one by then.
 */
function announcement(response: WatchResponse): unknown {
  const { watchId, created, canceled, cancelReason, compactRevision } = response;
  return { watchId, created, canceled, cancelReason, isCompacted: compactRevision > 0 };
}

function randomKey(random: Random): string {
  return ['a', 'a/1', 'a/2', 'b', 'b/1', 'c'][random.int(6)] ?? 'a';
}

function randomWatch(random: Random, revision: number, compacted: number): Init<WatchCreateRequest> {
  const key = randomKey(random);
  const past = Math.min(revision, compacted + 1 + random.int(40));
  return {
    key: b(key),
    ...(random.int(3) > 0 && { rangeEnd: b(random.int(4) === 0 ? '\0' : 'd') }),
    startRevision: [0, past, revision + 3, Math.max(1, compacted - 3)][random.int(4)] ?? 0,
    filters: [[], [], [0], [1], [0, 1]][random.int(5)] ?? [],
    prevKv: random.int(2) === 0,
    progressNotify: random.int(3) === 0,
    fragment: random.int(3) === 0,
  };
}

function randomWrite(random: Random, i: number) {
  const put = (name: string): Init<RequestOp> => ({ requestPut: { key: b(name), value: b(`v${i}`) } });
  const first = randomKey(random);
  const second = randomKey(random);
  const rangeEnd = b(random.int(2) === 0 ? '' : 'b/2');
  switch (random.int(5)) {
    case 0:
      return (client: EtcdClient) => client.deleteRange({ key: b(first), rangeEnd });
    case 1:
      return (client: EtcdClient) =>
        client.txn({ success: first === second ? [put(first)] : [put(second), put(first)] });
    case 2:
      return (client: EtcdClient) =>
        client.txn({ success: [{ requestDeleteRange: { key: b(first), rangeEnd: b('b') } }, put('c')] });
    default:
      return (client: EtcdClient) => client.put({ key: b(first), value: b(`v${i}`) });
  }
}
