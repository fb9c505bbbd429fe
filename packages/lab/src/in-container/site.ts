import { recordedMarks } from '../folder/node-files.ts';
import type { RunningLab } from '../running-lab.ts';
import { readCnis } from '../saves/node-cni.ts';
import { readConfigurations } from '../saves/node-configuration.ts';
import { SaveFolder } from '../saves/save-folder.ts';
import type { Site } from '../saves/site.ts';
import { CONTAINER_PATHS } from '../drivers/docker/containers.ts';
import { holdContainers, placesInContainers } from '../drivers/docker/saves.ts';
import { type Container, kindOf } from './list.ts';

export function containerSite(lab: RunningLab, containers: () => Promise<Container[]>): Site {
  const nodes = async () => (await containers()).filter(({ kind }) => kind === 'node');
  const runningWith = async (flag: string) =>
    (await nodes())
      .filter(({ state, command }) => state === 'running' && command.includes(flag))
      .map(({ member, id }) => ({ name: member, via: ['docker', 'exec', id], data: CONTAINER_PATHS.data }));
  return {
    saves: new SaveFolder(lab.images),
    async access() {
      const { urls, ...identity } = await lab.etcdAccess();
      return { urls: [...urls.values()], ...identity };
    },
    async nodes() {
      const settings = await recordedMarks(lab.images);
      return Object.fromEntries((await nodes()).map(({ member }) => [member, settings[member] ?? {}]));
    },
    places: async () =>
      placesInContainers(
        (await nodes()).map(({ member, id, state, hosted }) => ({
          name: member,
          hosted,
          container: id,
          isRunning: state === 'running',
        })),
      ),
    configurations: async () => readConfigurations(await runningWith('--init=systemd')),
    cnis: async () => readCnis(await runningWith('--cni=none')),
    async revive() {
      const affected = (await lab.status()).members.filter(
        ({ state, isCut }) => state !== 'running' || isCut,
      );
      for (const { name, state, isCut } of affected) {
        if (state !== 'running') await lab.operate(name, state === 'paused' ? 'resume' : 'start');
        if (isCut) await lab.operate(name, 'reconnect');
      }
      return affected.map(({ name, state }) => ({
        name,
        wasDown: state === 'down' || state === 'restarting',
      }));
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
      for (const name of hosted) await lab.operate(name, 'kill');
      return async () => {
        for (const name of hosted) await lab.operate(name, 'start');
      };
    },
  };
}
