/** Exports of earlier releases that kubelab itself no longer uses. */
import { COMPOSE_LABELS, ContainerLab, kindOf, shownMember as currentShownMember } from '@kubelab/lab/docker';
import { SaveFolder, saveWhenReady, type Site } from '@kubelab/lab/saves';
import { labControl } from '../control/lab-control.ts';
import { usageOfPods } from '../control/member-usage.ts';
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

type Container = Omit<Parameters<typeof currentShownMember>[0], 'kind'>;

const withKind = (container: Container) => ({ ...container, kind: kindOf(container.member) ?? 'lb' });

export const shownMember = (container: Container) => currentShownMember(withKind(container));

export function isOfCompose({ memberLabel }: { readonly memberLabel: string }): boolean {
  return memberLabel === COMPOSE_LABELS.service;
}

export async function usageOfContainers(containers: readonly Container[]) {
  const lab = new ContainerLab('');
  lab.containers = () => Promise.resolve(containers.map(withKind));
  return usageOfPods(await lab.usage());
}

export interface ContainerSiteOptions {
  readonly control: LabControl;
  readonly images: string;
  readonly containers: () => Promise<Container[]>;
  readonly storeOf: (containers: readonly Container[]) => ReturnType<ContainerLab['etcdAccess']>;
}

export function containerSite({ control, images, containers, storeOf }: ContainerSiteOptions): Site {
  const lab = Object.assign(new ContainerLab(images), {
    containers: async () => (await containers()).map(withKind),
    etcdAccess: async () => storeOf(await containers()),
    status: () => control.read(),
    operate: control.operate.bind(control),
  });
  // `lab.site()` is asynchronous, but this function must return at once.
  return {
    saves: new SaveFolder(images),
    access: async () => (await lab.site()).access(),
    nodes: async () => (await lab.site()).nodes(),
    places: async () => (await lab.site()).places(),
    configurations: async () => (await lab.site()).configurations?.(),
    cnis: async () => (await lab.site()).cnis?.(),
    revive: async (except) => (await lab.site()).revive(except),
    hold: async (kinds) => (await lab.site()).hold(kinds),
  };
}

export {
  chooseNode,
  ContainerRoutes as HostRoutes,
  findOwnLab,
  kindOf,
  listContainers as list,
  parseStats,
  routeScript,
} from '@kubelab/lab/docker';
