import type { Operation } from '../clients/operation.ts';
import { covers, type Keys } from '../clients/rich-request.ts';
import type { Change, Revisions } from './revisions.ts';
import { deletionsOf } from './rich-order.ts';
import { require } from './violation.ts';

/**
 * Checks that no lease expires early: its keys must exist for as long as the last known renewal guarantees.
 */
export class LeasePromises {
  /** Lease → the earliest time at which it may expire. */
  readonly #untilMs = new Map<number, number>();
  /** Lease → the time at which its revocation was requested. */
  readonly #revokedMs = new Map<number, number>();

  /** The time at which a client first learned of each lease. */
  readonly #knownMs = new Map<number, number>();

  /**
   * The key ranges that clients have asked to delete. If a key in one of them disappears, the cause need not
   * be a lease expiry.
   */
  readonly #deletions = new Map<string, Keys>();

  /**
   * Records the lease revocation or key deletions that a request asks for. They may take effect at any time
   * after the request was sent.
   */
  asked({ request, invokedMs }: Operation): void {
    if (request.type === 'revoke' && !this.#revokedMs.has(request.lease))
      this.#revokedMs.set(request.lease, invokedMs);
    for (const range of deletionsOf(request)) this.#deletions.set(`${range.key}..${range.end}`, range);
  }

  /**
   * Records and checks a response. A lease's TTL is counted from when the request was sent, which is the
   * earliest time at which the etcd member can have started its timer.
   */
  answered(operation: Operation, nowMs = operation.returnedMs): void {
    const { request, outcome, answer, invokedMs } = operation;
    if (outcome !== 'refused') this.asked(operation);
    if (request.type === 'time-to-live' && outcome === 'ok' && answer?.ttlSeconds === -1)
      this.#requireOver(request.lease, invokedMs, nowMs, 'is reported as expired');
    if (request.type === 'leases' && outcome === 'ok') {
      for (const lease of this.#untilMs.keys())
        if (answer?.leases?.includes(lease) !== true)
          this.#requireOver(lease, invokedMs, nowMs, 'is not in the list');
    }
    const isLease = request.type === 'grant' || request.type === 'keep-alive';
    if (!isLease || outcome !== 'ok' || (answer?.ttlSeconds ?? 0) <= 0) return;
    const untilMs = invokedMs + (answer?.ttlSeconds ?? 0) * 1000;
    if (!this.#knownMs.has(request.lease)) this.#knownMs.set(request.lease, nowMs);
    this.#untilMs.set(request.lease, Math.max(untilMs, this.#untilMs.get(request.lease) ?? 0));
  }

  /**
   * Fails if the lease disappeared before its earliest possible expiry. The check is skipped if no client
   * knew of the lease when the request was sent (`invokedMs`), because the lease may not have been granted
   * yet.
   */
  #requireOver(lease: number, invokedMs: number, nowMs: number, what: string): void {
    if ((this.#knownMs.get(lease) ?? Infinity) > invokedMs) return;
    const untilMs = Math.min(this.#untilMs.get(lease) ?? 0, this.#revokedMs.get(lease) ?? Infinity);
    require(nowMs >= untilMs, 'lease-early', () =>
      `lease ${lease} ${what} ${(untilMs - nowMs).toFixed(0)} ms before it expired`);
  }

  /**
   * Checks that a key with a lease was not deleted before the lease ended. Called once per change, when the
   * first member applies it.
   */
  applied({ key, value, revision, previous }: Change, nowMs: number): void {
    if (value !== undefined || previous === undefined || previous.lease === 0) return;
    if (this.#deletions.values().some((range) => covers(range, key))) return;
    const { lease } = previous;
    const untilMs = Math.min(this.#untilMs.get(lease) ?? 0, this.#revokedMs.get(lease) ?? Infinity);
    require(nowMs >= untilMs, 'lease-early', () =>
      `${key} vanished at revision ${revision}, ${(untilMs - nowMs).toFixed(0)} ms before lease ` +
      `${lease} was over`);
  }
}

/** Checks that when a lease expires or is revoked, all its keys are deleted in one revision. */
export function checkLeaseEnds(operations: readonly Operation[], revisions: Revisions): void {
  const asked = operations.flatMap(({ request }) => deletionsOf(request));
  for (let revision = 2; revision <= revisions.last; revision++) {
    const changes = revisions.at(revision);
    for (const { key, value, previous } of changes) {
      const lease = previous?.lease ?? 0;
      if (value !== undefined || lease === 0 || asked.some((range) => covers(range, key))) continue;
      for (const attached of revisions.range('', '\uffff', revision - 1)) {
        const isGone = changes.some((change) => change.key === attached.key && change.value === undefined);
        require(attached.lease !== lease || isGone, 'lease-ends', () =>
          `lease ${lease} ended in revision ${revision}, and ${attached.key} is still there`);
      }
    }
  }
}
