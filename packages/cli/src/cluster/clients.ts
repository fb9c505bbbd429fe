import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { KubeClient } from '@kubelab/client';
import { realClock, realRandom, silentLogger, UsageError } from '@kubelab/component-base';
import { fromHost, membersOf } from '@kubelab/lab/core/plan';
import type { OutsideStore } from '@kubelab/lab/core/upstream';
import type { DriverLab } from '@kubelab/lab/drivers/driver';
import type { EtcdClient } from '@kubelab/rpc/client';

/** The path of the administrator's kubeconfig. The folder of a node that has joined another lab has none. */
export function adminKubeconfig({ folder, plan }: DriverLab): string {
  if (plan.joined !== undefined)
    throw new UsageError(`${plan.name} is a node of lab "${plan.joined.lab}"`, 'that lab knows more');
  return folder.kubeconfig;
}

/** A client of the API as the lab's administrator. With `using`, it is closed at the end of the block. */
export async function adminClient(lab: DriverLab): Promise<KubeClient & Disposable> {
  const { createClient, loadKubeconfig } = await import('@kubelab/client');
  const config = await loadKubeconfig(adminKubeconfig(lab), { userAgent: 'kubelab' });
  const client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}

/** Where the lab's store is reached from this machine, and the files of its administrator. */
export function storeAccess({ folder, plan }: DriverLab): OutsideStore {
  const file = (name: string) => join(folder.path, 'pki/etcd', name);
  return (
    plan.store ?? {
      urls: membersOf(plan, 'etcd').map((etcd) => `https://${fromHost(plan, etcd, 'client')}`),
      caFile: file('ca.crt'),
      certFile: file('admin.crt'),
      keyFile: file('admin.key'),
    }
  );
}

/** A client of the store as its administrator. */
export function storeClient(lab: DriverLab): Promise<EtcdClient> {
  return clientOfStore(storeAccess(lab));
}

export async function clientOfStore({ urls, caFile, certFile, keyFile }: OutsideStore): Promise<EtcdClient> {
  const read = (file: string | undefined) => (file === undefined ? undefined : readFile(file));
  const [{ EtcdClient }, ca, cert, key] = await Promise.all([
    import('@kubelab/rpc/client'),
    read(caFile),
    read(certFile),
    read(keyFile),
  ]);
  const identity = cert === undefined || key === undefined ? {} : { cert, key };
  const tls = ca === undefined ? {} : { tls: { ca, ...identity } };
  return new EtcdClient({ endpoints: urls, ...tls, log: silentLogger, clock: realClock });
}
