import { join } from 'node:path';
import { ConfigError } from '../flags/config-error.ts';
import { importState, readConsistentIndex } from '../schema/import.ts';
import { openSnapshot } from '../schema/snapshot-file.ts';
import { type MemberTarget, writeMember } from '../tools/restore-snapshot.ts';
import { readFounding } from './membership/founding.ts';
import type { InitialCluster } from './membership/initial-cluster.ts';

/**
 * Matches the name of the Raft snapshot file that `snapshot restore` writes. The name consists of a term and
 * the index of the last log entry. The term is always 1, because the restore writes all its entries (one per
 * member) in term 1.
 */
const RESTORED_SNAP = /^0{15}1-([0-9a-f]{16})\.snap$/;

/**
 * Converts a data directory created by `etcdutl snapshot restore` or `etcdctl snapshot restore`, so that the
 * member can start from it. Does nothing if etcd has already run in the directory, because its database may
 * then lack the last writes.
 *
 * The database is removed only at the end, so an interrupted conversion is repeated at the next start.
 */
export async function convertRestored(options: MemberTarget): Promise<void> {
  const { disk, log, dataDir } = options;
  const folder = join(dataDir, 'member');
  const [snapFolder, walFolder] = [join(folder, 'snap'), join(folder, 'wal')];
  const files = await disk.list(snapFolder);
  const [snap, index] = files.map((file) => RESTORED_SNAP.exec(file)).find((match) => match !== null) ?? [];
  if (snap === undefined || index === undefined || !files.includes('db')) return;
  // Skip the conversion if the restored files were copied into a directory with existing member data, which
  // must not be overwritten.
  if ((await readFounding(disk, folder))?.hasLog === true) return;
  const memberCount = Number.parseInt(index, 16);
  const { database, close } = await openSnapshot(disk, join(snapFolder, 'db'), { skipHashCheck: true });
  try {
    if ((await readConsistentIndex(database)) !== memberCount) return;
    const cluster = restoredCluster(options, memberCount);
    const state = await importState(database);
    for (const file of await disk.list(walFolder)) await disk.remove(join(walFolder, file));
    if ((await disk.list(folder)).includes('wal')) await disk.syncFolder(walFolder);
    // Identify the snapshot by its revision, because the restored database files differ from member to
    // member.
    await writeMember({ ...options, cluster }, state, `revision ${state.store.revision}`);
    log.info('converted a restored data directory', { 'data-dir': dataDir, revision: state.store.revision });
  } finally {
    await close();
  }
  for (const file of ['db', snap]) {
    await disk.remove(join(snapFolder, file));
    await disk.syncFolder(snapFolder);
  }
}

/**
 * Returns the cluster for a restored data directory, with names and URLs from the flags. As in etcd, a
 * single-member restore creates a single-member cluster.
 */
function restoredCluster({ cluster, dataDir }: MemberTarget, memberCount: number): InitialCluster {
  if (memberCount === cluster.members.length) return cluster;
  if (memberCount === 1) return { ...cluster, members: [cluster.self] };
  throw new ConfigError(
    `${dataDir} was restored for ${memberCount} members, but --initial-cluster has ${cluster.members.length}`,
  );
}
