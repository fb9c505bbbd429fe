import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Disk } from '@kubelab/component-base';
import { type ConfState, confOf } from 'raft-consensus';
import { type MemberRecord, ReplicatedMembers } from '../../core/members/replicated-members.ts';
import type { InitialCluster } from './initial-cluster.ts';

/**
 * The record of how a member first started. It is written once, to `founding.json` next to the log. From then
 * on, the member takes its identity from this record and not from the flags.
 */
export interface Founding {
  readonly clusterId: number;
  readonly raftId: string;
  readonly name: string;
  /**
   * True if this member was part of the initial cluster. A member that joined later gets all its state from
   * the other members.
   */
  readonly isFounder: boolean;
  /**
   * True if the log starts from a checkpoint that was made from a snapshot. The member must not start without
   * that checkpoint.
   */
  readonly isRestored?: boolean;
  /** True once the member has created its log. If the log is missing after that, data was lost. */
  readonly hasLog?: boolean;
  /** The position just before the first entry of the member's log. */
  readonly first: { readonly index: number; readonly term: number };
  /**
   * In this term and earlier ones, the member votes only for the candidate in `vote`. This is because it may
   * already have voted in those terms and then lost its record of the vote.
   */
  readonly term: number;
  readonly vote: string | undefined;
  /**
   * The cluster's initial members. If this member joined later, the list holds the members at the time it
   * joined.
   */
  readonly members: readonly MemberRecord[];
  /** See `MemberRecord.incarnation`. */
  readonly incarnation?: string;
}

/**
 * The initial position of a new cluster's log. A member that joins starts at 0 instead, and the leader sends
 * it the whole state, including the current members.
 */
const FIRST = { index: 1, term: 1 } as const;
export const NOTHING = { index: 0, term: 0 } as const;

const FILE = 'founding.json';

export class FoundingDamagedError extends Error {
  constructor(path: string, cause: unknown) {
    super(`${path} is damaged: remove the data directory so that the member rejoins the cluster`, { cause });
    this.name = 'FoundingDamagedError';
  }
}

/** Builds the founding record of a new cluster from the flags. */
export function foundingOf({ id, members, self }: InitialCluster): Founding {
  return {
    first: FIRST,
    clusterId: id,
    raftId: self.raftId,
    name: self.name,
    isFounder: true,
    term: FIRST.term,
    vote: undefined,
    members: members.map(
      ({ raftId, name, peerUrls }): MemberRecord => ({
        raftId,
        name,
        peerUrls,
        clientUrls: [],
        isLearner: false,
        autoPromote: false,
        incarnation: '',
      }),
    ),
  };
}

/**
 * Returns the state before the first log entry. A joining member starts with an empty Raft configuration, so
 * it never campaigns.
 */
export function firstState(founding: Founding): {
  readonly metadata: { readonly index: number; readonly term: number; readonly conf: ConfState };
  readonly members: ReplicatedMembers;
} {
  const { isFounder, first, members } = founding;
  const conf = confOf(isFounder ? members.map(({ raftId }) => raftId) : []);
  return { metadata: { ...first, conf }, members: new ReplicatedMembers(members) };
}

/**
 * Reads the founding record, or returns undefined if the folder has none. Throws `FoundingDamagedError` if
 * the record is corrupt.
 */
export async function readFounding(disk: Disk, folder: string): Promise<Founding | undefined> {
  const path = join(folder, FILE);
  const content = await disk.readFile(path);
  if (content === undefined) return undefined;
  try {
    const { checksum, ...stored } = JSON.parse(Buffer.from(content).toString()) as StoredFounding & {
      readonly checksum: number;
    };
    if (checksum === checksumOf(stored)) return fromStored(stored);
  } catch (error) {
    throw new FoundingDamagedError(path, error);
  }
  throw new FoundingDamagedError(path, undefined);
}

/** Writes the founding record atomically. The record is durable when the promise resolves. */
export async function writeFounding(disk: Disk, folder: string, founding: Founding): Promise<void> {
  const path = join(folder, FILE);
  const file = await disk.open(`${path}.tmp`, { create: true, truncate: true });
  try {
    const stored = toStored(founding);
    const checked = { ...stored, checksum: checksumOf(stored) };
    await file.write(0, Buffer.from(`${JSON.stringify(checked, undefined, 2)}\n`));
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(`${path}.tmp`, path);
  await disk.syncFolder(dirname(path));
}

/** Returns a checksum of the record that does not depend on the file's JSON formatting. */
function checksumOf(stored: StoredFounding): number {
  return crc32(JSON.stringify(stored));
}

/**
 * The file stores `incarnation` under the key `life`, as earlier releases did, so that all releases can read
 * each other's data.
 */
type Stored<T> = Omit<T, 'incarnation' | 'members'> & { readonly life?: string };
type StoredFounding = Stored<Founding> & { readonly members: readonly Stored<MemberRecord>[] };

function toStored({ incarnation, members, ...rest }: Founding): StoredFounding {
  return {
    ...rest,
    members: members.map(({ incarnation: life, ...member }) => ({ ...member, life })),
    ...(incarnation !== undefined && { life: incarnation }),
  };
}

function fromStored({ life, members, ...rest }: StoredFounding): Founding {
  return {
    ...rest,
    members: members.map(({ life: incarnation = '', ...member }) => ({ ...member, incarnation })),
    ...(life !== undefined && { incarnation: life }),
  };
}
