import assert from 'node:assert/strict';
import { request } from 'node:http';
import { describe, type TestContext, test } from 'node:test';
import { type Logger, realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { GrpcServer } from '@kubelab/rpc';
import type { Message } from 'raft-consensus';
import { MemoryDisk } from '../testing/memory-disk.ts';
import { RAFT_PATH, RAFT_PROTOCOL } from './peer-link.ts';
import { PeerListener } from './peer-listener.ts';
import type { PeerServiceOptions } from './peer-types.ts';
import { PeerStreams } from './peer-streams.ts';
import { Peers, type PeersOptions } from './peers.ts';

const HEARTBEAT: Message = { type: 'heartbeat', from: 'a', to: 'b', term: 1, commit: 0, round: 0 };
const INCARNATIONS = { own: '', of: () => '' };
const unused = (): never => assert.fail('not asked here');

/** Starts the peer listener of member `b`. */
async function listener(t: TestContext, given: Partial<PeerServiceOptions> = {}) {
  const heard: Message[] = [];
  const gone: string[] = [];
  let streamCount = 0;
  let forget: (raftId: string) => void = unused;
  const options: PeerServiceOptions = {
    clusterId: '7',
    raftId: 'b',
    describe: unused,
    join: unused,
    changeMembers: unused,
    isRemoved: () => false,
    incarnations: INCARNATIONS,
    onDataLossDetected: unused,
    onMet: () => streamCount++,
    onStreams: (given) => (forget = given),
    disk: new MemoryDisk(),
    snapshotFolder: '/snap',
    log: silentLogger,
    onMessages: (messages) => heard.push(...messages),
    onPeerDisconnected: (raftId) => gone.push(raftId),
    leaseRenew: unused,
    hashKv: unused,
    leaseTimeToLive: unused,
    ...given,
  };
  const peerListener = new PeerListener();
  const server = new GrpcServer({ onUpgrade: new PeerStreams(peerListener).onUpgrade });
  peerListener.open(options);
  t.after(() => server.stop(0));
  const url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}`;
  const streams = (count: number) => eventually(`stream ${count}`, () => streamCount === count, 2000, 5);
  return { url, heard, gone, streams, forget: (raftId: string) => forget(raftId) };
}

/** Creates the `Peers` of member `a`, which sends messages to member `b` at `url`. */
function speaker(t: TestContext, url: string, given: Partial<PeersOptions> = {}): Peers {
  const peers = new Peers({
    self: 'a',
    peers: new Map([['b', [url]]]),
    clusterId: '7',
    tls: undefined,
    log: silentLogger,
    clock: realClock,
    disk: new MemoryDisk(),
    newestSnapshot: unused,
    onUnreachable: () => undefined,
    onSnapshotSent: unused,
    onRemoved: unused,
    incarnations: INCARNATIONS,
    selfUrls: () => [],
    onDataLossDetected: unused,
    ...given,
  });
  t.after(() => peers.close());
  return peers;
}

const isHeard = (peers: Peers, heard: readonly Message[]): Promise<true> =>
  eventually(
    'the message is received',
    () => {
      peers.send([HEARTBEAT]);
      return heard.length > 0 || undefined;
    },
    2000,
    20,
  );

describe('messages from a running member are received', () => {
  test("a member's messages still arrive if its old, abandoned stream connects after its current stream", async (t) => {
    const { url, heard, gone, streams } = await listener(t);
    const peers = speaker(t, url);
    await streams(1);
    const late = speaker(t, url);
    await streams(2);
    late.close();
    await isHeard(peers, heard);
    assert.ok(gone.length <= 1);
  });

  test("a member's messages still arrive after the receiver wrongly assumes that the member has restarted", async (t) => {
    const { url, heard, streams, forget } = await listener(t);
    const peers = speaker(t, url);
    await streams(1);
    forget('a');
    await isHeard(peers, heard);
  });
});

describe('connecting to a member', () => {
  const NOBODY = 'http://127.0.0.1:1';

  test("the transport uses a peer's second URL if nothing listens on the first", async (t) => {
    const { url, heard } = await listener(t);
    await isHeard(speaker(t, NOBODY, { peers: new Map([['b', [NOBODY, url]]]) }), heard);
  });

  test('uses the new peer URL as soon as the peer list is updated', async (t) => {
    const { url, heard } = await listener(t);
    const peers = speaker(t, NOBODY);
    peers.send([HEARTBEAT]);
    peers.setPeers(new Map([['b', [url]]]));
    await isHeard(peers, heard);
  });

  test("a working stream to a peer stays open when the peer's URL changes", async (t) => {
    const { url, heard, streams } = await listener(t);
    const peers = speaker(t, url);
    await streams(1);
    await eventually('the stream', () => peers.activeSinceMs('b') !== undefined);
    const since = peers.activeSinceMs('b');
    peers.setPeers(new Map([['b', [NOBODY]]]));
    await isHeard(peers, heard);
    assert.equal(peers.activeSinceMs('b'), since);
  });
});

test("invalid URLs in a connecting peer's address header are ignored, and at most 16 URLs are accepted", async (t) => {
  const met: (readonly string[])[] = [];
  const { url } = await listener(t, { onMet: (_raftId, urls) => met.push(urls) });
  const many = Array.from({ length: 100 }, (_, i) => `http://127.0.0.1:${1 + i}`);
  const said = ['no URL', 'ftp://x:1', 'http://a:1/path', 'http://b:2', ...many];
  speaker(t, url, { selfUrls: () => said });
  await eventually('a stream', () => met.length > 0);
  assert.deepEqual(met[0]?.slice(0, 2), ['http://b:2', 'http://127.0.0.1:1']);
  assert.ok((met[0]?.length ?? 0) <= 16);
});

test('messages still in flight on a peer stream are discarded once the receiver has dropped that stream', async (t) => {
  const { url, heard, streams, forget } = await listener(t);
  const peers = speaker(t, url);
  await streams(1);
  peers.send([HEARTBEAT]);
  forget('a');
  await streams(2);
  assert.deepEqual(heard, []);
});

test('a member is notified of its removal even if its stream was already open', async (t) => {
  let isRemoved = false;
  const { url, heard, streams } = await listener(t, { isRemoved: () => isRemoved });
  const told = Promise.withResolvers<void>();
  const peers = speaker(t, url, { onRemoved: () => told.resolve() });
  await streams(1);
  isRemoved = true;
  peers.send([HEARTBEAT]);
  await told.promise;
  assert.deepEqual(heard, []);
});

test('a caller is rejected if its cluster ID or target member ID does not match', async (t) => {
  const { url, heard } = await listener(t);
  const logged: unknown[] = [];
  const log: Logger = { ...silentLogger, info: (_text, fields) => logged.push(fields?.['err']) };
  speaker(t, url, { clusterId: '8', log }).send([HEARTBEAT]);
  await eventually('the first refusal', () => logged.length === 1);
  speaker(t, url, { peers: new Map([['c', [url]]]), log }).send([{ ...HEARTBEAT, to: 'c' }]);
  await eventually('the second refusal', () => logged.length === 2);
  assert.deepEqual(
    logged.map((error) => error instanceof Error && error.message),
    ['etcdserver: cluster ID mismatch', 'this is member b, not c'],
  );
  assert.deepEqual(heard, []);
});

test('upgrade requests for another path or protocol are rejected', async (t) => {
  const { url } = await listener(t);
  for (const [path, protocol] of [
    ['/', 'kubelab-raft'],
    ['/raft/stream', 'websocket'],
  ]) {
    const response = Promise.withResolvers<number | undefined>();
    const asking = request(
      url + path,
      { headers: { connection: 'Upgrade', upgrade: protocol } },
      ({ statusCode }) => response.resolve(statusCode),
    );
    asking.on('error', response.reject).end();
    assert.equal(await response.promise, 404);
  }
});

test('a member is told that it was removed only if it was, and not when it has dialled another cluster', async (t) => {
  const { url } = await listener(t, { isRemoved: (raftId) => raftId === 'removed' });
  const statusFor = (from: string, cluster: string) =>
    new Promise((resolve) => {
      const headers = {
        connection: 'upgrade',
        upgrade: RAFT_PROTOCOL,
        'raft-id': from,
        'cluster-id': cluster,
      };
      request(url + RAFT_PATH, { headers }, (response) => resolve(response.resume().statusCode)).end();
    });
  assert.deepEqual([await statusFor('removed', '7'), await statusFor('a', '8')], [410, 412]);
});
