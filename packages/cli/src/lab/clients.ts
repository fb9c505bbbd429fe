import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { realClock, realRandom, silentLogger, UsageError } from '@kubelab/component-base';
import type { EtcdClient } from '@kubelab/rpc/client';
import { fromHost, membersOf } from '../core/plan.ts';
import type { DriverLab } from '../drivers/driver.ts';

/** The path of the administrator's kubeconfig. The folder of a node that has joined another lab has none. */
export function adminKubeconfig({ folder, plan }: DriverLab): string {
  if (plan.joined !== undefined)
    throw new UsageError(`${plan.name} is a node of lab "${plan.joined.lab}"`, 'that lab knows more');
  return folder.kubeconfig;
}

/** A client of the API as the lab's administrator. */
export async function adminClient(lab: DriverLab): Promise<KubeClient> {
  const config = await loadKubeconfig(adminKubeconfig(lab), { userAgent: 'kubelab' });
  return createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
}

/** A client of the store as its administrator. */
export async function storeClient({ folder, plan }: DriverLab): Promise<EtcdClient> {
  const read = (file: string) => readFile(join(folder.path, 'pki/etcd', file));
  const [{ EtcdClient }, ca, cert, key] = await Promise.all([
    import('@kubelab/rpc/client'),
    read('ca.crt'),
    read('admin.crt'),
    read('admin.key'),
  ]);
  const endpoints = membersOf(plan, 'etcd').map((etcd) => `https://${fromHost(plan, etcd, 'client')}`);
  return new EtcdClient({ endpoints, tls: { ca, cert, key }, log: silentLogger, clock: realClock });
}
