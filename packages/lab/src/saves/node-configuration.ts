/**
 * Saves and restores the units and configuration files of nodes with systemd. The work is done on each node,
 * by `machine.sh`.
 */
import { describeLab } from '../core/description.ts';
import { type MemberPlan, membersOf } from '../core/plan.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { run } from '../run.ts';

/**
 * The configuration archive of each node, keyed by node name. Equal configurations produce identical
 * archives.
 */
export type NodeConfigurations = Readonly<Record<string, string>>;

const MACHINE = ['bash', '/kubelab/packages/node/src/systemd/machine.sh'];
/** The timeout for `machine.sh`. It is long, because the script first waits for the node to boot. */
const MACHINE_MS = 240_000;

/** Returns the configurations of the running nodes. */
export async function configurationsOf(lab: OpenLab): Promise<NodeConfigurations | undefined> {
  if (!describeLab(lab.plan).hasSystemd) return undefined;
  const states = await lab.driver.status(lab);
  const running = membersOf(lab.plan, 'node').filter(({ name }) => states.get(name)?.state === 'running');
  const archives = running.map(async (node) => {
    const words = await lab.driver.shellCommand(lab, node, [...MACHINE, 'save']);
    return [node.name, await run(words, '', MACHINE_MS)] as const;
  });
  return running.length === 0 ? undefined : Object.fromEntries(await Promise.all(archives));
}

/** Returns the running nodes whose configuration differs from the save. */
export async function changedNodes(
  lab: OpenLab,
  saved: NodeConfigurations | undefined,
): Promise<MemberPlan[]> {
  const live = saved && (await configurationsOf(lab));
  return membersOf(lab.plan, 'node').filter(
    ({ name }) => live?.[name] !== undefined && saved?.[name] !== undefined && live[name] !== saved[name],
  );
}

/**
 * Restores these nodes and restarts what is affected. Returns the names of the nodes on which something has
 * changed.
 */
export async function restoreConfigurations(
  lab: OpenLab,
  nodes: readonly MemberPlan[],
  { configurations = {}, cnis }: { readonly configurations?: NodeConfigurations; readonly cnis?: object },
): Promise<string[]> {
  const { plan, driver } = lab;
  const on = async (node: MemberPlan, words: readonly string[], input = '') =>
    run(await driver.shellCommand(lab, node, words), input, MACHINE_MS);
  const changes = await Promise.all(
    nodes.map((node) => {
      const mounts = (node.node?.mounts ?? []).map(({ containerPath }) => containerPath);
      // A CNI plugin that the user has installed is restored later, because it has to work until its pods are
      // gone.
      const skipped = cnis === undefined ? mounts : [...mounts, '/etc/cni/net.d'];
      return on(node, [...MACHINE, 'restore', ...skipped], configurations[node.name]);
    }),
  );
  const restored = nodes.filter((_, index) => changes[index] !== '').map(({ name }) => name);
  // Start the static pods of the restored nodes. This replaces any restored manifests and certificates that
  // are out of date. It also starts components that were down when the save was made.
  const hosted = plan.members.filter(({ host }) => restored.includes(host ?? ''));
  if (hosted.length > 0) await driver.start(lab, hosted);
  // If etcd now has a different data folder, its revision may be lower than before. Restart the API clients,
  // because their watches would miss all changes until etcd reaches the old revision again.
  if (changes.some((paths) => paths.includes('etc/kubernetes/manifests/etcd')))
    await Promise.all(membersOf(plan, 'node').map((node) => on(node, ['sh', '-c', RESTART_CLIENTS])));
  return restored;
}

const RESTART_CLIENTS = 'systemctl try-restart kubelet kubelab-node || true';
