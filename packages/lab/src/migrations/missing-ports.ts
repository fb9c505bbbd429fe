import type { LabPlan, MemberPlan } from '../core/plan.ts';
import { type Allocator, planMember } from '../core/planning.ts';
import type { Migration } from './migration.ts';

/** The members of version 0.1.0 had no ports for health checks, metrics, Ingresses or the registry. */
export const missingPorts: Migration = {
  async onStart(plan, claim) {
    const isComplete = (member: MemberPlan) => missingOf(plan, member).length === 0;
    if (plan.members.every(isComplete)) return plan;

    return await claim((allocate) => ({
      ...plan,
      members: plan.members.map((member) =>
        isComplete(member) ? member : completed(plan, member, allocate),
      ),
    }));
  },
};

/** For finding out which ports a new member would have, without searching for free ones. */
const ANY_PORT: Allocator = {
  port: () => 0,
  apiPort: () => 0,
  pagePort: () => 0,
  webPorts: () => ({ web: 0, webTls: 0 }),
  subnet: () => 0,
};

function missingOf(plan: LabPlan, { kind, index, ports }: MemberPlan): string[] {
  return Object.keys(planMember(plan, kind, index, ANY_PORT).ports).filter((name) => !(name in ports));
}

function completed(plan: LabPlan, member: MemberPlan, allocate: Allocator): MemberPlan {
  const fresh = planMember(plan, member.kind, member.index, allocate);
  return {
    ...member,
    ports: { ...fresh.ports, ...member.ports },
    published: { ...fresh.published, ...member.published },
  };
}
