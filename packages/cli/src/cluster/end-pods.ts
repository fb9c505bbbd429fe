import { isStatus, Node } from '@kubelab/api';
import { askSupervisor, type OpenLab } from '@kubelab/lab';
import { describeLab, KUBELET_KUBECONFIG, type MemberPlan, stoppingPatch } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { adminClient } from './clients.ts';

const API_MS = 5000;
const ATTEMPTS_MAX = 5;

/**
 * A script that tells the kubelet that its node is shutting down. The kubelet then terminates its pods in order and exits. The script finds
 * the kubelet's process by its kubeconfig path, which is passed as `$1`.
 */
const TELL = `
for pid in $(ls /proc); do
  [ -r "/proc/$pid/cmdline" ] || continue
  words=$(tr '\\0' ' ' < "/proc/$pid/cmdline" 2>/dev/null)
  case "$words" in
    *" --kubeconfig=$1 "*)
      kill -PWR "$pid" || exit 0
      tries=0
      while kill -0 "$pid" 2>/dev/null && [ $tries -lt 200 ]; do sleep 0.1; tries=$((tries + 1)); done
      exit 0 ;;
  esac
done`;

/**
 * Adds or removes the taint of a stopping node. Errors are ignored, so that a node can be stopped and started while the API is down. The
 * supervisor removes a taint that is left behind.
 */
export async function setStopping(lab: OpenLab, { name }: MemberPlan, isStopping: boolean): Promise<void> {
  // Skip a node that joined another lab, because this machine has no administrator credentials for that lab.
  if (!describeLab(lab.plan).hasControlPlane) return;
  using client = await adminClient(lab);
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    try {
      const patch = stoppingPatch(await client.get(Node, { name }, { timeoutMs: API_MS }), isStopping);
      if (patch !== undefined) await client.patch(Node, { name }, patch, { type: 'merge' });
      return;
    } catch (error) {
      if (!isStatus(error, 'Conflict')) return;
    }
  }
}

/** Terminates the node's pods gracefully. Does nothing if the node is not running. */
export async function endPodsOf(lab: OpenLab, node: MemberPlan): Promise<void> {
  if ((await lab.driver.status(lab)).get(node.name)?.state !== 'running') return;
  const { config } = lab.driver.pathsOf(lab, node);
  const kubeconfig = describeLab(lab.plan).hasSystemd ? KUBELET_KUBECONFIG : `${config}/kubelet.conf`;
  const words = ['sh', '-c', TELL, 'sh', kubeconfig];
  await setStopping(lab, node, true);
  // If several nodes share a process, a signal would shut down all of them, so ask the supervisor to stop only this node.
  if (node.process !== undefined)
    await askSupervisor(lab.folder.socket, { op: 'power-off', member: node.name });
  // If this fails, the pods only lose their grace period: they end when the node stops.
  else await tryRun(await lab.driver.shellCommand(lab, node, words));
}
