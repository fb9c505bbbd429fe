import { logFault, type OpenLab } from '@kubelab/lab';
import { describeLab, lastError, listNames, MEMBER_KINDS, type MemberPlan } from '@kubelab/lab/plan';
import { NODE_PID_FILE, run } from '@kubelab/lab/processes';
import { awaitFinisher, startIfInterrupted } from '../cluster/finisher.ts';
import { awaitMembers, membersClock } from '../cluster/member-health.ts';
import { nameFlag } from '../core/text.ts';
import type { Reporter } from '../reporter.ts';

/** Asks a node to restart its components, and waits until it has written its pid file again. */
const RESTART_ON_NODE = `until [ -s "$0" ]; do sleep 0.05; done
pid=$(cat "$0") && rm "$0" && kill -HUP "$pid" || exit
until [ -s "$0" ]; do sleep 0.05; done
[ "$1" != true ] || systemctl restart kubelet`;
const ON_NODE_MS = 60_000;

/** Starts these members, and resolves when they work. */
export async function startAndAwait(
  lab: OpenLab,
  members: readonly MemberPlan[],
  report: Reporter,
): Promise<void> {
  const sinceMs = (await membersClock(lab))();
  await (await import('./start.ts')).startMembers(lab, members, report);
  await awaitMembers(lab, members, sinceMs, report);
}

/**
 * Restarts these members with the current code, and resolves when they work. Those that are down are started.
 */
export async function restartMembers(
  lab: OpenLab,
  members: readonly MemberPlan[],
  report: Reporter,
): Promise<void> {
  await awaitFinisher(lab.folder, report.info);
  const now = await membersClock(lab);
  const states = await lab.driver.status(lab);
  const isDown = ({ name, host }: MemberPlan) =>
    lab.state.down.includes(name) || (states.get(host ?? name)?.state ?? 'down') === 'down';
  using _finisher = await startIfInterrupted(lab.folder, members);
  await lab.driver.updateCode(lab, members);

  const grantAfterRestart = (restarted: readonly MemberPlan[]) =>
    grantRoles(lab, restarted).catch((cause: Error) => {
      const names = listNames(restarted.map(({ name }) => name));
      throw new Error(`restarted ${names}, but ${cause.message}`, { cause });
    });

  const down = members.filter(isDown);
  if (down.length > 0) await startAndAwait(lab, down, report).then(() => grantAfterRestart(down));

  for (const batch of inBatches(members.filter((member) => !isDown(member)))) {
    await replaceProcesses(lab, batch);
    await Promise.all([awaitMembers(lab, batch, now(), report), grantAfterRestart(batch)]);
  }
}

/**
 * etcd and the API servers restart one by one, so that the API stays available, even if the new code crashes.
 * Other replicas restart together, because one with the old code would become the leader.
 */
function inBatches(members: readonly MemberPlan[]): MemberPlan[][] {
  return MEMBER_KINDS.flatMap((kind) => {
    const replicas = members.filter((member) => member.kind === kind);
    if (kind === 'etcd' || kind === 'apiserver') return replicas.map((member) => [member]);
    return replicas.length === 0 ? [] : [replicas];
  });
}

/**
 * Restarts members of one kind, and does not wait until they work. On a node, the containers keep running.
 */
export async function replaceProcesses(lab: OpenLab, members: readonly MemberPlan[]): Promise<void> {
  const { hasContainers, hasSystemd } = describeLab(lab.plan);
  if (!hasContainers || members[0]?.kind !== 'node') {
    await logFault(lab.folder.images, 'stop', members, () => lab.driver.restart(lab, members));
    return logFault(lab.folder.images, 'start', members);
  }

  const restartOn = async (node: MemberPlan) => {
    await lab.driver.resume(lab, node);
    const words = ['sh', '-c', RESTART_ON_NODE, NODE_PID_FILE, String(hasSystemd)];
    await run(await lab.driver.shellCommand(lab, node, words), undefined, ON_NODE_MS);
  };
  await Promise.all(members.map(restartOn));
}

export async function grantRoles(lab: OpenLab, members: readonly MemberPlan[]): Promise<void> {
  if (!members.some(({ kind }) => kind === 'controller-manager' || kind === 'addons')) return;
  const { addControllerRoles, ApiUnavailableError } = await import('../cluster/controller-roles.ts');
  await addControllerRoles(lab).catch((error: unknown) => {
    const reason =
      error instanceof ApiUnavailableError
        ? `${error.message}. Check etcd and the API servers with "kubelab status${nameFlag(lab.plan)}", ` +
          'start those that are down, and repeat this command'
        : lastError(String((error as Error).stack).split('\n'));
    throw new Error(`could not update the controllers' roles: ${reason}`, { cause: error });
  });
}
