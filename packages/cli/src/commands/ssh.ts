import { UsageError } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, type MemberPlan } from '@kubelab/lab/plan';
import { runHere } from '@kubelab/lab/processes';
import { nameFlag } from '../core/text.ts';
import { installOnNodes, SHELL_TOOLS } from '../kubectl/on-nodes.ts';
import { defineNodeCommand } from './node-command.ts';

const useShell = ({ plan }: OpenLab, { name }: MemberPlan) => `use "kubelab shell ${name}${nameFlag(plan)}"`;

export const ssh = defineNodeCommand({
  usage: 'ssh <node> [-- command...]',
  summary:
    'Logs in to a node of a lab with "--like kubeadm" or "--init systemd" as root, ' +
    'or runs a command there: kubelab ssh node-1 -- systemctl status kubelet',
  flags: {},
  hint: useShell,
  async run(lab, node, { rest }) {
    if (!describeLab(lab.plan).hasSystemd)
      throw new UsageError(
        `the nodes of lab "${lab.plan.name}" have no SSH server`,
        `${useShell(lab, node)}, or run "kubelab up --like kubeadm --name kubeadm" for a lab with SSH, systemd and a control plane node`,
      );
    const state = (await lab.driver.status(lab)).get(node.name)?.state ?? 'down';
    if (state !== 'running')
      throw new Error(
        `${node.name} is ${state}: run "kubelab ${state === 'paused' ? 'resume' : 'start'} ${node.name}${nameFlag(lab.plan)}"`,
      );
    // Reinstall the node tools from the cache, in case a node's container was replaced. There is no need to
    // report missing tools, because "kubelab up" has already done so. For an interactive shell, install the
    // tools on all nodes, because the user may connect from this node to any other.
    await installOnNodes(lab, SHELL_TOOLS, { consent: 'no', nodes: rest.length === 0 ? undefined : [node] });
    // The ssh client runs on the node itself. The host therefore does not need OpenSSH, a route to the node,
    // or a published SSH port.
    const client = ['ssh', '-o', 'ConnectionAttempts=10', 'root@localhost', ...rest];
    return runHere(await lab.driver.shellCommand(lab, node, client, { isHere: true }));
  },
});
