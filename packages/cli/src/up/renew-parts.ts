import type { OpenLab } from '@kubelab/lab';
import { clocksOfLab, findMember, type LabPlan, memberCommand, type MemberPlan } from '@kubelab/lab/plan';

/** Stops the members that get another program or other flags by a new choice of parts, proxy mode or size, or that are no longer needed. */
export async function stopChangedParts(lab: OpenLab, before: LabPlan): Promise<void> {
  const choices = (plan: LabPlan) =>
    JSON.stringify([
      plan.upstream,
      plan.store,
      plan.extraArgs,
      plan.proxyMode,
      plan.ipvsScheduler,
      plan.clusterCidr,
      clocksOfLab(plan),
    ]);
  if (choices(before) === choices(lab.plan)) return;
  const command = (plan: LabPlan, member: MemberPlan | undefined) =>
    JSON.stringify(member && memberCommand(plan, member, { config: '', data: '' }));
  const states = await lab.driver.status(lab);
  for (const member of before.members.toReversed()) {
    const isSame = command(before, member) === command(lab.plan, findMember(lab.plan, member.name));
    if (!isSame && (states.get(member.name)?.state ?? 'down') !== 'down') await lab.driver.stop(lab, member);
  }
}
