import type { NodeMarks } from '../core/node-marks.ts';
import { logFault, type Operation } from '../fault-log.ts';
import { recordedMarks } from '../folder/node-files.ts';
import { outputOf } from '../run.ts';
import type { MemberLog, RunningLab, RunningMember, StoreAccess, Usage } from '../running-lab.ts';
import type { Site } from '../saves/site.ts';
import { refuseToCutPod } from '../drivers/static-pods.ts';
import { CONTAINER_PATHS, HOSTED_PATHS } from '../drivers/docker/containers.ts';
import { docker } from '../drivers/docker/engine.ts';
import { LABELS } from '../drivers/docker/objects.ts';
import {
  cutContainer,
  CutMarks,
  operateContainer,
  reconnectContainer,
} from '../drivers/docker/operations.ts';
import { refuseAlone } from '../drivers/docker/shared-container.ts';
import { hostedProcesses, killHosted, moveManifest, signalHosted } from '../drivers/docker/static-pods.ts';
import {
  type Container,
  findOwnLab,
  kindOf,
  listContainers,
  type OwnContainer,
  shownMember,
} from './list.ts';

/**
 * Gives the image server access to the container-based lab that it runs in. Only the image server can use the
 * container engine's socket. It does not have the lab's plan, so it identifies the lab by the labels on its
 * own container.
 */
export class ContainerLab implements RunningLab {
  readonly images: string;
  readonly #cutMarks: CutMarks;
  #own: OwnContainer | undefined;

  constructor(images: string) {
    this.images = images;
    this.#cutMarks = new CutMarks(images);
  }

  async own(): Promise<OwnContainer> {
    return (this.#own ??= await findOwnLab());
  }

  async containers(): Promise<Container[]> {
    return listContainers(await this.own());
  }

  /**
   * Reports whether the lab was started by `kubelab up` rather than by Docker Compose. Only `kubelab up`
   * labels the nodes and creates the first save.
   */
  async isSetUpByCommand(): Promise<boolean> {
    return (await this.own()).memberLabel === LABELS.member;
  }

  /** Returns the labels and taints of each node. */
  async nodeMarks(): Promise<Readonly<Record<string, NodeMarks>>> {
    if (await this.isSetUpByCommand()) return recordedMarks(this.images);
    const nodes = (await this.containers()).filter(({ kind }) => kind === 'node');
    return Object.fromEntries(nodes.map(({ member }) => [member, {}]));
  }

  async status() {
    const { lab } = await this.own();
    const [containers, cut] = await Promise.all([this.containers(), this.#cutMarks.list()]);
    const members = containers.map(
      ({ member, kind, state, pid, command }): RunningMember => ({
        name: member,
        kind,
        state,
        pid: pid === 0 ? undefined : pid,
        isLeader: command.includes('--leader-elect=false') || undefined,
        isCut: cut.has(member),
        runsControl: kind === 'images' || undefined,
      }),
    );
    members.push(...(await Promise.all(containers.map(staticPodsOf))).flat());
    // Sort by name, because the engine lists containers by age, which is arbitrary for containers that start
    // together.
    members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
    return { name: lab, driver: 'docker', members };
  }

  async operate(member: string, operation: Operation): Promise<void> {
    const containers = await this.containers();
    const logged = (work: () => Promise<void>) => logFault(this.images, operation, [{ name: member }], work);
    const node = containers.find(({ hosted }) => hosted.includes(member));
    if (node !== undefined) return logged(() => operateStaticPod(node, member, operation));
    const container = containers.find((each) => each.member === member);
    if (container === undefined) throw new Error(`no member "${member}" in this lab`);
    if (container.isShared === true) refuseAlone(member);
    const { id, kind, state } = container;
    // A disconnected container has no network, so the network's name is taken from the other containers.
    const network = [container, ...containers].flatMap(({ networks }) => networks)[0] ?? '';
    await logged(async () => {
      if (operation === 'cut') await cutContainer(id, { kind }, network);
      else if (operation === 'reconnect') await reconnectContainer(id, { kind, name: member }, network);
      else if (operation === 'start') await docker(state === 'paused' ? 'unpause' : 'start', id);
      else await operateContainer(container, operation);
    });
    if (operation === 'cut' || operation === 'reconnect')
      await this.#cutMarks.set(member, operation === 'cut');
    // Reapply the firewall rules of a partitioned node, because it loses them when it restarts.
    if (operation === 'start' && kind === 'node' && (await this.#cutMarks.list()).has(member))
      await cutContainer(id, { kind }, network);
  }

  /**
   * Returns the settings for connecting to etcd, with the certificate of a running etcd member. The
   * certificate is read from that member's container. No separate copy is needed, because anyone with access
   * to the engine's socket can read it there.
   */
  async etcdAccess(): Promise<StoreAccess> {
    const stores = (await this.containers()).flatMap(({ id, state, member, hosted, isShared }) =>
      [member, ...hosted]
        .filter((name) => kindOf(name) === 'etcd')
        .map((name) => ({
          name,
          id,
          state,
          config: name === member && isShared !== true ? CONTAINER_PATHS.config : HOSTED_PATHS.config(name),
        })),
    );
    const source = stores.find(({ state }) => state === 'running');
    if (source === undefined) throw new Error('no etcd member is running');
    const read = (file: string) => docker('exec', source.id, 'cat', `${source.config}/pki/${file}`);
    const [ca, cert, key] = await Promise.all([read('ca.crt'), read('server.crt'), read('server.key')]);
    const urls = new Map(stores.map(({ name }) => [name, `https://${name}:2379`]));
    return { urls, ca, cert, key };
  }

  async logs() {
    return (await this.containers()).map((container) => ({
      ...shownMember(container),
      log: logOfContainer(container.id),
      component: container.isShared === true ? container.command[0] : undefined,
    }));
  }

  /**
   * Returns the resource usage of the running containers. Nodes are left out, because their usage would
   * include that of their pods.
   */
  async usage(): Promise<Usage[]> {
    const running = (await this.containers()).filter(
      ({ kind, state }) => state === 'running' && kind !== 'node',
    );
    const byId = Map.groupBy(running, ({ id }) => id);
    if (byId.size === 0) return [];
    const text = await docker(
      'stats',
      '--no-stream',
      '--format',
      '{{.ID}}|{{.CPUPerc}}|{{.MemUsage}}',
      ...byId.keys(),
    );
    return [...parseStats(text)].map(([shortId, usage]) => ({
      ...usage,
      members: running.filter(({ id }) => id.startsWith(shortId)).map(shownMember),
    }));
  }

  async site(): Promise<Site> {
    return (await import('./site.ts')).containerSite(this, () => this.containers());
  }
}

/**
 * Returns the members that run as static pods on this node. Their state comes from the node's process list.
 */
async function staticPodsOf({ id, state, hosted }: Container): Promise<RunningMember[]> {
  const found = state === 'running' ? await hostedProcesses(id, hosted) : undefined;
  return hosted.map((name) => ({
    name,
    kind: kindOf(name) ?? 'lb',
    state: found?.get(name)?.state ?? 'down',
    isCut: false,
  }));
}

async function operateStaticPod(node: Container, member: string, operation: Operation): Promise<void> {
  const kind = kindOf(member) ?? 'lb';
  switch (operation) {
    case 'kill':
      await moveManifest(node.id, kind, 'away');
      return killHosted(node.id, member);
    case 'stop':
      return moveManifest(node.id, kind, 'away');
    case 'start':
      return moveManifest(node.id, kind, 'back');
    case 'pause':
      return signalHosted(node.id, member, 'STOP');
    case 'resume':
      return signalHosted(node.id, member, 'CONT');
    case 'cut':
    case 'reconnect':
      refuseToCutPod(member, node.member);
  }
}

function logOfContainer(id: string): MemberLog {
  let until = '';
  return {
    written() {
      until = new Date().toISOString();
      return outputOf(['docker', 'logs', '--until', until, id]);
    },
    coming: () => outputOf(['docker', 'logs', '--follow', '--since', until, id]),
  };
}

const UNITS: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB: 1024 ** 2, GiB: 1024 ** 3 };

/** Parses lines such as `3f4e…|12.50%|59.4MiB / 7.6GiB`. */
export function parseStats(text: string): ReadonlyMap<string, Omit<Usage, 'members'>> {
  return new Map(
    text.split('\n').flatMap((line) => {
      const [, id, percent, amount, unit = ''] =
        /^([0-9a-f]+)\|([\d.]+)%\|([\d.]+)([KMG]?i?B)/.exec(line) ?? [];
      if (id === undefined) return [];
      const memoryBytes = Math.round(Number(amount) * (UNITS[unit] ?? 1));
      return [[id, { cpuNanoCores: Math.round(Number(percent) * 1e7), memoryBytes }] as const];
    }),
  );
}
