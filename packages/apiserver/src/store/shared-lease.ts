import type { Clock } from '@kubelab/component-base';
import type { LeaseId, Store } from './store.ts';

const REUSE_MS = 60_000;

/**
 * Provides etcd leases for objects that expire. Objects written within the same minute share one lease. The
 * lease's TTL is `ttlMs` plus one minute, so that no object expires early.
 */
export function sharedLease(store: Store, clock: Clock, ttlMs: number): () => Promise<LeaseId> {
  let current: { readonly lease: Promise<LeaseId>; readonly untilMs: number } | undefined;
  return () => {
    const nowMs = clock.monotonic();
    if (current !== undefined && nowMs < current.untilMs) return current.lease;
    const seconds = Math.ceil((ttlMs + REUSE_MS) / 1000);
    const lease = store.leaseGrant(seconds);
    current = { lease, untilMs: nowMs + REUSE_MS };
    lease.catch(() => {
      // The caller gets the error. Forget this lease, so that the next write requests a new one.
      if (current?.lease === lease) current = undefined;
    });
    return lease;
  };
}
