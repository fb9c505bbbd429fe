import { readFile } from 'node:fs/promises';
import type { ClientConfig, KubeClient } from '@kubelab/client';
import { realClock, realRandom, silentLogger } from '@kubelab/component-base';
import type { DriverLab } from '@kubelab/lab';
import { adminAccess } from '@kubelab/lab/api';
import { storeAccess } from '@kubelab/lab/folder';
import { type OutsideStore, requireCapability } from '@kubelab/lab/plan';
import type { EtcdClient } from '@kubelab/rpc/client';

/**
 * Returns an API client with the lab administrator's credentials. Declare it with `using` to close it at the
 * end of the block.
 */
export async function adminClient(lab: DriverLab): Promise<KubeClient & Disposable> {
  requireCapability(lab.plan, 'hasControlPlane');
  const { url, identity } = await adminAccess(lab);
  return apiClient({ servers: [url], ...identity, userAgent: 'kubelab' });
}

export async function apiClient(config: ClientConfig): Promise<KubeClient & Disposable> {
  const { createClient } = await import('@kubelab/client');
  return disposable(createClient(config, { clock: realClock, random: realRandom, log: silentLogger }));
}

/** Returns an etcd client with the administrator's credentials. */
export function storeClient(lab: DriverLab): Promise<EtcdClient & Disposable> {
  return clientOfStore(storeAccess(lab));
}

export async function clientOfStore({ urls, caFile, certFile, keyFile }: OutsideStore) {
  const read = (file: string | undefined) => (file === undefined ? undefined : readFile(file));
  const [{ EtcdClient }, ca, cert, key] = await Promise.all([
    import('@kubelab/rpc/client'),
    read(caFile),
    read(certFile),
    read(keyFile),
  ]);
  const identity = cert === undefined || key === undefined ? {} : { cert, key };
  const tls = ca === undefined ? {} : { tls: { ca, ...identity } };
  return disposable(new EtcdClient({ endpoints: urls, ...tls, log: silentLogger, clock: realClock }));
}

function disposable<T extends { close(): void }>(client: T): T & Disposable {
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}
