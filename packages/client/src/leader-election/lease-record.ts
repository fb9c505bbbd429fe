import type { DeepReadonly, Lease, LeaseSpec } from '@kubelab/api';
import { rfc3339Micro } from '@kubelab/component-base';

type Metadata = DeepReadonly<Lease>['metadata'];

/**
 * The Lease as it was last read, and when this process last saw it change. That time is from the local
 * monotonic clock, because the clocks of other replicas are never used (LE-1).
 */
export interface Observation {
  readonly lease: DeepReadonly<Lease>;
  readonly atMs: number;
}

/**
 * Records a read of the lease. `atMs` only advances if the leader election record has changed, because
 * reading the same lease again is not a renewal.
 */
export function observe(
  last: Observation | undefined,
  lease: DeepReadonly<Lease>,
  nowMs: number,
): Observation {
  const isSame = last !== undefined && recordOf(last.lease) === recordOf(lease);
  return { lease, atMs: isSame ? last.atMs : nowMs };
}

function recordOf({ spec }: DeepReadonly<Lease>): string {
  return [spec.holderIdentity, spec.renewTime, spec.acquireTime, spec.leaseTransitions].join('|');
}

export function holderOf(seen: Observation): string {
  return seen.lease.spec.holderIdentity ?? '';
}

/**
 * Reports whether the lease has a holder and has not expired. The lease duration counts from when this
 * process last saw the lease change.
 */
export function isHeld(seen: Observation, nowMs: number): boolean {
  const durationMs = (seen.lease.spec.leaseDurationSeconds ?? 0) * 1000;
  return holderOf(seen) !== '' && nowMs < seen.atMs + durationMs;
}

/** Returns the Lease with these annotations. An undefined value removes its annotation. */
export function annotated<T extends { readonly metadata: Pick<Metadata, 'name' | 'annotations'> }>(
  lease: T,
  changes: Readonly<Record<string, string | undefined>> = {},
): T {
  const entries = Object.entries({ ...lease.metadata.annotations, ...changes }).filter(
    ([, value]) => value !== undefined,
  );
  const annotations = entries.length === 0 ? undefined : Object.fromEntries(entries);
  return { ...lease, metadata: { ...lease.metadata, annotations } };
}

/** Returns the record to write in order to acquire or renew the lease. */
export function claim(
  old: DeepReadonly<LeaseSpec> | undefined,
  identity: string,
  leaseDurationMs: number,
  wallMs: number,
): LeaseSpec {
  const now = rfc3339Micro(wallMs);
  const isOurs = old?.holderIdentity === identity;
  const transitions = old?.leaseTransitions ?? 0;
  return {
    holderIdentity: identity,
    leaseDurationSeconds: Math.max(1, Math.ceil(leaseDurationMs / 1000)),
    acquireTime: isOurs ? (old.acquireTime ?? now) : now,
    renewTime: now,
    leaseTransitions: isOurs || old === undefined ? transitions : transitions + 1,
  };
}
