/**
 * What a member does while it follows a leader: it copies the leader's log, and forwards requests to the
 * leader (Raft §5.3, §7). Learners are followers that never campaign.
 *
 * Start reading at `handleAppend`. A follower accepts entries only if it has the entry just before them,
 * which keeps its log identical to the leader's up to that point.
 *
 * In etcd: `stepFollower`, `handleAppendEntries` and `handleSnapshot` in raft.go of etcd-io/raft.
 */
import { membersOf } from './conf-change.ts';
import type { Core } from './core.ts';
import { tryCampaign } from './election.ts';
import type { AppendMessage, CommitMessage, HeartbeatMessage, Message, SnapshotMessage } from './messages.ts';

export function stepFollower(core: Core, message: Message): void {
  switch (message.type) {
    case 'append':
      onLeaderMessage(core, message);
      return handleAppend(core, message);
    case 'heartbeat':
      onLeaderMessage(core, message);
      return handleHeartbeat(core, message);
    case 'commit':
      onLeaderMessage(core, message);
      return handleCommit(core, message);
    case 'snapshot':
      onLeaderMessage(core, message);
      return handleSnapshot(core, message);
    case 'timeout-now':
      // Campaign without a pre-vote, because the leader has just checked that this member's log is complete.
      // During a leadership transfer, the other members vote even if the leader's lease is still valid.
      return tryCampaign(core, 'transfer');
    case 'read-index-response':
      core.reads.push({ index: message.index, context: message.context });
      return;
    // Drop requests that other members forwarded here, because they were meant for a leader. Also ignore
    // responses to requests that this member sent in an earlier role.
    default:
      return;
  }
}

function onLeaderMessage(core: Core, message: Message): void {
  core.electionElapsed = 0;
  core.leader = message.from;
}

function handleAppend(core: Core, message: AppendMessage): void {
  const { log } = core;
  const { prevIndex, prevTerm, entries, commit } = message;
  if (prevIndex < log.commit) {
    // An outdated message. The logs match up to the commit index, so report that index to the leader.
    return acknowledge(core, message, log.commit);
  }
  if (!log.matches(prevIndex, prevTerm)) return reject(core, message);
  const matchIndex = log.follow(prevIndex, entries);
  log.commitTo(Math.min(commit, matchIndex));
  acknowledge(core, message, matchIndex);
}

export function acknowledge(core: Core, { from: to }: Message, index: number): void {
  const { id: from, term } = core;
  core.send({ type: 'append-response', from, to, term, index, reject: false, hintIndex: 0, hintTerm: 0 });
}

/**
 * Rejects an append. The response includes a hint: the last index at which the two logs may still match.
 *
 * The hint skips entries whose term is above `prevTerm`. Those entries cannot match, because none of the
 * leader's entries up to `prevIndex` has a term above `prevTerm`.
 */
function reject(core: Core, message: AppendMessage): void {
  const { prevIndex, prevTerm, from: to } = message;
  const hint = core.log.lastAtOrBelowTerm(Math.min(prevIndex, core.log.lastIndex), prevTerm);
  const { id: from, term } = core;
  core.send({
    type: 'append-response',
    from,
    to,
    term,
    index: prevIndex,
    reject: true,
    hintIndex: hint.index,
    hintTerm: hint.term,
  });
}

function handleHeartbeat(core: Core, message: HeartbeatMessage): void {
  // This is safe because the leader caps the commit index at the last entry that is known to match in this
  // follower's log (RAFT-5 checks this).
  core.log.commitTo(message.commit);
  const { id: from, term } = core;
  core.send({ type: 'heartbeat-response', from, to: message.from, term, round: message.round });
}

function handleCommit(core: Core, message: CommitMessage): void {
  // The commit index is safe to use. As in a heartbeat, the leader never sends an index beyond the last entry
  // that it knows this follower's log to match.
  core.log.commitTo(message.commit);
}

function handleSnapshot(core: Core, message: SnapshotMessage): void {
  const { log } = core;
  const { index, term, conf } = message.snapshot.metadata;
  // Accept a snapshot only if its configuration includes this member, or if this member is still joining. A
  // joining member may receive a snapshot that was taken before it was added. A member counts as joining
  // while its own configuration does not list it.
  const isOurs = membersOf(conf).includes(core.id) || !membersOf(core.conf).includes(core.id);
  if (index <= log.commit || !isOurs) return acknowledge(core, message, log.commit);
  if (log.matches(index, term)) {
    // Nothing has to be restored: the log already has these entries, and this member just did not know that
    // they were committed.
    log.commitTo(index);
    return acknowledge(core, message, log.commit);
  }
  log.restore(message.snapshot);
  core.conf = conf;
  acknowledge(core, message, index);
}
