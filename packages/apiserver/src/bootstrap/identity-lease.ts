/**
 * Announces this API server with a Lease in `kube-system`, and deletes the Leases of servers that have been
 * gone for an hour. The name is derived from the server's address, and not from its host name as in
 * Kubernetes, because the API servers of a lab can share a host.
 */
import { hostname } from 'node:os';
import { ignoring, Lease } from '@kubelab/api';
import { serverId } from '../core/server-id.ts';
import { served } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import { prepared } from './ensure.ts';

const NAMESPACE = 'kube-system';
const LABEL = 'apiserver.kubernetes.io/identity';
const DURATION_SECONDS = 3600;

/** Returns a function that renews the Lease. */
export function identityLease(objects: Objects, address: string): () => Promise<void> {
  const resource = served(Lease);
  const name = serverId(address);
  const labels = { [LABEL]: 'kube-apiserver', 'kubernetes.io/hostname': hostname().slice(0, 63) };
  const metadata = { name, namespace: NAMESPACE, labels } as unknown as Lease['metadata'];
  const holderIdentity = `${name}_${objects.random.uuid()}`;
  const isExpired = ({ metadata: { labels: found }, spec }: Lease) =>
    found?.[LABEL] === labels[LABEL] &&
    Date.parse(spec?.renewTime ?? '') + DURATION_SECONDS * 1000 < objects.clock.now();

  return async () => {
    const renewTime = new Date(objects.clock.now()).toISOString().replace('Z', '000Z');
    const spec = { holderIdentity, leaseDurationSeconds: DURATION_SECONDS, renewTime };
    await objects.update(resource, `${NAMESPACE}/${name}`, (current) => {
      const lease =
        current?.copy() ??
        prepared(objects, { resource, object: { kind: 'Lease', apiVersion: resource.apiVersion, metadata } });
      return { type: 'put', object: Object.assign(lease, { spec }) };
    });

    for (const entry of objects.of(resource).list(`${NAMESPACE}/apiserver-`)) {
      if (!isExpired(entry.borrow() as Lease)) continue;
      await objects
        .update(resource, entry.key, (current) => ({
          type: current && isExpired(current.object as Lease) ? 'delete' : 'none',
        }))
        .catch(ignoring('NotFound'));
    }
  };
}
