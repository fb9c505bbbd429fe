import type { Init } from '@kubelab/rpc';
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type LeaseId,
  prefixEnd,
  type RangeRequest,
  SortOrder,
  SortTarget,
} from '@kubelab/rpc/etcd';
import type { LocalClient } from './local-client.ts';

// Each caller that waits for a lock or an election has its own key under the lock's or election's name. The
// oldest key wins, as in etcd's client/v3/concurrency.

/** The common prefix of all keys of the queue. */
export function queuePrefix(name: Uint8Array): Buffer {
  return Buffer.concat([name, Buffer.from('/')]);
}

/** Returns the queue key of the caller that holds this lease. */
export function queueKey(name: Uint8Array, lease: LeaseId): Buffer {
  return Buffer.concat([queuePrefix(name), Buffer.from(lease.toString(16))]);
}

export function oldest(prefix: Uint8Array): Init<RangeRequest> {
  return byAge(prefix, SortOrder.ASCEND);
}

export function createdAt(key: Uint8Array, createRevision: number): Init<Compare> {
  return { key, target: CompareTarget.CREATE, result: CompareResult.EQUAL, createRevision };
}

/**
 * Waits until all older keys in the queue are deleted. Watches only the immediately preceding key, so that a
 * deletion does not wake every waiter.
 */
export async function waitForOlder(
  client: LocalClient,
  prefix: Uint8Array,
  createRevision: number,
): Promise<void> {
  const older = { ...byAge(prefix, SortOrder.DESCEND), maxCreateRevision: createRevision - 1 };
  for (;;) {
    const { kvs, header } = await client.range(older);
    const [next] = kvs;
    if (next === undefined) return;
    await client.deleted(next.key, header.revision);
  }
}

function byAge(prefix: Uint8Array, sortOrder: number): Init<RangeRequest> {
  return { key: prefix, rangeEnd: prefixEnd(prefix), limit: 1, sortOrder, sortTarget: SortTarget.CREATE };
}
