/** How a leader handles a configuration change (Raft §6). */
import { encodeConfChange, isVoter, leaveJoint } from './conf-change.ts';
import type { Core } from './core.ts';
import { commitByQuorum, proposeAsLeader } from './leader.ts';
import { answerConfirmedReads } from './leader-reads.ts';
import { trackMembers } from './replication.ts';

/** Updates the leader's state after a new configuration has been applied to `core.conf`. */
export function confChanged(core: Core): void {
  const leading = core.leadership();
  // Probe each new member immediately by sending the last entry, to find out where replication must start.
  // Treat the member as active even before it responds, so that adding it does not make the leader lose its
  // quorum.
  trackMembers(core, leading, Math.max(core.log.lastIndex, 1), true);
  if (!isVoter(core.conf, core.id)) return core.becomeFollower(core.term, undefined);
  const { leadTransferee } = leading;
  if (leadTransferee !== undefined && leading.progress.get(leadTransferee)?.isLearner !== false) {
    leading.leadTransferee = undefined;
  }
  leading.isAppendDue = true;
  // The configuration change may have made the quorum smaller, so more entries may now be committed.
  commitByQuorum(core);
  answerConfirmedReads(core, leading);
}

/**
 * If a joint configuration has `autoLeave` set, the leader proposes leaving that configuration as soon as it
 * has been applied.
 */
export function leaveJointWhenDue(core: Core): void {
  const leading = core.leadership();
  if (!core.conf.autoLeave || leading.pendingConfIndex > core.log.applied) return;
  proposeAsLeader(core, 'conf-change', encodeConfChange(leaveJoint));
}
