import { join } from 'node:path';
import type { Disk } from '@kubelab/component-base';

/** The data directory belongs to a real etcd. It has another format, and must not be changed. */
export class EtcdDataError extends Error {
  constructor(dataDir: string) {
    const database = join(dataDir, 'member', 'snap', 'db');
    super(
      `--data-dir ${dataDir} contains data in etcd's format (${database}). To convert it, run ` +
        "'etcdctl snapshot save FILE' while that etcd runs and 'kubelab etcd-lite restore FILE --data-dir NEW …', " +
        `or, once it is stopped, 'kubelab etcd-lite restore ${database} --skip-hash-check --data-dir NEW …'`,
    );
    this.name = 'EtcdDataError';
  }
}

/** Throws before any data of another program is changed. */
export async function refuseEtcdData(disk: Disk, dataDir: string): Promise<void> {
  if ((await disk.list(join(dataDir, 'member', 'snap'))).includes('db')) throw new EtcdDataError(dataDir);
}
