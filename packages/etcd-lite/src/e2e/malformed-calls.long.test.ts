/**
 * Tests calls that are rejected before they reach a service. etcd and etcd-lite must return the same status
 * and message.
 */
import assert from 'node:assert/strict';
import { type ClientHttp2Session, constants } from 'node:http2';
import { connect } from 'node:net';
import { after, before, describe, test } from 'node:test';
import { connectRaw, frameOf, type RawRequest, rawCall, type TestStore } from '@kubelab/rpc/testing';
import { isEtcd34, targets } from '../testing/targets.ts';

const RANGE = '/etcdserverpb.KV/Range';
const PUT = '/etcdserverpb.KV/Put';
const WATCH = '/etcdserverpb.Watch/Watch';
const SNAPSHOT = '/etcdserverpb.Maintenance/Snapshot';

const request = frameOf(Buffer.from([10, 1, 65]));
const flagged = (flag: number): Buffer => Buffer.concat([Buffer.of(flag), request.subarray(1)]);
const garbage = frameOf(Buffer.from([0xff, 0xff]));

type Words = readonly [status: string, text: string];

/** `later` is the response of newer gRPC libraries. Whether etcd 3.5 gives it depends on how it was built. */
const cases: readonly (readonly [title: string, call: RawRequest, ...Words, later?: Words])[] = [
  [
    'an unknown method',
    { path: '/etcdserverpb.KV/Nope' },
    '12',
    'unknown method Nope for service etcdserverpb.KV',
  ],
  ['an unknown service', { path: '/nope.X/Y' }, '12', 'unknown service nope.X'],
  [
    'bytes that are not a valid message',
    { path: RANGE, pieces: [garbage] },
    '13',
    'grpc: error unmarshalling request: unexpected EOF',
  ],
  [
    'invalid bytes on a stream',
    { path: WATCH, pieces: [garbage] },
    '13',
    'grpc: failed to unmarshal the received message unexpected EOF',
    ['13', 'grpc: failed to unmarshal the received message: unexpected EOF'],
  ],
  ['no message', { path: RANGE, pieces: [] }, '2', 'EOF'],
  [
    'a server-streaming call without a request',
    { path: SNAPSHOT, pieces: [] },
    '2',
    'EOF',
    ['13', 'cardinality violation: received no request message from non-client-streaming RPC'],
  ],
  ['half a message', { path: RANGE, pieces: [request.subarray(0, 6)] }, '2', 'unexpected EOF'],
  [
    'half a length prefix',
    { path: RANGE, pieces: [request.subarray(0, 3)] },
    '2',
    'unexpected EOF',
    ['2', 'EOF'],
  ],
  [
    'a message that is too large',
    { path: PUT, pieces: [frameOf(Buffer.alloc(3_000_000))] },
    '8',
    'grpc: received message larger than max (3000000 vs. 2097152)',
  ],
  [
    'an unknown compression',
    { path: RANGE, headers: { 'grpc-encoding': 'snappy' }, pieces: [flagged(1)] },
    '12',
    'grpc: Decompressor is not installed for grpc-encoding "snappy"',
  ],
  [
    'compression without a name',
    { path: RANGE, pieces: [flagged(1)] },
    '13',
    'grpc: compressed flag set with identity or empty encoding',
  ],
  [
    'an unknown flag',
    { path: RANGE, pieces: [flagged(7)] },
    '13',
    'grpc: received unexpected payload format 7',
  ],
];

for (const target of targets) {
  describe(`malformed calls on ${target.name}`, { skip: target.skip }, () => {
    let store: TestStore;
    let session: ClientHttp2Session;
    before(async () => {
      store = await target.start();
      session = await connectRaw(store.endpoints[0] ?? '');
    });
    after(async () => {
      session.destroy();
      await store.stop();
    });

    const mayBeLater = target.name === 'etcd' && !isEtcd34;
    for (const [title, call, status, text, later] of cases) {
      test(`${title} gets the expected status`, async () => {
        const answer = await rawCall(session, call);
        const isLater = mayBeLater && answer.text === later?.[1];
        assert.deepEqual([answer.status, answer.text], isLater ? later : [status, text]);
        assert.equal(answer.headers[':status'], 200);
        assert.equal(answer.resetCode, constants.NGHTTP2_NO_ERROR);
      });
    }

    test('the server still answers on an existing connection after malformed calls and garbage bytes on its port', async () => {
      const { hostname, port } = new URL(store.endpoints[0] ?? '');
      for (const bytes of [
        Buffer.alloc(10_000, 0xff),
        Buffer.from('GET / HTTP/0.0\r\n\r\n'),
        Buffer.of(0x16, 3, 1),
      ]) {
        const socket = connect(Number(port), hostname);
        socket.on('error', () => undefined).end(bytes);
        await new Promise((resolve) => socket.resume().on('close', resolve));
      }
      assert.equal((await rawCall(session, { path: RANGE, pieces: [request] })).status, '0');
    });
  });
}
