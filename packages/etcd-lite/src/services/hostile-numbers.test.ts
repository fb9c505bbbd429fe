import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { type CallInfo, RpcError, type UnaryHandler } from '@kubelab/rpc';
import {
  bytesOf,
  CompareResult,
  CompareTarget,
  etcdServices,
  type RangeRequest,
  type TxnRequest,
  type WatchRequest,
} from '@kubelab/rpc/etcd';
import { executeRange } from '../core/mvcc/range.ts';
import type { Member } from '../shell/member.ts';
import { loneMember } from '../testing/lone-member.ts';
import { bindServices } from './bind.ts';
import { WatchSession } from './watch.ts';

const EXTREMES = [-(2n ** 63n), -(2n ** 53n), -1n, 2n ** 53n, 2n ** 62n, 2n ** 63n - 1n];
const key = bytesOf('k');
const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const put = { requestPut: { key, value: key } };

/** Encodes and decodes the request, as if it had come over the network. */
function received(service: keyof typeof etcdServices, rpc: string, request: object): unknown {
  const { requestSerialize, requestDeserialize } = must(etcdServices[service][rpc]);
  return requestDeserialize(requestSerialize(request));
}

/** Returns requests that set each 64-bit field of the API to `n`. */
function requestsWith(
  n: bigint,
): readonly (readonly [service: keyof typeof etcdServices, rpc: string, request: object])[] {
  const fields = [
    'limit',
    'revision',
    'minModRevision',
    'maxModRevision',
    'minCreateRevision',
    'maxCreateRevision',
  ];
  const ranges = fields.map((field) => ({ ...all, [field]: n }));
  const compares = Object.values(CompareTarget).map((target) => ({
    key,
    target,
    version: n,
    createRevision: n,
    modRevision: n,
    lease: n,
  }));
  // Set only the field that `target` selects. These fields form a protobuf oneof, so if several were set,
  // only the last would be sent.
  const compared = compares.map(({ target, ...rest }) => {
    const names = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;
    const name = must(names[target]);
    return { key, target, [name]: name === 'value' ? key : rest[name] };
  });
  return [
    ...ranges.map((request) => ['KV', 'Range', request] as const),
    ...ranges.map((requestRange) => ['KV', 'Txn', { success: [{ requestRange }, put] }] as const),
    ...compared.map(
      (compare) => ['KV', 'Txn', { compare: [compare], success: [put], failure: [put] }] as const,
    ),
    ['KV', 'Put', { key, value: key, lease: n }],
    ['KV', 'Compact', { revision: n }],
    ['Lease', 'LeaseGrant', { ID: n, TTL: 10 }],
    ['Lease', 'LeaseGrant', { TTL: n }],
    ['Lease', 'LeaseTimeToLive', { ID: n, keys: true }],
    ['Lease', 'LeaseRevoke', { ID: n }],
    ['Maintenance', 'HashKV', { revision: n }],
    ['Maintenance', 'MoveLeader', { targetID: n }],
    ['Maintenance', 'Alarm', { action: 2, alarm: 1, memberID: n }],
    ['Cluster', 'MemberRemove', { ID: n }],
    ['Cluster', 'MemberPromote', { ID: n }],
    ['Cluster', 'MemberUpdate', { ID: n, peerURLs: ['http://127.0.0.1:1'] }],
    ['Election', 'Proclaim', { leader: { key, rev: n, lease: n }, value: key }],
    ['Election', 'Resign', { leader: { key, rev: n, lease: n } }],
  ];
}

describe("64-bit integers outside JavaScript's safe range", () => {
  const handlers = new Map<string, UnaryHandler<unknown, unknown>>();
  let member: Member;

  before(async () => {
    member = await loneMember();
    bindServices(
      {
        addService: (definition, { unary = {} }) => {
          for (const [rpc, handler] of Object.entries(unary))
            handlers.set(must(definition[rpc]).path, handler as UnaryHandler<unknown, unknown>);
        },
      },
      member,
      { progressIntervalMs: 600_000 },
    );
    await member.propose({ put: { key, value: key } });
  });
  after(() => member.stop());

  for (const n of EXTREMES) {
    test(`requests that contain ${n} get a response or a gRPC error, and do not crash the member`, async () => {
      for (const [service, rpc, request] of requestsWith(n)) {
        const method = must(etcdServices[service][rpc]);
        const handler = must(handlers.get(method.path));
        const call = {
          path: method.path,
          header: () => undefined,
          signal: AbortSignal.timeout(5000),
          peer: '',
        };
        const asked = received(service, rpc, request);
        try {
          method.responseSerialize(await handler(asked, call as unknown as CallInfo));
        } catch (error) {
          assert.ok(error instanceof RpcError, `${rpc}: ${String(error)}`);
        }
      }
    });
  }

  test('a huge limit means no limit, and a huge comparison value is greater than any revision', async () => {
    const asked = received('KV', 'Range', { ...all, limit: 2n ** 63n - 1n }) as RangeRequest;
    const { kvs } = executeRange(member.machine.store, asked);
    assert.ok((kvs?.length ?? 0) > 0);
    const compare = { key, target: CompareTarget.MOD, result: CompareResult.LESS, modRevision: 2n ** 62n };
    const { succeeded } = (await member.propose({
      txn: received('KV', 'Txn', { compare: [compare] }) as TxnRequest,
    })) as {
      succeeded?: boolean;
    };
    assert.equal(succeeded, true);
  });

  test('a watch that starts at a huge revision stays open after a snapshot restore', () => {
    const sent: object[] = [];
    const session = new WatchSession(member, { send: (response) => sent.push(response) > 0 }, 600_000);
    const createRequest = { key, startRevision: 2n ** 62n };
    session.request(received('Watch', 'Watch', { createRequest }) as WatchRequest);
    member.watches.beforeRestore();
    member.watches.restored();
    session.close();
    assert.equal(sent.length, 1);
  });

  test('MemberUpdate rejects an invalid peer URL before it reaches the Raft log', async () => {
    const update = must(handlers.get('/etcdserverpb.Cluster/MemberUpdate'));
    const call = { path: '', header: () => undefined } as unknown as CallInfo;
    for (const peerURLs of [[], ['garbage'], ['http://x:99999'], ['']]) {
      await assert.rejects(async () => update({ ID: member.clusterView.id, peerURLs }, call), {
        reason: 'memberBadUrls',
      });
    }
  });
});
