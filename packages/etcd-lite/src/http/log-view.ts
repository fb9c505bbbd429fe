import { harmless } from '@kubelab/component-base/errors';
import { CompareTarget, textOf } from '@kubelab/rpc/etcd';
import type { Entry } from 'raft-consensus';
import { revisionFinder } from '../core/made-revision.ts';
import type { Member } from '../shell/member.ts';
import { type InternalRequest, internalRequestCodec } from '../wire.ts';
import { type HttpHandler, onlyGet } from './message.ts';

/** Number of log entries shown. */
const ENTRIES_MAX = 30;
const KEYS_MAX = 10;
/** The maximum number of log entries to search, because the search blocks other requests. */
const SEARCHED_ENTRIES_MAX = 10_000;
/**
 * A safety margin for the log search. Not every entry creates a revision, so finding N revisions searches up
 * to 2 × N + `SPARE_ENTRIES` entries.
 */
const SPARE_ENTRIES = 500;
const SEARCHED_DISK_BYTES_MAX = 24 * 1024 * 1024;

type Viewed = Pick<Member, 'raft' | 'machine' | 'applied' | 'parts'>;

/**
 * `GET /debug/raft` shows this member's Raft state and its latest log entries, with operations and keys but
 * never values. Like etcd's other `/debug/` paths, it is meant for people. With `?since=REVISION`, it also
 * reports which entry created each revision since then.
 */
export function logViewHandler(member: Viewed): HttpHandler {
  const { raft } = member;
  return onlyGet(async (request) => {
    const { id, role, isLearner, term, vote, leader, commit, applied, lastIndex } = raft.status();
    const entries = raft.lastEntries(ENTRIES_MAX).map(describeEntry);
    const since = Number(request.query.get('since'));
    return {
      status: 200,
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({
        id,
        role: isLearner ? 'learner' : role,
        term,
        vote,
        leader,
        commit,
        applied,
        lastIndex,
        entries,
        revisions: since > 0 ? await entriesOfRevisions(member, since) : undefined,
      }),
    };
  });
}

/**
 * Maps each revision to the `[index, term]` of the log entry that created it. Omits revisions that are
 * compacted or whose entries are no longer in the log.
 */
export async function entriesOfRevisions(
  member: Viewed,
  since: number,
): Promise<Record<number, readonly [number, number]>> {
  const entries = await entriesSince(member, since);
  const revisionOf = revisionFinder(member.machine.store, since);
  const found: Record<number, readonly [number, number]> = {};
  for (const { index, term, data } of entries) {
    if (index > member.applied || data.length === 0) continue;
    const request = internalRequestCodec.decode(data);
    // SM-3
    const revision = request.txn === null || request.term !== term ? undefined : revisionOf(request.txn);
    if (revision !== undefined) found[revision] ??= [index, term];
  }
  return found;
}

/**
 * Returns the log entries that contain requests, oldest first, going back far enough to cover revision
 * `since`. Older entries may be read from disk.
 */
async function entriesSince({ raft, machine, applied, parts: { wal } }: Viewed, since: number) {
  const count = Math.min(2 * (machine.store.revision - since) + SPARE_ENTRIES, SEARCHED_ENTRIES_MAX);
  const kept = raft.lastEntries(Math.max(count, 1));
  const first = kept[0]?.index ?? applied + 1;
  const after = Math.max(applied - count, 0);
  const isShort = first > after + 1 && wal.bytes <= SEARCHED_DISK_BYTES_MAX;
  const written = isShort
    ? ((await wal.read(after).catch(harmless('the view then covers only the entries in memory'))) ?? [])
    : [];
  return [
    ...written.filter(({ index, isConfChange }) => index < first && !isConfChange),
    ...kept.filter(({ type }) => type === 'normal'),
  ];
}

interface EntryView {
  readonly index: number;
  readonly term: number;
  readonly operation: string;
  readonly keys: readonly string[];
}

export function describeEntry({ index, term, type, data }: Entry): EntryView {
  if (type !== 'normal') return { index, term, operation: 'members', keys: [] };
  if (data.length === 0) return { index, term, operation: 'new-leader', keys: [] };
  const { operation, keys } = describe(internalRequestCodec.decode(data));
  return { index, term, operation, keys: keys.slice(0, KEYS_MAX).map(textOf) };
}

/**
 * Returns a request's operation and keys. Kubernetes writes with transactions that compare the key's
 * revision, and a comparison with 0 indicates a create.
 */
function describe(request: InternalRequest): {
  readonly operation: string;
  readonly keys: readonly Uint8Array[];
} {
  const { put, deleteRange, txn } = request;
  if (put !== null) return { operation: 'update', keys: [put.key] };
  if (deleteRange !== null) return { operation: 'delete', keys: [deleteRange.key] };
  if (txn !== null) {
    const puts = txn.success.flatMap(({ requestPut }) => (requestPut === null ? [] : [requestPut.key]));
    const deletes = txn.success.flatMap(({ requestDeleteRange: range }) =>
      range === null ? [] : [range.key],
    );
    const isNew = txn.compare.some(
      ({ target, modRevision, createRevision, version }) =>
        (target === CompareTarget.MOD && modRevision === 0) ||
        (target === CompareTarget.CREATE && createRevision === 0) ||
        (target === CompareTarget.VERSION && version === 0),
    );
    if (puts.length > 0) return { operation: isNew ? 'create' : 'update', keys: puts };
    if (deletes.length > 0) return { operation: 'delete', keys: deletes };
    return { operation: 'other', keys: txn.compare.map(({ key }) => key) };
  }
  return { operation: OWN.find(([field]) => request[field] !== null)?.[1] ?? 'other', keys: [] };
}

const OWN: readonly (readonly [keyof InternalRequest, string])[] = [
  ['compaction', 'compact'],
  ['leaseGrant', 'lease'],
  ['leaseRevoke', 'lease'],
  ['leaseCheckpoint', 'lease'],
  ['memberAttributes', 'members'],
  ['memberUpdate', 'members'],
  ['auth', 'authentication'],
  ['alarm', 'alarm'],
];
