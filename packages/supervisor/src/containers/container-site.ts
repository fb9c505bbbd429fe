import { recordedMarks } from '@kubelab/lab/folder';
import { holdContainers, placesInContainers, SaveFolder, type Site } from '@kubelab/lab/saves';
import type { LabControl } from '../control/serve.ts';
import type { StoreAccess } from '../control/store-status.ts';
import { type Container, kindOf } from './list.ts';

export interface ContainerSiteOptions {
  readonly control: LabControl;
  /** The lab's folder of images. */
  readonly images: string;
  readonly containers: () => Promise<Container[]>;
  readonly storeOf: (containers: readonly Container[]) => Promise<StoreAccess>;
}

/** A lab of containers as saves and resets need it, from inside its image server. */
export function containerSite({ control, images, containers, storeOf }: ContainerSiteOptions): Site {
  const nodes = async () => (await containers()).filter(({ member }) => kindOf(member) === 'node');
  return {
    saves: new SaveFolder(images),
    async access() {
      const { urls, ...identity } = await storeOf(await containers());
      return { urls: [...urls.values()], ...identity };
    },
    async nodes() {
      const settings = await recordedMarks(images);
      return Object.fromEntries((await nodes()).map(({ member }) => [member, settings[member] ?? {}]));
    },
    places: async () =>
      placesInContainers(
        (await nodes()).map(({ member, id, state }) => ({
          name: member,
          container: id,
          isRunning: state === 'running',
        })),
      ),
    async revive() {
      const hurt = (await control.read()).members.filter(({ state, isCut }) => state !== 'running' || isCut);
      for (const { name, state, isCut } of hurt) {
        if (state !== 'running') await control.operate(name, state === 'paused' ? 'resume' : 'start');
        if (isCut) await control.operate(name, 'reconnect');
      }
      return hurt.map(({ name, state }) => ({ name, wasDown: state === 'down' || state === 'restarting' }));
    },
    async hold(kinds) {
      const all = await containers();
      const isHeld = (name: string) => kinds.some((kind) => kind === kindOf(name));
      const own = all.filter(({ member }) => isHeld(member));
      if (own.length > 0)
        return holdContainers(
          own.map(({ id }) => id),
          own[0]?.isShared === true,
        );
      const hosted = all.flatMap((node) => node.hosted).filter(isHeld);
      for (const name of hosted) await control.operate(name, 'kill');
      return async () => {
        for (const name of hosted) await control.operate(name, 'start');
      };
    },
  };
}
