import { type CallInfo, RpcError, StatusCode } from '@kubelab/rpc';
import { isAnotherIncarnation } from '../core/members/replicated-members.ts';
import { isUrl } from '../flags/urls.ts';
import type { PeerServiceOptions } from './peer-types.ts';

/** etcd's error message for a member that has been removed from the cluster. */
export const REMOVED_TEXT = 'the member has been permanently removed from the cluster';

export const DATA_LOST_TEXT = 'the member has forgotten what it knew under this id';

type CallerOptions = Pick<
  PeerServiceOptions,
  'clusterId' | 'raftId' | 'isRemoved' | 'incarnations' | 'onDataLossDetected' | 'onMet'
>;

/** The maximum number of URLs accepted from a caller. No real member has this many. */
const URLS_MAX = 16;

/**
 * Parses the URLs that the caller advertises. This member will connect to these URLs, so any invalid ones are
 * dropped.
 */
function urlsIn(header: string | undefined): string[] {
  return (header ?? '').split(',').slice(0, URLS_MAX).filter(isUrl);
}

/**
 * Returns the caller's Raft id. Throws if the caller belongs to another cluster, or expects a different
 * member at this address (because the address is wrong or this member has a new id).
 */
export function callerOf(call: Pick<CallInfo, 'header'>, options: CallerOptions): string {
  const { clusterId, raftId, isRemoved, incarnations } = options;
  const from = call.header('raft-id') ?? '';
  if (call.header('cluster-id') !== clusterId) {
    throw new RpcError(StatusCode.FAILED_PRECONDITION, 'etcdserver: cluster ID mismatch');
  }
  if (isRemoved(from)) throw new RpcError(StatusCode.FAILED_PRECONDITION, REMOVED_TEXT);
  const to = call.header('raft-id-to');
  if (to !== undefined && to !== raftId) {
    throw new RpcError(StatusCode.FAILED_PRECONDITION, `this is member ${raftId}, not ${to}`);
  }
  if (isAnotherIncarnation(incarnations.of(from), call.header('raft-life') ?? '')) {
    throw new RpcError(StatusCode.FAILED_PRECONDITION, DATA_LOST_TEXT);
  }
  if (isAnotherIncarnation(call.header('raft-life-to') ?? '', incarnations.own)) options.onDataLossDetected();
  else options.onMet(from, urlsIn(call.header('raft-urls')));
  return from;
}
