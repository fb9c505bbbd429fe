/** Exports of earlier releases that kubelab itself no longer uses. */
import { ContainerLab } from '@kubelab/lab/docker';
import { saveWhenReady, type Site } from '@kubelab/lab/saves';
import { labControl } from '../control/lab-control.ts';
import type { LabControl } from '../control/serve.ts';
import { showMembers, type ShowOptions } from './member.ts';

export function containerLab(images: string): LabControl {
  return labControl(new ContainerLab(images));
}

export async function saveComposeLab(site: Site, signal: AbortSignal): Promise<void> {
  // This check only reads the container's labels, so it needs no images folder.
  if (!(await new ContainerLab('').isSetUpByCommand())) await saveWhenReady(site, signal);
}

export function showContainers(options: ShowOptions & { readonly images: string }): () => void {
  return showMembers(new ContainerLab(options.images), options);
}

export {
  chooseNode,
  findOwnLab,
  kindOf,
  listContainers as list,
  parseStats,
  routeScript,
  shownMember,
} from '@kubelab/lab/docker';
