/** Releases the Leases whose holders were stopped by a reset. Pure. */
import type { Lease } from '@kubelab/api';
import type { Change } from './differences.ts';
import { isLeftAlone, LEASES, objectOf, type Objects, PODS, under, valueOf } from './objects.ts';

/** Leader election libraries identify a process by its pod's name, usually followed by a random part. */
const RANDOM_PART = /(_.*|-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$/s;

/**
 * Returns the writes that release the Leases held by pods that are gone, so that the next leader does not have to wait for them to expire.
 * `ended` has the keys of the pods that the reset has removed, and `starting` those of the pods that it is about to create.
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
