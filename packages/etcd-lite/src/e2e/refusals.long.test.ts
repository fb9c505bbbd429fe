import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { bytesOf } from '@kubelab/rpc/etcd';
import { BothStores, isRefusal, type Refusal } from '../testing/both.ts';
import type { Service } from '../testing/raw-client.ts';
import { isEtcd34 } from '../testing/targets.ts';

interface Case {
  readonly name: string;
  readonly service: Service;
  readonly rpc: string;
  readonly request: object;
  /**
   * Set if etcd-lite deliberately responds differently from etcd 3.4. It holds etcd-lite's response and the
   * reason for the difference. Later etcd releases may respond as etcd-lite does.
   */
  readonly ours?: { readonly answer: Refusal | 'ok'; readonly because: string };
}

const b = bytesOf;
const key = b('a');
const put = (name: string, more: object = {}): object => ({
  requestPut: { key: b(name), value: b('x'), ...more },
});
const get = (name: string, more: object = {}): object => ({ requestRange: { key: b(name), ...more } });
const del = (name: string, end?: string): object => ({
  requestDeleteRange: { key: b(name), ...(end === undefined ? {} : { rangeEnd: b(end) }) },
});
const many = (count: number, op: (name: string) => object): object[] =>
  Array.from({ length: count }, (_, i) => op(`m${i}`));
const kv = (name: string, rpc: string, request: object, ours?: Case['ours']): Case => {
  return { name, service: 'KV', rpc, request, ...(ours && { ours }) };
};
const txn = (name: string, success: object[], more: object = {}): Case =>
  kv(name, 'Txn', { success, ...more });
const FUTURE = 1_000_000;
const INVALID_ARGUMENT = 3;

/**
 * Each request is invalid in a different way. The store holds several versions of the key `a`, and the oldest
 * ones have been compacted.
 */
const CASES: readonly Case[] = [
  kv('put without a key', 'Put', { value: b('x') }),
  kv('put with both a value and ignoreValue', 'Put', { key, value: b('x'), ignoreValue: true }),
  kv('put with both a lease and ignoreLease', 'Put', { key, lease: 5, ignoreLease: true }),
  kv('put with ignoreValue for a missing key', 'Put', { key: b('absent'), ignoreValue: true }),
  kv('put with ignoreLease for a missing key', 'Put', { key: b('absent'), value: b('x'), ignoreLease: true }),
  kv('put with an unknown lease', 'Put', { key, value: b('x'), lease: 4711 }),
  kv('put with a negative lease', 'Put', { key, value: b('x'), lease: -5 }),
  kv('put that is too large', 'Put', { key, value: Buffer.alloc(1_600_000) }),
  kv('put of a key of a megabyte', 'Put', { key: Buffer.alloc(1_600_000, 1) }),
  kv('range without a key', 'Range', {}),
  kv('range without a key, with an end', 'Range', { rangeEnd: b('z') }),
  kv('range at a future revision', 'Range', { key, revision: FUTURE }),
  kv('range at a compacted revision', 'Range', { key, revision: 2 }),
  kv('range at a negative revision', 'Range', { key, revision: -1 }),
  kv('range with a negative limit', 'Range', { key, limit: -1 }),
  kv(
    'range with an invalid sort order',
    'Range',
    { key, sortOrder: 7 },
    {
      answer: { code: INVALID_ARGUMENT, details: 'etcdserver: invalid sort option' },
      because: '3.4 and 3.5 ignore it, later releases refuse it',
    },
  ),
  kv('delete without a key', 'DeleteRange', {}),
  kv('delete without a key, with an end', 'DeleteRange', { rangeEnd: b('z') }),
  kv('compaction at a future revision', 'Compact', { revision: FUTURE }),
  kv('repeated compaction', 'Compact', { revision: 3 }),
  kv('compaction at revision 0', 'Compact', {}),
  kv('compaction of a negative revision', 'Compact', { revision: -7 }),
  txn('txn with too many operations', many(129, put)),
  txn('txn with too many comparisons', [], {
    compare: Array.from({ length: 129 }, () => ({ key, version: 1 })),
  }),
  txn('txn with too many operations in the failure branch', [], { failure: many(129, get) }),
  txn('txn with the maximum number of operations', many(128, get)),
  txn('txn with too many operations in a nested txn', [{ requestTxn: { success: many(129, get) } }]),
  txn('txn that puts a key twice', [put('d'), put('d')]),
  txn('txn that puts a key twice, once nested', [put('d'), { requestTxn: { success: [put('d')] } }]),
  txn('txn that puts a key in both branches of a nested one', [
    { requestTxn: { success: [put('d')], failure: [put('d')] } },
  ]),
  txn('txn that puts and deletes a key', [put('d'), del('d')]),
  txn('txn that puts a key into a range that it deletes', [del('c', 'e'), put('d')]),
  txn('txn that deletes twice', [del('c', 'e'), del('d')]),
  txn('txn that puts a key and deletes it in a nested txn', [
    put('d'),
    { requestTxn: { success: [del('c', 'e')] } },
  ]),
  txn('txn with a put without a key', [{ requestPut: { value: b('x') } }]),
  txn('txn with a range without a key', [{ requestRange: {} }]),
  txn('txn with a deletion without a key', [{ requestDeleteRange: {} }]),
  txn('txn with a comparison without a key', [], { compare: [{ version: 1 }] }),
  txn('txn with an empty operation', [{}]),
  txn('txn that reads a future revision and writes', [put('not-written'), get('a', { revision: FUTURE })]),
  txn('txn that reads a compacted revision and writes', [put('not-written'), get('a', { revision: 2 })]),
  txn('txn that reads a future revision', [get('a', { revision: FUTURE })]),
  txn('nested txn that reads a compacted revision', [
    { requestTxn: { success: [get('a', { revision: 2 })] } },
  ]),
  txn('txn with an unknown lease', [put('d', { lease: 4711 })]),
  txn('txn with ignoreValue for a missing key', [{ requestPut: { key: b('absent'), ignoreValue: true } }]),
  { name: 'lease with too long a TTL', service: 'Lease', rpc: 'LeaseGrant', request: { TTL: 9_000_000_001 } },
  { name: 'lease that exists', service: 'Lease', rpc: 'LeaseGrant', request: { ID: 77, TTL: 60 } },
  { name: 'revocation of an unknown lease', service: 'Lease', rpc: 'LeaseRevoke', request: { ID: 4711 } },
  { name: 'revocation of lease 0', service: 'Lease', rpc: 'LeaseRevoke', request: {} },
  { name: 'removal of an unknown member', service: 'Cluster', rpc: 'MemberRemove', request: { ID: 42 } },
  {
    name: 'update of an unknown member',
    service: 'Cluster',
    rpc: 'MemberUpdate',
    request: { ID: 42, peerURLs: ['http://127.0.0.1:1'] },
  },
  { name: 'promotion of an unknown member', service: 'Cluster', rpc: 'MemberPromote', request: { ID: 42 } },
  { name: 'member without a URL', service: 'Cluster', rpc: 'MemberAdd', request: {} },
  {
    name: 'member with an invalid URL',
    service: 'Cluster',
    rpc: 'MemberAdd',
    request: { peerURLs: ['nonsense'] },
  },
  {
    name: 'member with an unsupported URL scheme',
    service: 'Cluster',
    rpc: 'MemberAdd',
    request: { peerURLs: ['ftp://a:1'] },
  },
  {
    name: 'leadership transfer to an unknown member',
    service: 'Maintenance',
    rpc: 'MoveLeader',
    request: { targetID: 42 },
  },
  { name: 'hash at a future revision', service: 'Maintenance', rpc: 'HashKV', request: { revision: FUTURE } },
  { name: 'hash at a compacted revision', service: 'Maintenance', rpc: 'HashKV', request: { revision: 2 } },
  { name: 'auth without root', service: 'Auth', rpc: 'AuthEnable', request: {} },
  { name: 'user without a name', service: 'Auth', rpc: 'UserAdd', request: { password: 'x' } },
  { name: 'unknown user', service: 'Auth', rpc: 'UserGet', request: { name: 'nobody' } },
  { name: 'deletion of an unknown user', service: 'Auth', rpc: 'UserDelete', request: { name: 'nobody' } },
  {
    name: 'password change for an unknown user',
    service: 'Auth',
    rpc: 'UserChangePassword',
    request: { name: 'nobody', password: 'x' },
  },
  {
    name: 'granting a role to an unknown user',
    service: 'Auth',
    rpc: 'UserGrantRole',
    request: { user: 'nobody', role: 'r' },
  },
  {
    name: 'revoking a role from an unknown user',
    service: 'Auth',
    rpc: 'UserRevokeRole',
    request: { name: 'nobody', role: 'r' },
  },
  { name: 'role without a name', service: 'Auth', rpc: 'RoleAdd', request: {} },
  { name: 'unknown role', service: 'Auth', rpc: 'RoleGet', request: { role: 'nothing' } },
  { name: 'deletion of an unknown role', service: 'Auth', rpc: 'RoleDelete', request: { role: 'nothing' } },
  {
    name: 'granting a permission to an unknown role',
    service: 'Auth',
    rpc: 'RoleGrantPermission',
    request: { name: 'nothing', perm: { key } },
  },
  {
    name: 'granting an empty permission',
    service: 'Auth',
    rpc: 'RoleGrantPermission',
    request: { name: 'nothing' },
    ours: {
      answer: { code: INVALID_ARGUMENT, details: 'etcdserver: permission not given' },
      because: '3.5 looks at the permission first',
    },
  },
  {
    name: 'revoking a permission from an unknown role',
    service: 'Auth',
    rpc: 'RoleRevokePermission',
    request: { role: 'nothing', key },
  },
  {
    name: 'login without auth',
    service: 'Auth',
    rpc: 'Authenticate',
    request: { name: 'root', password: 'x' },
  },
];

const { skip } = BothStores;

describe("errors have the same codes and messages as etcd's", { skip }, () => {
  let both: BothStores;
  before(async () => {
    both = await BothStores.start();
    for (const client of both.clients) {
      for (let i = 0; i < 5; i++) await client.put({ key, value: b(String(i)) });
      await client.compact({ revision: 3, physical: true });
      await client.leaseGrant({ ID: 77, TTL: 600 });
    }
  });
  after(() => both.stop());

  for (const { name, service, rpc, request, ours } of CASES) {
    test(name, async () => {
      const [theirs, mine] = await both.rawOutcomes((raw) => raw.call(service, rpc, request));
      if (ours === undefined) return assert.deepEqual(mine, theirs);
      if (isEtcd34) assert.notDeepEqual(mine, theirs, `the expected difference is gone: ${ours.because}`);
      if (ours.answer === 'ok') assert.ok(!isRefusal(mine), ours.because);
      else assert.deepEqual(mine, ours.answer, ours.because);
    });
  }

  test('a range with an invalid sort target is rejected as in etcd 3.5 (3.4 crashes)', async () => {
    const [, ours] = both.clients;
    await assert.rejects(ours.range({ key, rangeEnd: b('z'), sortTarget: 9, sortOrder: 1 }), {
      code: INVALID_ARGUMENT,
      details: 'etcdserver: invalid sort option',
    });
  });

  test('after all the rejected requests, etcd and etcd-lite still contain the same keys', async () => {
    const [theirs, mine] = await both.outcomes((client) => client.range({ key: b('\0'), rangeEnd: b('\0') }));
    assert.deepEqual(mine, theirs);
  });
});
