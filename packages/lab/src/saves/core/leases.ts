/** Releases the Leases whose holders were stopped by a reset. Pure. */
import type { Lease } from '@kubelab/api';
import type { Change } from './differences.ts';
import { isLeftAlone, LEASES, objectOf, type Objects, PODS, under, valueOf } from './objects.ts';

/**
 * Matches the random suffix of a Lease holder's identity. Leader election libraries use the pod's name as the
 * identity, and usually append such a suffix.
 */
const RANDOM_PART = /(_.*|-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$/s;

/**
 * Returns the writes that release the Leases of pods that no longer exist, so that the next leader does not
 * have to wait for those Leases to expire.
 *
 * `ended` holds the keys of the pods that the reset has removed. `starting` holds the keys of the pods that
 * the reset is about to create.
 */
export function releasedLeases(
  live: Objects,
  ended: ReadonlySet<string>,
  starting: ReadonlySet<string>,
): Change[] {
  const keys = new Set([...ended, ...starting, ...under(PODS, live).map(([key]) => key)]);
  const byName = Map.groupBy(keys, (key) => key.slice(key.lastIndexOf('/') + 1));
  return under(LEASES, live).flatMap(([key, stored]) => {
    const lease = isLeftAlone(key, stored) ? undefined : objectOf<Lease>(stored);
    const holder = lease?.spec?.holderIdentity;
    if (lease === undefined || typeof holder !== 'string') return [];
    const name = byName.has(holder) ? holder : holder.replace(RANDOM_PART, '');
    const beside = `${PODS}${lease.metadata.namespace}/${name}`;
    const pods = keys.has(beside) ? [beside] : (byName.get(name) ?? []);
    // If the holder identity is just the pod's name, a recreated pod with that name still holds the Lease.
    const mayHold = (pod: string) => live.has(pod) || (name === holder && starting.has(pod));
    if (pods.length === 0 || pods.some(mayHold)) return [];
    const value = valueOf({ ...lease, spec: { ...lease.spec, holderIdentity: '' } });
    return [{ key, value, ifRevision: stored.revision }];
  });
}
