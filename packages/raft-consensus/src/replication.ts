/**
 * Sends the leader's messages to one member: appends, snapshots and heartbeats. Appends are limited by flow
 * control. A snapshot is sent if the log no longer has the entries that the member needs. Start reading at
 * `sendAppend`. leader.ts handles the responses.
 *
 * In etcd: `maybeSendAppend`, `maybeSendSnapshot` and `sendHeartbeat` in raft.go of etcd-io/raft.
 */
import { membersOf } from './conf-change.ts';
import type { Core, Leadership } from './core.ts';
import { type InflightLimits, Progress } from './progress.ts';
import type { Entry, NodeId } from './types.ts';

export function progressLimits(core: Core): InflightLimits {
  return { messagesMax: core.config.inflightMessagesMax, bytesMax: core.config.inflightBytesMax };
}

/**
 * Sends a member as many append messages as the in-flight limit allows. Then sends the commit index
 * separately, unless one of those messages included it.
 */
export function sendAppends(core: Core, to: NodeId, progress: Progress): void {
  while (sendAppend(core, to, progress, false)) {}
  sendCommit(core, to, progress);
}

/** Sends one append, or starts a snapshot. Returns false if nothing was sent. */
export function sendAppend(core: Core, to: NodeId, progress: Progress, evenIfEmpty: boolean): boolean {
  if (progress.isPaused()) return false;
  const { log } = core;
  const prevIndex = progress.next - 1;
  const prevTerm = log.termAt(prevIndex);
  if (prevTerm === undefined) return sendSnapshot(core, to, progress);
  const maySendEntries = progress.state !== 'replicate' || !progress.inflights.isFull();
  const entries =
    maySendEntries && progress.next <= log.lastIndex
      ? log.slice(progress.next, log.lastIndex, core.config.messageBytesMax)
      : [];
  if (entries.length === 0 && !evenIfEmpty) return false;
  const { id: from, term } = core;
  core.send({ type: 'append', from, to, term, prevIndex, prevTerm, entries, commit: log.commit });
  progress.wasSentAppend = true;
  progress.sentEntries(entries.length, bytesOf(entries));
  // The receiver commits no further than the last entry of this append, so cap `sentCommit` at that entry.
  progress.sentCommit = Math.max(progress.sentCommit, Math.min(log.commit, prevIndex + entries.length));
  return true;
}

/**
 * Sends the commit index, capped at the last entry that the member has acknowledged. The cap means that the
 * member does not need to respond. This saves two messages per write in a three-member cluster.
 */
function sendCommit(core: Core, to: NodeId, progress: Progress): void {
  const commit = Math.min(core.log.commit, progress.match);
  if (progress.state !== 'replicate' || commit <= progress.sentCommit) return;
  core.send({ type: 'commit', from: core.id, to, term: core.term, commit });
  progress.sentCommit = commit;
}

/**
 * Sends a heartbeat to each member that needs one. A member needs one if no append was sent to it since the
 * last heartbeat, or if it has not yet confirmed the current read round.
 */
export function sendHeartbeats(core: Core, leading: Leadership): void {
  for (const [to, progress] of leading.progress) {
    const isDue = !progress.wasSentAppend || progress.ackedRound < leading.reads.round;
    if (isDue) sendHeartbeat(core, leading, to, progress);
    progress.wasSentAppend = false;
  }
}

function bytesOf(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}

/**
 * Asks the driver to send a snapshot of the applied state to the member `to`. Snapshots are expensive, so
 * none is sent to an unresponsive member.
 */
function sendSnapshot(core: Core, to: NodeId, progress: Progress): boolean {
  const { log } = core;
  const index = log.applied;
  const snapshotTerm = log.termAt(index);
  // `snapshotTerm` is undefined if this leader has just restored a snapshot itself, and has no applied state
  // to send yet.
  if (!progress.isRecentlyActive || snapshotTerm === undefined) return false;
  progress.becomeSnapshot(index);
  const metadata = { index, term: snapshotTerm, conf: core.appliedConf };
  core.send({ type: 'snapshot', from: core.id, to, term: core.term, snapshot: { metadata } });
  return true;
}

/**
 * Sends a heartbeat to every member. The commit index in it is capped at the last entry that the member is
 * known to have. It also carries the current read-index round, which covers any earlier round whose
 * heartbeats were lost.
 */
export function broadcastHeartbeat(core: Core, leading: Leadership): void {
  for (const [to, progress] of leading.progress) sendHeartbeat(core, leading, to, progress);
}

function sendHeartbeat(core: Core, leading: Leadership, to: NodeId, progress: Progress): void {
  const { id: from, term } = core;
  if (to === from) return;
  const commit = Math.min(progress.match, core.log.commit);
  core.send({ type: 'heartbeat', from, to, term, commit, round: leading.reads.round });
  progress.sentCommit = Math.max(progress.sentCommit, commit);
}

/**
 * Keeps a `Progress` for each member of the current configuration. Replication to a new member starts at
 * index `next`, and the `Progress` of a removed member is dropped.
 */
export function trackMembers(core: Core, leading: Leadership, next: number, isActive: boolean): void {
  const members = new Set(membersOf(core.conf)).add(core.id);
  for (const id of members) {
    let progress = leading.progress.get(id);
    if (progress === undefined) {
      progress = new Progress(0, next, progressLimits(core));
      progress.isRecentlyActive = isActive;
      leading.progress.set(id, progress);
    }
    progress.isLearner = core.conf.learners.includes(id);
  }
  for (const id of leading.progress.keys()) {
    if (!members.has(id)) leading.progress.delete(id);
  }
}
