import type { LeaseId } from '@kubelab/rpc/etcd';
import { EtcdError } from './errors.ts';
import type { KeyText } from './mvcc/keys.ts';

/** etcd's maximum lease TTL, in seconds. */
export const LEASE_TTL_MAX = 9_000_000_000;

export interface Lease {
  readonly id: LeaseId;
  /** The granted TTL in seconds. */
  readonly ttl: number;
  /**
   * The remaining seconds at the leader's last checkpoint of this lease; 0 if there was none, in which case
   * the full TTL applies.
   */
  remainingTtl: number;
  readonly keys: Set<KeyText>;
}

/**
 * The leases as determined by the log: which exist, and which keys are attached to each. The lessor has no
 * clock. The leader notices that a lease has expired (`shell/lease-expiry.ts`) and proposes its revocation.
 * Invariants
 *   LEASE-1  a key is attached to at most one lease: the lease named in the key's latest version
 */
export class Lessor {
  readonly #leases = new Map<LeaseId, Lease>();
  readonly #leaseOfKey = new Map<KeyText, Lease>();

  get(id: LeaseId): Lease | undefined {
    return this.#leases.get(id);
  }
  all(): IterableIterator<Lease> {
    return this.#leases.values();
  }

  grant(id: LeaseId, ttl: number, remainingTtl = 0): Lease {
    if (id === 0) throw new EtcdError('leaseNotFound');
    if (ttl > LEASE_TTL_MAX) throw new EtcdError('leaseTtlTooLarge');
    if (this.#leases.has(id)) throw new EtcdError('leaseExists');
    const lease: Lease = { id, ttl, remainingTtl, keys: new Set() };
    this.#leases.set(id, lease);
    return lease;
  }

  /**
   * Removes the lease and returns its attached keys. They are sorted, so that every member deletes them in
   * the same order.
   */
  revoke(id: LeaseId): KeyText[] {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new EtcdError('leaseNotFound');
    this.#leases.delete(id);
    return [...lease.keys].sort((a, b) => (a < b ? -1 : 1));
  }

  /** Attaches a key to a lease, or detaches the key if `id` is 0. Called for every put and deletion. */
  attach(key: KeyText, id: LeaseId): void {
    const before = this.#leaseOfKey.get(key);
    if (before !== undefined) {
      if (before.id === id) return;
      before.keys.delete(key);
      this.#leaseOfKey.delete(key);
    }
    if (id === 0) return;
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.keys.add(key);
    this.#leaseOfKey.set(key, lease);
  }

  /** Records a lease's remaining TTL. Does nothing if the lease has been revoked in the meantime. */
  checkpoint(id: LeaseId, remainingTtl: number): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined) lease.remainingTtl = remainingTtl;
  }
}
