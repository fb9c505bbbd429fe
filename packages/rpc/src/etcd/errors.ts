import { isRpcError, type RpcError, StatusCode, UnsentError } from '../status.ts';

/** The error messages that clients match to recognize etcd's errors. */
export const EtcdText = {
  compacted: 'etcdserver: mvcc: required revision has been compacted',
  futureRevision: 'etcdserver: mvcc: required revision is a future revision',
  noLeader: 'etcdserver: no leader',
  leaderChanged: 'etcdserver: leader changed',
  tooManyRequests: 'etcdserver: too many requests',
  leaseNotFound: 'etcdserver: requested lease not found',
  diskFull: 'etcdserver: no space left on the disk of this member: writes are refused until there is room',
} as const;

function hasText(text: string) {
  return (error: unknown): error is RpcError => isRpcError(error) && error.details === text;
}

export const isCompacted = hasText(EtcdText.compacted);
export const isFutureRevision = hasText(EtcdText.futureRevision);
/** Reports whether the member rejected a write without processing it, because its disk is full. */
export const isDiskFull = hasText(EtcdText.diskFull);

/**
 * Reports whether a read can be retried on another endpoint, which is the case if the server, the connection
 * or the leader failed.
 */
export function isRetryableRead(error: unknown): boolean {
  if (!isRpcError(error)) return false;
  if (error.code === StatusCode.UNAVAILABLE) return true;
  // The connection broke in the middle of a response.
  return error.code === StatusCode.INTERNAL && error.details.includes('RST_STREAM');
}

/**
 * Reports whether a write can safely be retried. That requires that no server accepted it: either there was
 * no connection, or the server rejected the write before proposing it. After any other failure the outcome is
 * unknown, and only the caller can determine it.
 */
export function isRetryableWrite(error: unknown): boolean {
  if (!isRpcError(error)) return false;
  if (error instanceof UnsentError || error.details === EtcdText.tooManyRequests) return true;
  return error.code === StatusCode.UNAVAILABLE && error.details === EtcdText.noLeader;
}
