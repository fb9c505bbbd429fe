import { UsageError } from '@kubelab/component-base';
import { describeLab } from '@kubelab/lab/plan';
import { runHere } from '@kubelab/lab/processes';
import { toggle } from '../command.ts';
import { installOnNodes, NODE_PATH } from '../kubectl/on-nodes.ts';
import { defineNodeCommand } from './node-command.ts';

export const crictl = defineNodeCommand({
  usage: 'crictl <node> -- <crictl arguments>',
  summary:
    'Runs crictl on a node: kubelab crictl node-1 -- ps. If none is installed, it offers to download it.',
  flags: { yes: toggle('download the matching crictl without asking if none is installed') },
  hint: () => 'only nodes have a container runtime',
  async run(lab, node, { flags, rest }) {
    const { hasContainers, hasCri } = describeLab(lab.plan);
    if (hasContainers && !hasCri)
      throw new UsageError(
        `${node.name} runs Docker, which does not support CRI`,
        `use "kubelab docker ${node.name} -- ps", or create a lab with "--runtime containerd"`,
      );
    const [problem] = await installOnNodes(lab, ['crictl'], {
      consent: flags.yes ? 'yes' : 'ask',
      nodes: [node],
    });
    if (problem !== undefined) throw new Error(problem);
    const command = ['env', NODE_PATH, 'crictl', ...(rest.length === 0 ? ['ps'] : rest)];
    return runHere(await lab.driver.shellCommand(lab, node, command, { isHere: true }));
  },
});
