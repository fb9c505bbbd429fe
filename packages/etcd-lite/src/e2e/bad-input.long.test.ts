import assert from 'node:assert/strict';
import { type ClientHttp2Session, connect } from 'node:http2';
import { after, before, describe, test } from 'node:test';
import { must, seededRandom } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { type RpcError, StatusCode, statusName } from '@kubelab/rpc';
import { bytesOf, etcdServices } from '@kubelab/rpc/etcd';
import type { TestStore } from '@kubelab/rpc/testing';
import { ProcessCluster } from '../testing/processes.ts';
import { RawClient } from '../testing/raw-client.ts';
import { isInstalled, needsEtcd, targets } from '../testing/targets.ts';

/** The gRPC status code and message of a response. `code` is undefined if there was no response. */
interface Answer {
  readonly code: number | undefined;
  readonly message: string;
}

const b = bytesOf;
const HEADERS = { 'content-type': 'application/grpc', te: 'trailers' };
const FUZZ_ROUNDS = 12;
/** RPCs that are skipped, because even random input could permanently damage the cluster. */
const SPARED = /MemberAdd|MemberRemove|MemberUpdate|AuthEnable|Snapshot|Defragment/;

/** Makes a unary call with arbitrary bytes as its message. */
function post(
  session: ClientHttp2Session,
  path: string,
  message: Uint8Array,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const frame = Buffer.alloc(5 + message.length);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, 5);
  return new Promise((resolve) => {
    const stream = session.request({ ':method': 'POST', ':path': path, ...HEADERS, ...headers });
    let answer: Answer = { code: undefined, message: '' };
    const take = (received: Readonly<Record<string, unknown>>): void => {
      const status = received['grpc-status'];
      if (status === undefined) return;
      const text = received['grpc-message'];
      answer = { code: Number(status), message: typeof text === 'string' ? decodeURIComponent(text) : '' };
    };
    stream.on('response', take);
    stream.on('trailers', take);
    stream.on('error', () => undefined);
    stream.on('close', () => resolve(answer));
    stream.resume();
    stream.end(frame);
  });
}

for (const target of targets) {
  describe(`bad input to ${target.name}`, { skip: target.skip }, () => {
    let store: TestStore;
    let session: ClientHttp2Session;
    let raw: RawClient;
    before(async () => {
      store = await target.start();
      session = connect(must(store.endpoints[0]));
      raw = new RawClient(must(store.endpoints[0]));
    });
    after(async () => {
      session.close();
      raw.close();
      await store.stop();
    });

    const lives = async (): Promise<void> => {
      assert.equal(await raw.outcome('KV', 'Range', { key: b('a') }), 'OK');
    };

    test('a message over the gRPC size limit gets RESOURCE_EXHAUSTED, and one over the request limit gets INVALID_ARGUMENT', async () => {
      const put = (bytes: number): Promise<string> =>
        raw.outcome('KV', 'Put', { key: b('k'), value: Buffer.alloc(bytes) });
      assert.match(
        await put(3 * 1024 * 1024),
        /^RESOURCE_EXHAUSTED grpc: received message larger than max \(\d+ vs\. 2097152\)$/,
      );
      assert.equal(await put(1_700_000), 'INVALID_ARGUMENT etcdserver: request is too large');
      assert.equal(await put(1_500_000), 'OK');
      await lives();
    });

    test('an unknown RPC or service returns UNIMPLEMENTED', async () => {
      for (const path of ['/etcdserverpb.KV/Nothing', '/etcdserverpb.Nothing/Range']) {
        const { code } = await post(session, path, new Uint8Array());
        assert.equal(code, StatusCode.UNIMPLEMENTED, path);
      }
      await lives();
    });

    test('every RPC responds to random bytes with a gRPC status', async () => {
      const random = seededRandom(5);
      const paths = Object.values(etcdServices)
        .flatMap((service) => Object.values(service))
        .filter(
          ({ requestStream, responseStream, path }) =>
            !requestStream && !responseStream && !SPARED.test(path),
        )
        .map(({ path }) => path);
      assert.ok(paths.length > 25);
      for (const path of paths) {
        for (let round = 0; round < FUZZ_ROUNDS; round++) {
          const { code } = await post(session, path, random.bytes(random.int(60)));
          assert.ok(code !== undefined && code >= 0 && code <= 16, `${path}: ${code}`);
        }
      }
      await lives();
    });

    test('a truncated or non-protobuf message returns INTERNAL, as in grpc-go', async () => {
      // Malformed protobuf, such as a field that declares seven bytes but contains three, and a field with an
      // invalid wire type.
      for (const bytes of [
        [0x0a, 7, 1, 2, 3],
        [0x0f],
        [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff],
      ]) {
        const { code } = await post(session, '/etcdserverpb.KV/Range', Uint8Array.from(bytes));
        assert.equal(code, StatusCode.INTERNAL, bytes.join(' '));
      }
      await lives();
    });

    // This request crashes older versions (etcd issue 13553).
    const later = { skip: needsEtcd(target, '3.6') };
    test('a client version that is not valid UTF-8 is rejected', later, async () => {
      const range = (version: string): Promise<Answer> =>
        post(session, '/etcdserverpb.KV/Range', Uint8Array.from([0x0a, 1, 0x61]), {
          'client-api-version': version,
        });
      assert.deepEqual(await range('3.4.0'), { code: 0, message: '' });
      assert.deepEqual(await range('é: no UTF-8 as the latin1 that Node makes of it'), {
        code: StatusCode.INVALID_ARGUMENT,
        message: 'etcdserver: invalid client api version',
      });
    });
  });
}

for (const [name, program] of [
  ['etcd-lite', undefined],
  ['etcd', 'etcd'],
] as const) {
  const skip = program !== undefined && !isInstalled(program) && `no ${program} here`;
  describe(`requests that need a leader, sent to ${name} while it has none`, { skip }, () => {
    let cluster: ProcessCluster;
    let raw: RawClient;
    const hasleader = { hasleader: 'true' };
    before(async () => {
      cluster = await ProcessCluster.startWith(3, program === undefined ? {} : { program: [program] });
      await cluster.leader();
      const [one, ...others] = cluster.members;
      raw = new RawClient(must(one).clientUrl);
      await eventually('it serves', () => raw.call('KV', 'Put', { key: b('k'), value: b('v') }));
      for (const other of others) await cluster.end(other.name, 'SIGKILL');
    });
    after(async () => {
      raw.close();
      await cluster.stop();
    });

    test('calls with the hasleader metadata fail with "no leader", but a serializable read without it succeeds', async () => {
      await eventually('the loss is noticed', async () => {
        const outcome = await raw.outcome('KV', 'Range', { key: b('k') }, hasleader);
        return outcome === 'UNAVAILABLE etcdserver: no leader';
      });
      for (const [service, rpc, request] of [
        ['KV', 'Put', { key: b('k'), value: b('x') }],
        ['KV', 'Txn', {}],
        ['Lease', 'LeaseGrant', { TTL: 60 }],
        ['KV', 'Range', { key: b('k'), serializable: true }],
      ] as const)
        assert.equal(
          await raw.outcome(service, rpc, request, hasleader),
          'UNAVAILABLE etcdserver: no leader',
          rpc,
        );
      assert.equal(await raw.outcome('KV', 'Range', { key: b('k'), serializable: true }), 'OK');
    });

    test('Watch and LeaseKeepAlive streams are rejected with "no leader"', async () => {
      const refusal = (error: RpcError): string => `${statusName(error.code)} ${error.details}`;
      const watch = raw.watchOutcome({ key: b('k') }, hasleader).catch(refusal);
      assert.equal(await watch, 'UNAVAILABLE etcdserver: no leader');
      const keepAlive = raw.exchange('Lease', 'LeaseKeepAlive', { ID: 5 }, hasleader).catch(refusal);
      assert.equal(await keepAlive, 'UNAVAILABLE etcdserver: no leader');
    });
  });
}
