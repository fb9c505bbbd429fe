import { LabFolder } from '@kubelab/lab';
import { defineCommand, toggle } from '../command.ts';
import { describeRemoval, downLab } from '../operations/down.ts';
import { tell, terminalReporter } from '../terminal.ts';

export const down = defineCommand({
  usage: 'down [--images]',
  summary: 'Stops a lab and deletes its containers, networks, volumes, namespaces, firewall rules and files.',
  flags: {
    images: toggle("also remove kubelab's images from the host's engine"),
  },
  async run({ flags: { name, images } }) {
    const removal = await downLab({ name, images }, terminalReporter());
    tell(describeRemoval(new LabFolder(name), removal));
  },
});
