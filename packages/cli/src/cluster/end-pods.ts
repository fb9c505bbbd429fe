import { isStatus, Node } from '@kubelab/api';
import { askSupervisor, type OpenLab } from '@kubelab/lab';
import { describeLab, KUBELET_KUBECONFIG, type MemberPlan, stoppingPatch } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { adminClient } from './clients.ts';

const API_MS = 5000;
const ATTEMPTS_MAX = 5;

/**
 * A script that sends the signal `$2` to the kubelet, which it finds by its kubeconfig path `$1`. It waits up to
 * 20 seconds for the kubelet to exit, or to delete the request file `$3` if there is one. A kubelet that takes
 * no requests has not created that file's folder.
 */
const TELL = `
for pid in $(ls /proc); do
  [ -r "/proc/$pid/cmdline" ] || continue
  words=$(tr '\\0' ' ' < "/proc/$pid/cmdline" 2>/dev/null)
  case "$words" in
    *" --kubeconfig=$1 "*)
      [ -z "$3" ] || touch "$3" || exit 0
      kill "-$2" "$pid" || exit 0
      end=$(($(date +%s) + 20))
      while kill -0 "$pid" 2>/dev/null && [ -e "\${3:-/}" ] && [ "$(date +%s)" -lt $end ]; do sleep 0.1; done
      [ -z "$3" ] || rm -f "$3"
      exit 0 ;;
  esac
done`;

/** Runs `TELL` on a node. */
async function tellKubelet(lab: OpenLab, node: MemberPlan, signal: string, request = ''): Promise<void> {
  const { config } = lab.driver.pathsOf(lab, node);
  const kubeconfig = describeLab(lab.plan).hasSystemd ? KUBELET_KUBECONFIG : `${config}/kubelet.conf`;
  const words = ['sh', '-c', TELL, 'sh', kubeconfig, signal, request];
  // If this fails, the pods only lose their grace period: they end when the node stops.
  await tryRun(await lab.driver.shellCommand(lab, node, words));
}

/**
 * Stops the containers of the running nodes gracefully, without failing their pods. Critical pods stop once the
 * other pods of all nodes have, because preStop hooks may need DNS or the API.
 */
export async function stopContainersOf(lab: OpenLab, members: readonly MemberPlan[]): Promise<void> {
  if (!describeLab(lab.plan).hasContainers) return;
  const states = await lab.driver.status(lab);
  const nodes = members.filter(({ kind, name }) => kind === 'node' && states.get(name)?.state === 'running');
  for (const group of ['ordinary', 'critical']) {
    const request = (node: MemberPlan) => `${lab.driver.pathsOf(lab, node).data}/kubelet/lab-stop/${group}`;
    // A node that has just gone down has no containers left to stop.
    await Promise.allSettled(nodes.map((node) => tellKubelet(lab, node, 'URG', request(node))));
  }
}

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
  await setStopping(lab, node, true);
  // If several nodes share a process, a signal would shut down all of them, so ask the supervisor to stop only this node.
  if (node.process !== undefined)
    await askSupervisor(lab.folder.socket, { op: 'power-off', member: node.name });
  else await tellKubelet(lab, node, 'PWR');
}
