import { inTurns, logFault, markDown, type OpenLab } from '@kubelab/lab';
import { requireOwnContainers } from '@kubelab/lab/docker';
import { flushLab, takeWorkLock } from '@kubelab/lab/folder';
import type { MemberPlan } from '@kubelab/lab/plan';
import { stopPublisher } from '@kubelab/lab/processes';
import { endPodsOf, stopContainersOf } from '../cluster/end-pods.ts';
import { awaitFinisher } from '../cluster/finisher.ts';
import { reopen } from '../cluster/hold-lab.ts';

/** Stops all members and keeps their data. Containers stop gracefully first, and their pods do not fail. */
export async function stopLab(opened: OpenLab, tell: (line: string) => void): Promise<void> {
  await using _lock = await takeWorkLock(opened.folder, tell, 'stopping');
  await awaitFinisher(opened.folder, tell);
  const lab = await reopen(opened);

  await logFault(lab.folder.images, 'stop', lab.plan.members, () => stopProcesses(lab));
  await markDown(lab, lab.plan.members);
  await flushLab(lab);
}

/** Like `stopLab`, but without a record, for a lab that is about to start again. */
export async function stopProcesses(lab: OpenLab): Promise<void> {
  await stopContainersOf(lab, lab.plan.members);
  await stopPublisher(lab);
  await lab.driver.stopAll(lab);
}

/** Stops these members gracefully. A node terminates its pods first, like a machine that shuts down. */
export async function stopMembers(lab: OpenLab, members: readonly MemberPlan[]): Promise<void> {
  requireOwnContainers(lab.plan, members);
  await markDown(lab, members);
  const stopOne = async (member: MemberPlan) => {
    if (member.kind === 'node') await endPodsOf(lab, member);
    await lab.driver.stop(lab, member);
  };
  await logFault(lab.folder.images, 'stop', members, () => inTurns(members, stopOne));
}
