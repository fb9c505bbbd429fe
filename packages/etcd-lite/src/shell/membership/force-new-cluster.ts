import { assert } from '@kubelab/component-base';
import type { Entry, InitialState } from 'raft-consensus';
import { EtcdError } from '../../core/errors.ts';
import { changeEntry, proposedChange } from '../../core/members/member-change-codec.ts';
import { type MemberChange, ReplicatedMembers } from '../../core/members/replicated-members.ts';

/**
 * Implements `--force-new-cluster`, which is used after the other members are permanently lost. Returns the
 * log entries that make this member the only one. `before` is the member list at the start of the log.
 *
 * All existing log entries are treated as committed, because it is no longer possible to tell which of them
 * were acknowledged.
 */
export function entriesToBeAlone(initial: InitialState, before: ReplicatedMembers, self: string): Entry[] {
  const members = new ReplicatedMembers(before.all(), before.removed);
  for (const entry of initial.log.entries) {
    const proposed = entry.type === 'conf-change' ? proposedChange(entry) : undefined;
    if (proposed !== undefined) applyIfValid(members, proposed.change);
  }
  assert(members.get(self) !== undefined, 'CONF-1', 'this member was removed from the cluster');
  const changes: MemberChange[] = [];
  if (members.get(self)?.isLearner === true) changes.push({ kind: 'promote', raftId: self });
  for (const { raftId } of members.all()) if (raftId !== self) changes.push({ kind: 'remove', raftId });
  const { snapshotIndex, snapshotTerm, entries } = initial.log;
  const lastIndex = entries.at(-1)?.index ?? snapshotIndex;
  const term = Math.max(initial.hardState.term, entries.at(-1)?.term ?? snapshotTerm);
  // Write a separate log entry for each affected member, as a normal membership change does. The entries are
  // applied before this member starts an election.
  return changes.map((change, i) =>
    changeEntry({ change, proposer: self, id: 0 }, { term, index: lastIndex + 1 + i }),
  );
}

function applyIfValid(members: ReplicatedMembers, change: MemberChange): void {
  try {
    members.check(change);
  } catch (error) {
    if (error instanceof EtcdError) return;
    throw error;
  }
  members.apply(change);
}
