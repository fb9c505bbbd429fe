import { CompareTarget } from '@kubelab/rpc/etcd';
import type { Entry } from 'raft-consensus';
import { revisionFinder } from '../core/made-revision.ts';
import type { Member } from '../shell/member.ts';
import { type InternalRequest, internalRequestCodec } from '../wire.ts';
import { type HttpHandler, onlyGet } from './message.ts';

/** Number of log entries shown. */
const ENTRIES_MAX = 30;
const KEYS_MAX = 10;
/** Other requests wait while the log is searched. */
const SEARCHED_ENTRIES_MAX = 10_000;

/**
 * `GET /debug/raft` shows the state of this member's Raft, and what the last entries of its log do: operations and keys, never values.
 * Meant for people, like etcd's other `/debug/` paths. With `?since=REVISION` it also tells which entries have made the revisions since.
 */
export function logViewHandler(member: Pick<Member, 'raft' | 'machine' | 'applied'>): HttpHandler {
  const { raft } = member;
  return onlyGet((request) => {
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
        revisions: since > 0 ? entriesOfRevisions(member, since) : undefined,
      }),
    };
  });
}

/** `[index, term]` by revision, as far as the entries are still in memory and the revisions are not compacted. */
export function entriesOfRevisions(
  { raft, machine, applied }: Pick<Member, 'raft' | 'machine' | 'applied'>,
  since: number,
): Record<number, readonly [number, number]> {
  const revisionOf = revisionFinder(machine.store, since - 1);
  const found: Record<number, readonly [number, number]> = {};
  for (const { index, term, type, data } of raft.lastEntries(SEARCHED_ENTRIES_MAX).toReversed()) {
    if (index > applied || type !== 'normal' || data.length === 0) continue;
    const request = internalRequestCodec.decode(data);
    const revision = request.txn === null || request.term !== term ? undefined : revisionOf(request.txn); // SM-3
    if (revision === undefined) continue;
    if (revision >= since) found[revision] = [index, term];
    // An entry for an older revision may also be a copy that came late and was refused.
    else if (since in found) break;
  }
  return found;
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
  return {
    index,
    term,
    operation,
    keys: keys.slice(0, KEYS_MAX).map((key) => Buffer.from(key).toString('utf8')),
  };
}

/** Kubernetes writes by transactions that compare the key's revision. A comparison with 0 means that the key is to be created. */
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
