import type { Init } from '../wire.ts';
import { type CallOptions, Endpoints, type EtcdClientOptions } from './endpoints.ts';
import { etcdServices } from './services.ts';
import type * as pb from './messages.ts';
import { type WatchHandlers, type WatchOptions, WatchStream } from './watch.ts';

/**
 * A client for any etcd v3 cluster. All request fields are optional. Reads are retried on the next endpoint
 * if the server, the connection or the leader fails. Writes are retried only if no server can have accepted
 * them. All methods reject with `RpcError`. If a write fails with UNAVAILABLE, DEADLINE_EXCEEDED or
 * CANCELLED, its outcome is unknown.
 */
export class EtcdClient {
  readonly #endpoints: Endpoints;
  readonly #options: EtcdClientOptions;

  constructor(options: EtcdClientOptions) {
    this.#options = options;
    this.#endpoints = new Endpoints(options);
  }

  range(request: Init<pb.RangeRequest>, options?: CallOptions): Promise<pb.RangeResponse> {
    return this.#endpoints.call('KV', 'Range', 'read', request, options);
  }

  put(request: Init<pb.PutRequest>, options?: CallOptions): Promise<pb.PutResponse> {
    return this.#endpoints.call('KV', 'Put', 'write', request, options);
  }

  deleteRange(request: Init<pb.DeleteRangeRequest>, options?: CallOptions): Promise<pb.DeleteRangeResponse> {
    return this.#endpoints.call('KV', 'DeleteRange', 'write', request, options);
  }

  txn(request: Init<pb.TxnRequest>, options?: CallOptions): Promise<pb.TxnResponse> {
    return this.#endpoints.call('KV', 'Txn', isReadOnly(request) ? 'read' : 'write', request, options);
  }

  compact(request: Init<pb.CompactionRequest>, options?: CallOptions): Promise<pb.CompactionResponse> {
    return this.#endpoints.call('KV', 'Compact', 'write', request, options);
  }

  leaseGrant(request: Init<pb.LeaseGrantRequest>, options?: CallOptions): Promise<pb.LeaseGrantResponse> {
    return this.#endpoints.call('Lease', 'LeaseGrant', 'write', request, options);
  }

  leaseRevoke(request: Init<pb.LeaseRevokeRequest>, options?: CallOptions): Promise<pb.LeaseRevokeResponse> {
    return this.#endpoints.call('Lease', 'LeaseRevoke', 'write', request, options);
  }

  leaseTimeToLive(
    request: Init<pb.LeaseTimeToLiveRequest>,
    options?: CallOptions,
  ): Promise<pb.LeaseTimeToLiveResponse> {
    return this.#endpoints.call('Lease', 'LeaseTimeToLive', 'read', request, options);
  }

  leaseLeases(options?: CallOptions): Promise<pb.LeaseLeasesResponse> {
    return this.#endpoints.call('Lease', 'LeaseLeases', 'read', {}, options);
  }

  /** Renews the lease once. A TTL of 0 in the response means that the lease no longer exists. */
  leaseKeepAlive(id: pb.LeaseId): Promise<pb.LeaseKeepAliveResponse> {
    return this.#endpoints.exchange('Lease', 'LeaseKeepAlive', { ID: id });
  }

  memberList(options?: CallOptions): Promise<pb.MemberListResponse> {
    return this.#endpoints.call('Cluster', 'MemberList', 'read', { linearizable: true }, options);
  }

  memberAdd(request: Init<pb.MemberAddRequest>, options?: CallOptions): Promise<pb.MemberAddResponse> {
    return this.#endpoints.call('Cluster', 'MemberAdd', 'write', request, options);
  }

  /**
   * Returns the status of the member at `endpoint`, or of the current member by default. The call is not
   * retried on another member.
   */
  status(endpoint?: string, options: CallOptions = {}): Promise<pb.StatusResponse> {
    return this.#at(endpoint, 'Status', {}, options);
  }

  hashKv(endpoint: string, revision = 0, options: CallOptions = {}): Promise<pb.HashKVResponse> {
    return this.#at(endpoint, 'HashKV', { revision }, options);
  }

  /**
   * Transfers leadership to `targetId`. `endpoint` must be the leader, because other members reject this
   * request.
   */
  moveLeader(
    endpoint: string,
    targetId: pb.MemberId,
    options: CallOptions = {},
  ): Promise<pb.MoveLeaderResponse> {
    return this.#at(endpoint, 'MoveLeader', { targetID: targetId }, options);
  }

  alarm(request: Init<pb.AlarmRequest>, options?: CallOptions): Promise<pb.AlarmResponse> {
    return this.#endpoints.call('Maintenance', 'Alarm', 'write', request, options);
  }

  /** Each watch has its own stream, so that a slow one does not block the others. */
  watch(options: WatchOptions, handlers: WatchHandlers): WatchStream {
    return new WatchStream(this.#endpoints, options, handlers, this.#options);
  }

  close(): void {
    this.#endpoints.close();
  }

  #at<Res>(endpoint: string | undefined, rpc: string, request: object, options: CallOptions): Promise<Res> {
    const channel = endpoint === undefined ? this.#endpoints.current : this.#endpoints.of(endpoint);
    return this.#endpoints.asUser(channel, {}, (metadata) =>
      channel.unary(etcdServices.Maintenance, rpc, request, {
        metadata,
        timeoutMs: options.timeoutMs ?? STATUS_TIMEOUT_MS,
        signal: options.signal,
      }),
    );
  }
}

const STATUS_TIMEOUT_MS = 5000;

function isReadOnly(txn: Init<pb.TxnRequest>): boolean {
  const ops = [...(txn.success ?? []), ...(txn.failure ?? [])];
  return ops.every(
    ({ requestPut, requestDeleteRange, requestTxn }) =>
      !requestPut && !requestDeleteRange && (!requestTxn || isReadOnly(requestTxn)),
  );
}
