import { expecting } from '@kubelab/component-base';
import { describeLab } from './core/description.ts';
import type { MemberPlan } from './core/plan.ts';
import { requireOwnContainers } from './drivers/docker/shared-container.ts';
import type { OpenLab } from './drivers/driver.ts';
import { logFault, type Operation, OPERATIONS } from './fault-log.ts';

export { type Operation, OPERATIONS };

/** The batch size for operations on members that run in shared processes. */
const TOGETHER_MAX = 50;

export function isOperation(text: string): text is Operation {
  return (OPERATIONS as readonly string[]).includes(text);
}

/**
 * Applies an operation to these members. For `stop` and `kill`, the members are first recorded as down, so
 * that a supervisor that starts in the meantime does not restart them.
 */
export async function operate(
  lab: OpenLab,
  members: readonly MemberPlan[],
  operation: Operation,
): Promise<void> {
  if (operation !== 'start') requireOwnContainers(lab.plan, members);
  const names = members.map(({ name }) => name);
  if (operation === 'start') {
    await setDown(lab, (down) => down.filter((each) => !names.includes(each)));
    return logFault(lab.folder.images, operation, members, () => lab.driver.start(lab, members));
  }
  if (operation === 'kill' || operation === 'stop') await markDown(lab, members);
  await logFault(lab.folder.images, operation, members, () =>
    inTurns(members, (member) => lab.driver[operation](lab, member)),
  );
}

/** Records which members were stopped on request. */
export async function setDown(
  lab: OpenLab,
  change: (down: readonly string[]) => readonly string[],
): Promise<void> {
  // Record nothing for a Compose lab, because the container engine remembers which containers are stopped.
  // Also, if the lab's folder had a state file, `kubelab down` would remove the folder.
  if (describeLab(lab.plan).composeProject !== undefined) return;
  await lab.folder.update((state) => ({ ...state, down: [...new Set(change(state.down))] }));
}

/**
 * Records that these members are down, unless the disk is full, when stopping must still work. The record
 * only keeps a new supervisor from starting them.
 */
export async function markDown(lab: OpenLab, members: readonly MemberPlan[]): Promise<void> {
  await setDown(lab, (down) => [...down, ...members.map(({ name }) => name)]).catch(
    expecting('ENOSPC', 'EDQUOT'),
  );
}

/** Runs `work` for one member at a time, or in batches if the members are in shared processes. */
export async function inTurns(
  members: readonly MemberPlan[],
  work: (member: MemberPlan) => Promise<void>,
): Promise<void> {
  const size = members.every(({ process }) => process !== undefined) ? TOGETHER_MAX : 1;
  for (let at = 0; at < members.length; at += size) await Promise.all(members.slice(at, at + size).map(work));
}
