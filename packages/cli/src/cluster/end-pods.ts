import { isStatus, Node } from '@kubelab/api';
import { askSupervisor, type OpenLab } from '@kubelab/lab';
import { describeLab, KUBELET_KUBECONFIG, type MemberPlan, stoppingPatch } from '@kubelab/lab/plan';
import { tryRun } from '@kubelab/lab/processes';
import { adminClient } from './clients.ts';

const API_MS = 5000;
const ATTEMPTS_MAX = 5;

/**
 * A script that sends the signal `$2` to the kubelet, which it finds by its kubeconfig path `$1`. It waits up
 * to 20 seconds for the kubelet to exit, or to delete the request file `$3` if there is one. A kubelet that
 * takes no requests has not created that file's folder.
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

/**
 * These run before `TELL`. The file `$4` marks a kubelet that was asked to stop its containers, and so runs
 * no pods until it restarts. A kubelet deletes the file when it starts.
 */
const MARK_FROZEN = 'touch "$4" || exit 0';
const ONLY_IF_FROZEN = 'rm "$4" || exit 0; echo frozen';

/** Runs `TELL` on a node, and returns its output. `group` names the pods that the kubelet must stop. */
async function tellKubelet(lab: OpenLab, node: MemberPlan, signal: string, first = '', group?: string) {
  const { config, data } = lab.driver.pathsOf(lab, node);
  const kubeconfig = describeLab(lab.plan).hasSystemd ? KUBELET_KUBECONFIG : `${config}/kubelet.conf`;
  const requests = `${data}/kubelet/lab-stop`;
  const request = group === undefined ? '' : `${requests}/${group}`;
  const words = ['sh', '-c', first + TELL, 'sh', kubeconfig, signal, request, `${requests}/frozen`];
  // If this fails, the pods only lose their grace period, or a frozen kubelet restarts later by itself.
  return tryRun(await lab.driver.shellCommand(lab, node, words));
}

/** Returns those of `members` that are running nodes with real containers. */
async function nodesWithContainers(lab: OpenLab, members: readonly MemberPlan[]): Promise<MemberPlan[]> {
  const nodes = members.filter(({ kind }) => kind === 'node');
  if (nodes.length === 0 || !describeLab(lab.plan).hasContainers) return [];
  const states = await lab.driver.status(lab);
  return nodes.filter(({ name }) => states.get(name)?.state === 'running');
}

/**
 * Stops the containers of the running nodes gracefully, without failing their pods. Critical pods stop once
 * the other pods of all nodes have, because preStop hooks may need DNS or the API.
 */
export async function stopContainersOf(lab: OpenLab, members: readonly MemberPlan[]): Promise<void> {
  const nodes = await nodesWithContainers(lab, members);
  for (const group of ['ordinary', 'critical']) {
    // A node that has just gone down has no containers left to stop.
    await Promise.allSettled(nodes.map((node) => tellKubelet(lab, node, 'URG', MARK_FROZEN, group)));
  }
}

/**
 * Restarts the kubelets that an interrupted command left frozen after `stopContainersOf`, so that they run
 * their pods again. Returns the names of their nodes.
 */
export async function restartFrozenKubelets(lab: OpenLab, members: readonly MemberPlan[]): Promise<string[]> {
  const nodes = await nodesWithContainers(lab, members);
  // A node that has just gone down starts with a new kubelet.
  const results = await Promise.allSettled(
    nodes.map((node) => tellKubelet(lab, node, 'TERM', ONLY_IF_FROZEN)),
  );
  return nodes.flatMap(({ name }, at) => {
    const result = results[at];
    return result?.status === 'fulfilled' && result.value?.includes('frozen') ? name : [];
  });
}

/**
 * Adds or removes the taint of a stopping node. Errors are ignored, so that a node can be stopped and started
 * while the API is down. The supervisor removes a taint that is left behind.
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
  // If several nodes share a process, a signal would shut down all of them, so ask the supervisor to stop
  // only this node.
  if (node.process !== undefined)
    await askSupervisor(lab.folder.socket, { op: 'power-off', member: node.name });
  else await tellKubelet(lab, node, 'PWR');
}
