/** How a leader handles a configuration change (Raft §6). */
import { encodeConfChange, isVoter, leaveJoint } from './conf-change.ts';
import type { Core } from './core.ts';
import { commitByQuorum, proposeAsLeader } from './leader.ts';
import { answerConfirmedReads } from './leader-reads.ts';
import { trackMembers } from './replication.ts';

/** Updates the leader's state after a new configuration has been applied to `core.conf`. */
export function confChanged(core: Core): void {
  const leading = core.leadership();
  // Probe each new member immediately with the last entry, to find out where replication must start. Count it as active until it responds,
  // so that adding a member does not cost the leader its quorum.
  trackMembers(core, leading, Math.max(core.log.lastIndex, 1), true);
  if (!isVoter(core.conf, core.id)) return core.becomeFollower(core.term, undefined);
  const { leadTransferee } = leading;
  if (leadTransferee !== undefined && leading.progress.get(leadTransferee)?.isLearner !== false) {
    leading.leadTransferee = undefined;
  }
  leading.isAppendDue = true;
  // A smaller quorum may be able to commit more entries.
  commitByQuorum(core);
  answerConfirmedReads(core, leading);
}

/** Once a joint configuration with `autoLeave` is applied, the leader proposes to leave it. */
export function leaveJointWhenDue(core: Core): void {
  const leading = core.leadership();
  if (!core.conf.autoLeave || leading.pendingConfIndex > core.log.applied) return;
  proposeAsLeader(core, 'conf-change', encodeConfChange(leaveJoint));
}
