import { fileURLToPath } from 'node:url';
import { HOST_NAMES } from '@kubelab/component-base/host-address';
import { controlPlaneNodes } from '../../core/control-plane-pods.ts';
import { memberCommand } from '../../core/member-command.ts';
import { hostPathOf } from '../../core/mounts.ts';
import { machineName, type MemberPlan } from '../../core/plan.ts';
import type { ProcessSpec } from '../../processes/process-manager.ts';
import { kubelabCommand } from '../../self.ts';
import type { DriverLab } from '../driver.ts';
import { withheldVariables } from './environment.ts';
import { nodeNamespace } from './network.ts';

/** A marker file that `own-files.sh` creates on a node that has the shorter allowlist of lessons. */
export const ALLOWLIST_MARK = '/run/kubelab/allowlist';

const INIT = fileURLToPath(new URL('init.sh', import.meta.url));

/** Returns the `unshare` arguments that start a node. The caller appends the node's main command. */
export function nodeEntry(
  node: Readonly<Record<'name' | 'namespace' | 'cgroup' | 'data' | 'hidden', string>>,
): string[] {
  const namespaces = ['--pid', '--mount', '--uts', '--ipc', '--fork', '--kill-child=KILL', '--mount-proc'];
  const enterNetwork = ['nsenter', `--net=/run/netns/${node.namespace}`];
  return [...namespaces, ...enterNetwork, 'sh', INIT, node.name, node.cgroup, node.data, node.hidden];
}

export function nodeCgroup(lab: DriverLab, node: MemberPlan): string {
  return `kubelab-${machineName(lab.plan)}/${node.name}`;
}

/**
 * Runs a node in its own network, PID, mount and UTS namespaces, with its own root file system. The network
 * namespace already exists. When the node's first process exits, the kernel kills all the others.
 */
export function nodeProcess(lab: DriverLab, node: MemberPlan): ProcessSpec {
  const { folder, plan } = lab;
  const cgroup = nodeCgroup(lab, node);
  const paths = { config: folder.config(node.name), data: folder.data(node.name) };
  // A node on which the user installs a CNI plugin has its own cgroup namespace: see `own-cgroups.sh`.
  const hasOwnCgroups = plan.cni === 'none';
  const parent = `--cgroup-parent=/${hasOwnCgroups ? 'node' : cgroup}`;
  const entry = kubelabCommand([...memberCommand(plan, node, paths), parent]);
  // Hide the lab's folder from worker nodes. Control-plane nodes need it, because it holds the files of their
  // static pods.
  const hidden = controlPlaneNodes(plan).has(node.name) ? '' : folder.path;
  const start = nodeEntry({
    name: node.name,
    namespace: nodeNamespace(plan, node),
    cgroup,
    data: paths.data,
    hidden,
  });
  return {
    command: 'unshare',
    args: [...start, entry.command, ...entry.args],
    env: {
      ...Object.fromEntries(withheldVariables().map((name) => [name, undefined])),
      ...(hasOwnCgroups && { KUBELAB_OWN_CGROUPS: 'yes' }),
      KUBELAB_FOR_LESSONS: plan.isForLessons ? 'yes' : '',
      KUBELAB_HOST_NAMES: HOST_NAMES.join(' '),
      KUBELAB_MOUNTS: (node.node?.mounts ?? []).map((mount) => hostPathOf(mount, folder.path)).join('\n'),
      KUBELAB_BUNDLES:
        entry.args.flatMap((word) => /^\/.*\/\.cache\/members(?=\/)/.exec(word) ?? [])[0] ?? '',
    },
    logFile: folder.log(node.name),
    cgroup,
    stopTimeoutMs: 20_000,
  };
}
