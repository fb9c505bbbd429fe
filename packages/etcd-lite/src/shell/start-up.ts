import { dirname, join } from 'node:path';
import { assert, type Clock, type Disk, type Logger, type Random } from '@kubelab/component-base';
import type { Int64 } from '@kubelab/rpc';
import type { HardState, InitialState, SnapshotMetadata } from 'raft-consensus';
import type { ReplicatedMembers } from '../core/members/replicated-members.ts';
import { entryFromWire, entryToWire, hardStateToWire } from '../transport/message-codec.ts';
import type { WalContents } from '../wal/recovery.ts';
import { CheckpointMissingError, LogMissingError, parseSegmentFile } from '../wal/segment.ts';
import { Wal } from '../wal/wal.ts';
import { entriesToBeAlone } from './membership/force-new-cluster.ts';
import {
  type Founding,
  firstState,
  foundingOf,
  NOTHING,
  readFounding,
  writeFounding,
} from './membership/founding.ts';
import type { InitialCluster } from './membership/initial-cluster.ts';
import { Checkpointer, type Restored } from './replication/checkpointer.ts';

export interface Started {
  readonly wal: Wal;
  readonly checkpointer: Checkpointer;
  /** Undefined if there is no checkpoint yet. */
  readonly restored: Restored | undefined;
  readonly initial: InitialState;
  /** This member's identity, and how it first started. */
  readonly founding: Founding;
  /** The cluster's members as of the first position in `initial.log`. */
  readonly members: ReplicatedMembers;
}

export interface StartUpOptions {
  readonly disk: Disk;
  readonly dataDir: string;
  /** A dedicated directory for the write-ahead log, if one is configured. */
  readonly walDir?: string | undefined;
  /** Acknowledge writes before they are durable. */
  readonly skipsWalSync?: boolean | undefined;
  readonly cluster: InitialCluster;
  readonly random: Random;
  readonly clock: Clock;
  readonly log: Logger;
  /** The size of a log segment. If unset, `Wal` uses its default. */
  readonly walSegmentBytes?: number;
  /**
   * Called if there is no data, to determine how this member starts. By default it bootstraps the cluster
   * that its flags describe.
   */
  readonly join?: () => Promise<Founding>;
  /** Continue with the current data as a cluster of one member. */
  readonly forceNewCluster?: boolean;
}

/** Interval at which a full disk is checked again. */
const FULL_DISK_PAUSE_MS = 500;

/**
 * Thrown if the data directory belongs to a real etcd, whose format is different and whose data must not be
 * modified.
 */
class EtcdDataError extends Error {
  constructor(dataDir: string) {
    const database = join(dataDir, 'member', 'snap', 'db');
    super(
      `the data directory ${dataDir} contains data in etcd's format (${database}). To convert it, run ` +
        "'etcdctl snapshot save FILE' while that etcd runs and 'kubelab etcd-lite restore FILE --data-dir NEW …', " +
        `or, once it is stopped, 'kubelab etcd-lite restore ${database} --skip-hash-check --data-dir NEW …'`,
    );
    this.name = 'EtcdDataError';
  }
}

/** Thrown if the data directory belongs to another member or another cluster. */
export class ForeignDataError extends Error {
  constructor(folder: string, found: string, expected: string) {
    super(
      `${folder} holds the data of ${found}, not of ${expected}; use another --data-dir or the flags that it was created with`,
    );
    this.name = 'ForeignDataError';
  }
}

/**
 * Thrown if a member was restored from a snapshot but its checkpoint is missing. Without the checkpoint it
 * would start with no data.
 */
export class RestoredStateMissingError extends Error {
  constructor(folder: string) {
    super(
      `${folder} has no intact checkpoint, and this member was restored from a snapshot: ` +
        'remove the data directory, and either restore it again or let the member rejoin the cluster',
    );
    this.name = 'RestoredStateMissingError';
  }
}

/** Loads the data on disk: the newest checkpoint, and the log from there on. */
export async function startUp(options: StartUpOptions): Promise<Started> {
  const { disk, dataDir, clock, log, walSegmentBytes } = options;
  if ((await disk.list(join(dataDir, 'member', 'snap'))).includes('db')) throw new EtcdDataError(dataDir);
  const folder = join(dataDir, 'member');
  const snapFolder = join(folder, 'snap');
  const walFolder = options.walDir ?? join(folder, 'wal');
  for (const made of [dataDir, folder, snapFolder, walFolder]) await makeDurableFolder(disk, made);
  const founding = await foundingIn(folder, options);
  const { clusterId, raftId } = founding;
  const checkpointer = new Checkpointer(disk, snapFolder, clusterId, log);
  const restored = await checkpointer.load();
  if (founding.isRestored === true && restored === undefined) throw new RestoredStateMissingError(snapFolder);
  if (founding.hasLog === true && !(await isLogIn(disk, walFolder))) throw new LogMissingError(walFolder);
  const identity = { clusterId, raftId };
  const { wal, contents } = await Wal.open({
    disk,
    folder: walFolder,
    identity,
    skipsSync: options.skipsWalSync,
    after: restored?.metadata.index ?? 0,
    pauseWhileFull: () => clock.sleep(FULL_DISK_PAUSE_MS),
    ...(walSegmentBytes !== undefined && { segmentBytes: walSegmentBytes }),
  });
  requireOwn(folder, contents?.identity ?? identity, identity);
  // Set `hasLog` only after the log has been created. A crash before this point is harmless, because the log
  // is still empty and nothing has been acknowledged.
  if (founding.hasLog !== true) await writeFounding(disk, folder, { ...founding, hasLog: true });
  const first = firstState(founding);
  const { index } = restored?.metadata ?? first.metadata;
  if (begunAfter(contents) > index) throw new CheckpointMissingError(snapFolder, begunAfter(contents));
  const { initial: found, isCutOff } = initialState(contents, restored, first.metadata);
  const initial = { ...found, hardState: withEarlierVote(found.hardState, founding) };
  // The log ends before the checkpoint or conflicts with it, so restart the log from the checkpoint.
  if (isCutOff) {
    await wal.append({
      snapshot: restored?.metadata ?? first.metadata,
      hardState: hardStateToWire(initial.hardState),
    });
  }
  const stored = restored?.state.members;
  const members = stored === undefined || stored.all().length === 0 ? first.members : stored;
  const started = { wal, checkpointer, restored, founding, members, initial };
  return options.forceNewCluster === true ? aloneFrom(started, log) : started;
}

/** Reads this member's identity from its data directory. If none is stored yet, determines the identity. */
async function foundingIn(folder: string, options: StartUpOptions): Promise<Founding> {
  const { disk, cluster } = options;
  const known = await readFounding(disk, folder);
  if (known !== undefined) {
    const { self } = cluster;
    // A matching name is enough, because the Raft ID of a member that joined an existing cluster cannot be
    // derived from its flags.
    if (known.raftId !== self.raftId && known.name !== self.name) {
      throw new ForeignDataError(folder, `member "${known.name}"`, `"${self.name}"`);
    }
    return known;
  }
  // A member that crashed before storing its founding record has no log or checkpoint. So if either exists,
  // the data comes from a version that had no founding records.
  const hasData =
    (await disk.list(options.walDir ?? join(folder, 'wal'))).length > 0 ||
    (await disk.list(join(folder, 'snap'))).length > 0;
  // Such data was written by a version without founding records. Its members used their flags at each start,
  // and their logs started at 1.
  const founding = hasData
    ? { ...foundingOf(cluster), first: NOTHING }
    : {
        ...(await (options.join?.() ?? foundingOf(cluster))),
        incarnation: options.random.uuid(),
      };
  await writeFounding(disk, folder, founding);
  return founding;
}

async function isLogIn(disk: Disk, folder: string): Promise<boolean> {
  return (await disk.list(folder)).some((file) => parseSegmentFile(file) !== undefined);
}

/** CONF-5: restores the vote that the member may have cast before it lost its data. */
function withEarlierVote(hardState: HardState, { term, vote }: Founding): HardState {
  return hardState.term >= term ? hardState : { ...hardState, term, vote };
}

async function aloneFrom(started: Started, log: Logger): Promise<Started> {
  const { wal, initial, founding, members } = started;
  const added = entriesToBeAlone(initial, members, founding.raftId);
  const entries = [...initial.log.entries, ...added];
  const hardState = {
    term: Math.max(initial.hardState.term, entries.at(-1)?.term ?? 0),
    vote: initial.hardState.vote,
    commit: entries.at(-1)?.index ?? initial.hardState.commit,
  };
  await wal.append({
    entries: added.map(entryToWire),
    hardState: hardStateToWire(hardState),
  });
  log.warn('forced a new cluster with only this member', { removed: added.length, index: hardState.commit });
  return { ...started, initial: { ...initial, hardState, log: { ...initial.log, entries } } };
}

/** Creates a directory and syncs its parent, which is required for the new directory to survive a crash. */
export async function makeDurableFolder(disk: Disk, path: string): Promise<void> {
  await disk.makeFolder(path);
  await disk.syncFolder(dirname(path));
}

/**
 * Builds Raft's initial state. Log entries after the checkpoint are used only if the log connects to the
 * checkpoint. That is the case if the log starts at the checkpoint, or contains an entry with the
 * checkpoint's index and term.
 */
export function initialState(
  contents: WalContents | undefined,
  restored: Pick<Restored, 'metadata'> | undefined,
  first: SnapshotMetadata,
): { readonly initial: InitialState; readonly isCutOff: boolean } {
  const { index, term, conf } = restored?.metadata ?? first;
  const entries = (contents?.entries ?? []).map(entryFromWire);
  const own = entries.find((entry) => entry.index === index);
  const begunAt = begunAfter(contents);
  const leadsThere =
    index === 0 || own?.term === term || (begunAt === index && contents?.snapshot?.term === term);
  const kept = leadsThere ? entries.filter((entry) => entry.index > index) : [];
  assert(begunAt <= index, 'WAL-3', 'the checkpoint that the log follows is missing');
  const hard = contents?.hardState;
  const hardState = {
    term: Math.max(hard?.term ?? 0, term),
    vote: hard === undefined || hard.vote === '' || hard.term < term ? undefined : hard.vote,
    commit: Math.min(Math.max(hard?.commit ?? 0, index), kept.at(-1)?.index ?? index),
  };
  return {
    initial: {
      hardState,
      conf,
      applied: index,
      log: { snapshotIndex: index, snapshotTerm: term, entries: kept },
    },
    isCutOff: !leadsThere,
  };
}

/** Returns the index just before the log's first entry. */
function begunAfter(contents: WalContents | undefined): number {
  return contents?.snapshot?.index ?? (contents?.entries[0]?.index ?? 1) - 1;
}

function requireOwn(
  folder: string,
  found: { clusterId: Int64; raftId: string },
  expected: { clusterId: Int64; raftId: string },
): void {
  if (found.clusterId === expected.clusterId && found.raftId === expected.raftId) return;
  const name = ({ clusterId, raftId }: typeof found): string =>
    `member ${raftId} of cluster ${clusterId.toString(16)}`;
  throw new ForeignDataError(folder, name(found), name(expected));
}
