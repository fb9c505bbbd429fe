import { type LabPlan, type MemberPlan, membersOf } from './plan.ts';

/**
 * Whether the member leads its kind without a Lease. A light lab keeps its number of schedulers and controller managers, so one that is
 * alone stays alone, and renewing a Lease would be most of what the lab does at rest.
 */
export function leadsUnelected(plan: LabPlan, { kind }: MemberPlan): boolean {
  const mayBeElected = kind === 'scheduler' || kind === 'controller-manager';
  return plan.light === true && mayBeElected && membersOf(plan, kind).length === 1;
}
