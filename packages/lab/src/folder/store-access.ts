import { join } from 'node:path';
import { fromHost, membersOf } from '../core/plan.ts';
import type { OutsideStore } from '../core/upstream.ts';
import type { DriverLab } from '../drivers/driver.ts';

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
