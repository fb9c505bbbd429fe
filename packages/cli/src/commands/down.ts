import { LabFolder } from '@kubelab/lab';
import { defineCommand, toggle } from '../command.ts';
import { requireDefaultLab } from '../kubeconfig/selected-lab.ts';
import { describeRemoval, downLab } from '../operations/down.ts';
import { confirmLoss, hasTerminal, tell, terminalReporter } from '../terminal.ts';

export const down = defineCommand({
  usage: 'down [--images] [--yes]',
  summary: 'Stops a lab and deletes its containers, networks, volumes, namespaces, firewall rules and files.',
  flags: {
    images: toggle("also remove kubelab's images from the host's engine"),
    yes: toggle('delete volume data and saves without asking'),
  },
  async run({ flags: { name, images, yes }, isNamed }) {
    if (!isNamed) await requireDefaultLab();
    const confirm =
      yes || !hasTerminal() ? undefined : (loss: string) => confirmLoss(loss, 'Delete the lab?');
    const removal = await downLab({ name, images, confirm }, terminalReporter());
    tell(describeRemoval(new LabFolder(name), removal));
  },
});
