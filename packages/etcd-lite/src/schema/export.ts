import { must } from '@kubelab/component-base';
import { type BucketSource, bucketOf } from '../bbolt/writer.ts';
import type { Lease } from '../core/lessor.ts';
import { type MemberRecord, memberIdOf } from '../core/members/replicated-members.ts';
import {
  entryKey,
  entryKeySize,
  entryValueSize,
  revisionBytes,
  writeEntry,
} from '../core/mvcc/backend-entry.ts';
import { versionsByRevision } from '../core/mvcc/by-revision.ts';
import type { KeyVersion } from '../core/mvcc/key-version.ts';
import type { State } from '../core/state-machine.ts';
import {
  AUTH_KEYS,
  alarmCodec,
  BUCKETS,
  CLUSTER_KEYS,
  leaseCodec,
  META_KEYS,
  roleCodec,
  uint64,
  userCodec,
} from './buckets.ts';

/** The position in the Raft log at which the state is exported. */
export interface LogPosition {
  /** Index of the last applied log entry. */
  readonly index: number;
  readonly term: number;
}

/** The oldest etcd version that has all the buckets that this module exports. */
const CLUSTER_VERSION = '3.5.0';

type Entries = [key: Uint8Array, value: Uint8Array][];

/**
 * Exports the state as the buckets of etcd's database. It captures the state when the generator starts,
 * although the store may change afterwards. Small buckets are copied immediately. Key versions are immutable,
 * so only a sorted list of references to them is kept.
 * Invariants
 *   SNAP-1  a snapshot is the state at one log index: it includes that whole entry and no later one
 */
export function* exportState(state: State, position: LogPosition): Generator<undefined, BucketSource[]> {
  const { store, lessor, alarms, auth, members } = state;
  const { revision, compactRevision } = store;
  const { enabled, revision: authRevision, users, roles } = auth.stored();
  const buckets = [
    bucketOf(BUCKETS.meta, metaEntries(position, members.all(), compactRevision)),
    bucketOf(BUCKETS.lease, [...lessor.all()].map(leaseEntry)),
    bucketOf(
      BUCKETS.alarm,
      [...alarms.values()].map((alarm) => [alarmCodec.encode(alarm), Buffer.alloc(0)]),
    ),
    bucketOf(BUCKETS.members, members.all().map(memberEntry)),
    bucketOf(
      BUCKETS.membersRemoved,
      members.removed.map((raftId) => [Buffer.from(raftId), Buffer.from('removed')]),
    ),
    bucketOf(BUCKETS.cluster, [[Buffer.from(CLUSTER_KEYS.version), Buffer.from(CLUSTER_VERSION)]]),
    bucketOf(BUCKETS.auth, [
      [Buffer.from(AUTH_KEYS.enabled), Buffer.from([enabled ? 1 : 0])],
      [Buffer.from(AUTH_KEYS.revision), uint64(authRevision)],
    ]),
    bucketOf(
      BUCKETS.authUsers,
      users.map((user) => [user.name, userCodec.encode(user)]),
    ),
    bucketOf(
      BUCKETS.authRoles,
      roles.map((role) => [role.name, roleCodec.encode(role)]),
    ),
  ];
  const versions = yield* versionsByRevision(store, (history) =>
    history.keptAt(compactRevision).filter(({ modRevision }) => modRevision <= revision),
  );
  return [versionsBucket(versions), ...buckets];
}

function versionsBucket(versions: readonly KeyVersion[]): BucketSource {
  const version = (at: number): KeyVersion => must(versions[at]);
  return {
    name: Buffer.from(BUCKETS.key),
    count: versions.length,
    keySize: (at) => entryKeySize(version(at)),
    valueSize: (at) => entryValueSize(version(at)),
    key: (at) => entryKey(version(at)),
    write: (at, target, offset) => writeEntry(version(at), target, offset),
  };
}

function metaEntries(
  { index, term }: LogPosition,
  members: readonly MemberRecord[],
  compactRevision: number,
): Entries {
  const idsOf = (isLearner: boolean): number[] =>
    members.filter((member) => member.isLearner === isLearner).map(({ raftId }) => memberIdOf(raftId));
  const learners = idsOf(true);
  const confState = { voters: idsOf(false), ...(learners.length > 0 && { learners }), auto_leave: false };
  const entries: Entries = [
    [Buffer.from(META_KEYS.consistentIndex), uint64(index)],
    [Buffer.from(META_KEYS.term), uint64(term)],
    [Buffer.from(META_KEYS.confState), Buffer.from(JSON.stringify(confState))],
  ];
  if (compactRevision < 0) return entries;
  const compacted = revisionBytes({ main: compactRevision, sub: 0, isTombstone: false });
  return [
    ...entries,
    [Buffer.from(META_KEYS.scheduledCompact), compacted],
    [Buffer.from(META_KEYS.finishedCompact), compacted],
  ];
}

function leaseEntry({ id, ttl, remainingTtl }: Lease): Entries[number] {
  return [uint64(id), leaseCodec.encode({ ID: id, TTL: ttl, ...(remainingTtl > 0 && { remainingTtl }) })];
}

/** Encodes a member as a bucket entry, in the JSON format of etcd's `membership.Member`. */
function memberEntry({ raftId, name, peerUrls, clientUrls, isLearner }: MemberRecord): Entries[number] {
  const member = {
    id: memberIdOf(raftId),
    peerURLs: peerUrls,
    ...(isLearner && { isLearner }),
    ...(name !== '' && { name }),
    ...(clientUrls.length > 0 && { clientURLs: clientUrls }),
  };
  return [Buffer.from(raftId), Buffer.from(JSON.stringify(member))];
}
