import { describeLab } from './description.ts';
import { isLargeLab, type LabPlan, type MemberKind, type MemberPlan } from './plan.ts';

/**
 * A lab needs only one running member of each of these kinds. The other replicas take over if that member
 * fails.
 */
const REPLACED_BY_ANOTHER: ReadonlySet<MemberKind> = new Set([
  'apiserver',
  'controller-manager',
  'scheduler',
]);

/**
 * Splits the members into those that the lab needs to become ready, and standby replicas. On a machine with
 * few cores, the lab is ready sooner if the standby replicas start later.
 */
export function withoutStandby(members: readonly MemberPlan[]): Record<'needed' | 'standby', MemberPlan[]> {
  const isFirst = (member: MemberPlan) => members.find(({ kind }) => kind === member.kind) === member;
  // A large lab starts all API servers at once. Otherwise no node could move off the first one, which would
  // need memory for them all.
  const sharesLoad = ({ kind }: MemberPlan) => kind === 'apiserver' && isLargeLab(members);
  // A member that runs as a static pod is never a standby replica, because its node decides when it starts.
  const isStandby = (member: MemberPlan) =>
    REPLACED_BY_ANOTHER.has(member.kind) &&
    !isFirst(member) &&
    member.host === undefined &&
    !sharesLoad(member);
  return {
    needed: members.filter((member) => !isStandby(member)),
    standby: members.filter(isStandby),
  };
}

/**
 * Returns the members that can start immediately. If the lab runs the upstream API server, the controllers
 * and the scheduler wait for the RBAC roles, because upstream's exit without them. The others retry.
 */
export function firstToStart(plan: LabPlan, needed: readonly MemberPlan[]): readonly MemberPlan[] {
  if (describeLab(plan).hasBuiltInRoles) return needed;
  return needed.filter(
    ({ kind }) => kind !== 'scheduler' && kind !== 'controller-manager' && kind !== 'addons',
  );
}
