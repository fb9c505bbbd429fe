import { join } from 'node:path';
import type { Disk, Logger, Random } from '@kubelab/component-base';
import { confOf } from 'raft-consensus';
import { ReplicatedMembers } from '../core/members/replicated-members.ts';
import { BEYOND_ALL_KEYS } from '../core/mvcc/keys.ts';
import type { State } from '../core/state-machine.ts';
import { importState } from '../schema/import.ts';
import { openSnapshot, SnapshotRefusedError } from '../schema/snapshot-file.ts';
import { foundingOf, writeFounding } from '../shell/membership/founding.ts';
import { type InitialCluster, restoredClusterId } from '../shell/membership/initial-cluster.ts';
import { Checkpointer } from '../shell/replication/checkpointer.ts';
import { makeDurableFolder } from '../shell/start-up.ts';

/**
 * The log position at which a restored member starts. It differs from the position at which a new cluster
 * starts, so that a restored cluster cannot be mistaken for a new one.
 */
const RESTORED = { index: 2, term: 1 } as const;

const ALL_KEYS = { start: '', end: BEYOND_ALL_KEYS };

export interface MemberTarget {
  readonly disk: Disk;
  readonly log: Logger;
  readonly random: Random;
  readonly dataDir: string;
  /** The new cluster. All of its members must be restored from the same snapshot with the same flags. */
  readonly cluster: InitialCluster;
}

export interface RestoreOptions extends MemberTarget {
  readonly snapshot: string;
  readonly skipHashCheck: boolean;
  /**
   * The amount to add to the store's revision. All history is then compacted. With 0, the revision and the
   * history are unchanged.
   */
  readonly bumpRevision: number;
}

/**
 * Creates the data directory for a member of a new cluster from an etcd or etcd-lite snapshot. The whole
 * snapshot is checked before anything is written. The cluster's id is derived from the snapshot, so only
 * members that were restored from the same snapshot can connect to each other.
 */
export async function restoreSnapshot(options: RestoreOptions): Promise<void> {
  const { disk, log, snapshot, dataDir, skipHashCheck, bumpRevision } = options;
  if ((await disk.list(dataDir)).length > 0)
    throw new SnapshotRefusedError(`data-dir "${dataDir}" not empty or could not be read`);
  log.info('restoring snapshot', { path: snapshot, 'data-dir': dataDir });
  await using file = await openSnapshot(disk, snapshot, { skipHashCheck });
  const state = await importState(file.database, bumpRevision);
  await writeMember(options, state, `${file.digest} ${bumpRevision}`);
  log.info('restored snapshot', {
    path: snapshot,
    'data-dir': dataDir,
    revision: state.store.revision,
    keys: state.store.range(ALL_KEYS, 0, 1).count,
  });
}

/**
 * Writes a member's data directory with this initial state. All members of the new cluster need the same
 * `origin`.
 */
export async function writeMember(
  { disk, log, random, dataDir, cluster }: MemberTarget,
  state: State,
  origin: string,
): Promise<void> {
  const clusterId = restoredClusterId(cluster.id, origin);
  const founding = {
    ...foundingOf(cluster),
    clusterId,
    first: RESTORED,
    isRestored: true,
    incarnation: random.uuid(),
  };
  const members = new ReplicatedMembers(founding.members);
  const folder = join(dataDir, 'member');
  const snapFolder = join(folder, 'snap');
  for (const made of [dataDir, folder, snapFolder]) await makeDurableFolder(disk, made);
  // Write the member's identity before the checkpoint. If the restore is interrupted in between, the member
  // refuses to start, because its checkpoint is missing.
  await writeFounding(disk, folder, founding);
  const metadata = { ...RESTORED, conf: confOf(cluster.members.map(({ raftId }) => raftId)) };
  const checkpointer = new Checkpointer(disk, snapFolder, clusterId, log);
  await checkpointer.write(() => ({ state: { ...state, members }, metadata }));
}
