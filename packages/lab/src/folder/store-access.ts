import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHost, membersOf } from '../core/plan.ts';
import type { OutsideStore } from '../core/upstream.ts';
import type { DriverLab } from './folder.ts';

/** Returns the lab's etcd URLs as seen from this machine, and the paths of the etcd admin credentials. */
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

/**
 * Like `storeAccess`, but returns the files' contents instead of their paths, for use with a `StoreGateway`.
 */
export async function gatewayAccess(lab: DriverLab) {
  const { urls, caFile, certFile, keyFile } = storeAccess(lab);
  const read = async (file: string | undefined) => (file === undefined ? undefined : readFile(file, 'utf8'));
  return { urls, ca: await read(caFile), cert: await read(certFile), key: await read(keyFile) };
}
