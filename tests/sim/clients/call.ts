import { EtcdError, learnerGuard } from '@kubelab/etcd-lite';
import { type CallInfo, type Init, loadProto } from '@kubelab/rpc';
import {
  bytesOf,
  type CompactionRequest,
  type CompactionResponse,
  type Compare,
  CompareResult,
  CompareTarget,
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyValue,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseId,
  type LeaseKeepAliveResponse,
  type LeaseRevokeRequest,
  type LeaseRevokeResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type TxnRequest,
  type TxnResponse,
} from '@kubelab/rpc/etcd';
import type { Running } from '../world/sim-node.ts';
import type { Answer, Request, Seen } from './operation.ts';
import { text } from './received.ts';

/**
 * The part of etcd's API that the clients use, provided by a simulated member or by a connection to a real
 * one.
 */
export interface Store {
  put(request: PutRequest): Promise<Init<PutResponse>>;
  deleteRange(request: DeleteRangeRequest): Promise<Init<DeleteRangeResponse>>;
  range(request: RangeRequest): Promise<Init<RangeResponse>>;
  txn(request: TxnRequest): Promise<Init<TxnResponse>>;
  compact(request: CompactionRequest): Promise<Init<CompactionResponse>>;
  leaseGrant(request: LeaseGrantRequest): Promise<Init<LeaseGrantResponse>>;
  leaseRevoke(request: LeaseRevokeRequest): Promise<Init<LeaseRevokeResponse>>;
  leaseKeepAlive(id: LeaseId): Promise<Init<LeaseKeepAliveResponse>>;
}

/** Calls a simulated member's services, as its transport would. */
export function storeOf({ kv, lease, member }: Running): Store {
  const guard = learnerGuard(member);
  const guarded =
    <Req, Res>(rpc: string, fn: (request: Req) => Promise<Res>) =>
    async (request: Req): Promise<Res> => {
      await guard(request, callOf(`/etcdserverpb.${rpc}`));
      return fn(request);
    };
  return {
    put: guarded('KV/Put', kv.put),
    deleteRange: guarded('KV/DeleteRange', kv.deleteRange),
    range: guarded('KV/Range', kv.range),
    txn: guarded('KV/Txn', kv.txn),
    compact: guarded('KV/Compact', kv.compact),
    leaseGrant: guarded('Lease/LeaseGrant', lease.grant),
    leaseRevoke: guarded('Lease/LeaseRevoke', lease.revoke),
    leaseKeepAlive: guarded('Lease/LeaseKeepAlive', lease.keepAlive),
  };
}

/** Builds the `CallInfo` that a transport would pass for a call. */
export function callOf(path: string): CallInfo {
  return {
    path,
    header: () => undefined,
    headers: () => [],
    clientCommonName: undefined,
    clientCertificate: undefined,
    deadlineMs: undefined,
    signal: new AbortController().signal,
    peer: 'sim',
  };
}

export async function call(store: Store, request: Request): Promise<Answer> {
  switch (request.type) {
    case 'put': {
      const response = await store.put(putRequest(request.key, request.value, request.lease));
      return { revision: revisionOf(response), previous: response.prevKv ? [seen(response.prevKv)] : [] };
    }
    case 'delete': {
      const range = { key: bytesOf(request.key), rangeEnd: bytesOf(request.end ?? '') };
      const response = await store.deleteRange({ ...range, prevKv: true });
      return { revision: revisionOf(response), previous: (response.prevKvs ?? []).map(seen) };
    }
    case 'get': {
      const response = await store.range(rangeRequest(request.key, request.end, request.serializable));
      return { revision: revisionOf(response), found: (response.kvs ?? []).map(seen) };
    }
    case 'cas': {
      const txn = txnRequest({
        compare: [modRevisionIs(request.key, request.expected)],
        success: [{ requestPut: putRequest(request.key, request.value, 0) }],
        failure: [{ requestRange: rangeRequest(request.key, undefined, false) }],
      });
      const response = await store.txn(txn);
      const { responseRange: range, responsePut: put } = response.responses?.[0] ?? {};
      return {
        revision: revisionOf(response),
        succeeded: response.succeeded === true,
        previous: put?.prevKv ? [seen(put.prevKv)] : [],
        found: (range?.kvs ?? []).map(seen),
      };
    }
    case 'grant':
      return renewal(await store.leaseGrant({ ID: request.lease, TTL: request.ttlSeconds }));
    case 'keep-alive':
      return renewal(await store.leaseKeepAlive(request.lease));
    case 'revoke':
      return { revision: revisionOf(await store.leaseRevoke({ ID: request.lease })) };
    case 'compact':
      return { revision: revisionOf(await store.compact({ revision: request.revision, physical: false })) };
  }
}

function renewal(response: Init<LeaseKeepAliveResponse>): Answer {
  return { revision: revisionOf(response), ttlSeconds: Number(response.TTL) };
}

/** Whether the error guarantees that the request had no effect. */
export function isRefusal(err: unknown): boolean {
  return err instanceof EtcdError && !UNCERTAIN.has(err.reason);
}

const UNCERTAIN: ReadonlySet<EtcdError['reason']> = new Set([
  'timeout',
  'timeoutLeaderFail',
  'stopped',
  'leaderChanged',
]);

/**
 * Fills in all missing fields by encoding and decoding the request, because members expect decoded messages,
 * in which every field is present.
 */
export function txnRequest(request: Init<TxnRequest>): TxnRequest {
  return txnCodec.decode(txnCodec.encode(request));
}

const txnCodec = loadProto('etcd').message<TxnRequest>('etcdserverpb.TxnRequest');
const rangeCodec = loadProto('etcd').message<RangeRequest>('etcdserverpb.RangeRequest');

function modRevisionIs(key: string, modRevision: number): Init<Compare> {
  return { result: CompareResult.EQUAL, target: CompareTarget.MOD, key: bytesOf(key), modRevision };
}

function putRequest(key: string, value: string, lease: number) {
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    lease,
    prevKv: true,
    ignoreValue: false,
    ignoreLease: false,
  };
}

function rangeRequest(key: string, end: string | undefined, serializable: boolean): RangeRequest {
  return rangeCodec.decode(
    rangeCodec.encode({ key: bytesOf(key), rangeEnd: bytesOf(end ?? ''), serializable }),
  );
}

export function revisionOf({ header }: Pick<Init<PutResponse>, 'header'>): number {
  return header?.revision ?? 0;
}

function seen(kv: Init<KeyValue>): Seen {
  return {
    key: text(kv.key),
    value: text(kv.value),
    modRevision: kv.modRevision ?? 0,
    createRevision: kv.createRevision ?? 0,
    version: kv.version ?? 0,
  };
}
