import { errorMessage, UsageError } from '@kubelab/component-base';
import type { OutsideStore } from '@kubelab/lab/plan';
import { clientOfStore } from '../cluster/clients.ts';

/** Running API servers keep a key each below this prefix, which expires soon after their end. */
const API_SERVERS = {
  key: Buffer.from('/registry/masterleases/'),
  rangeEnd: Buffer.from('/registry/masterleases0'),
};

/** Throws a usage error if the store does not answer, or if it is the store of a cluster that runs, whose objects the lab would change. */
export async function requireUnusedStore(store: OutsideStore): Promise<void> {
  const where = `etcd at ${store.urls.join(',')}`;
  const refuse = (error: unknown): never => {
    throw new UsageError(`${where} cannot be used: ${errorMessage(error)}`);
  };
  using client = await clientOfStore(store).catch(refuse);
  const { kvs } = await client.range(API_SERVERS).catch(refuse);
  if (kvs.length > 0)
    throw new UsageError(
      `${where} is in use by the API servers of another cluster, whose objects this lab would change`,
      'use an etcd cluster that no other Kubernetes cluster uses',
    );
}
