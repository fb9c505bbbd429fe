import { EtcdError } from '../errors.ts';
import type { MemberRecord, ReplicatedMembers } from './replicated-members.ts';

/** The connections to the other members, as seen by the member that receives the request for a change. */
export interface Connections {
  readonly self: string;
  readonly nowMs: number;
  /**
   * Returns the time at which the member `raftId` became reachable, or undefined if it is currently
   * unreachable.
   */
  readonly activeSinceMs: (raftId: string) => number | undefined;
}

/** etcd's `HealthInterval`: a member counts as healthy once it has been connected for this long. */
const HEALTH_INTERVAL_MS = 5000;
/** etcd's `readyPercentThreshold`. */
const READY_SHARE = 0.9;

/**
 * Checks that a member can be added, like etcd's `mayAddMember`. Throws if the enlarged cluster would have no
 * quorum until the new member starts.
 */
export function checkAdd(members: ReplicatedMembers, isLearner: boolean, connections: Connections): void {
  const voters = members.voters();
  const startedCount = voters.filter(isStarted).length;
  // A cluster with a single member may always grow, because that is how a cluster is rebuilt.
  const isAlone = startedCount === 1 && voters.length === 1;
  if (!isLearner && !isAlone && startedCount < quorum(voters.length + 1)) {
    throw new EtcdError('notEnoughStarted');
  }
  if (voters.length > 1 && healthyCount(voters, connections) < quorum(voters.length + 1)) {
    throw new EtcdError('unhealthy');
  }
}

/**
 * Checks that a member can be removed, like etcd's `mayRemoveMember`. Throws if the started members that
 * would remain are too few for a quorum.
 */
export function checkRemove(members: ReplicatedMembers, raftId: string, connections: Connections): void {
  if (members.get(raftId)?.isLearner === true) return;
  const voters = members.voters();
  const left = voters.filter((member) => member.raftId !== raftId);
  if (left.filter(isStarted).length < quorum(left.length)) throw new EtcdError('notEnoughStarted');
  // A member that is down is not part of the active quorum, so it may always be removed.
  if (raftId !== connections.self && connections.activeSinceMs(raftId) === undefined) return;
  const activeCount = healthyCount(voters, connections);
  if (activeCount - 1 < 1 + Math.floor((voters.length - 1) / 2)) throw new EtcdError('unhealthy');
}

/**
 * Checks that a learner can be promoted, like etcd's `mayPromoteMember`. Throws if the started members,
 * including that learner, would not form a quorum.
 */
export function checkPromote(members: ReplicatedMembers): void {
  const voters = members.voters();
  if (1 + voters.filter(isStarted).length < quorum(1 + voters.length))
    throw new EtcdError('notEnoughStarted');
}

/**
 * Throws unless the learner has caught up with the leader, like etcd's `isLearnerReady`. Runs on the leader.
 * Both arguments are Raft match indexes: the last index known to match the leader's log.
 */
export function checkInSync(learnerMatch: number | undefined, leaderMatch: number): void {
  if (learnerMatch === undefined) throw new EtcdError('memberNotFound');
  if (learnerMatch < leaderMatch * READY_SHARE) throw new EtcdError('learnerNotReady');
}

function isStarted({ name }: MemberRecord): boolean {
  return name !== '';
}

function quorum(count: number): number {
  return Math.floor(count / 2) + 1;
}

function healthyCount(voters: readonly MemberRecord[], { self, nowMs, activeSinceMs }: Connections): number {
  return voters.filter(({ raftId }) => {
    const sinceMs = raftId === self ? Number.NEGATIVE_INFINITY : activeSinceMs(raftId);
    return sinceMs !== undefined && sinceMs < nowMs - HEALTH_INTERVAL_MS;
  }).length;
}
