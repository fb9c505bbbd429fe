import { Service } from '@kubelab/api';
import { contain } from '@kubelab/component-base';
import { served } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import { prefixEnd, type Store } from '../store/store.ts';
import { claimsOf, claimValue, IP_KEYS, PORT_KEYS } from './allocator.ts';

/**
 * Repairs the etcd keys that reserve cluster IPs and node ports for Services (SVC-1). Upstream's API server
 * does not write these keys, so they need repair after it has used the same etcd.
 *
 * Creates missing keys, and deletes keys that have no Service. Skips any key or Service that changes
 * concurrently.
 */
export async function repairClaims(store: Store, objects: Objects): Promise<void> {
  const ranges = await Promise.all(
    [IP_KEYS, PORT_KEYS].map((key) => store.range({ key, rangeEnd: prefixEnd(key) })),
  );
  const unowned = new Map(ranges.flatMap(({ kvs }) => kvs).map(({ key, modRevision }) => [key, modRevision]));
  await objects.upToDate();
  const resource = served(Service);
  for (const entry of objects.of(resource).list()) {
    const service = entry.object as Service;
    const unchanged = { key: `${resource.storagePrefix}/${entry.key}`, modRevision: entry.revision };
    for (const key of contain(objects.log, 'repairing allocations', () => [...claimsOf(service.spec)]) ??
      []) {
      if (unowned.delete(key)) continue;
      const put = { type: 'put', key, value: claimValue(service) } as const;
      await store.txn({ compare: [unchanged, { key, modRevision: 0 }], success: [put], failure: [] });
    }
  }
  for (const [key, modRevision] of unowned)
    await store.txn({ compare: [{ key, modRevision }], success: [{ type: 'delete', key }], failure: [] });
}
