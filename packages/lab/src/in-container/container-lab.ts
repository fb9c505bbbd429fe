/**
 * Opens a lab from inside its image server's container, which is the only one that has the engine's socket.
 * The lab has the same plan and driver as for a command, but of its folder only the images folder is visible.
 */
import { ComposeDriver } from '../compose/driver.ts';
import { listServices, storedPlan } from '../compose/stored-plan.ts';
import { memberCommand } from '../core/member-command.ts';
import { inside, type LabPlan, membersOf } from '../core/plan.ts';
import { containerName, containerPaths } from '../drivers/docker/containers.ts';
import { DockerDriver } from '../drivers/docker/driver.ts';
import { docker } from '../drivers/docker/engine.ts';
import { containersOf } from '../drivers/docker/member-containers.ts';
import { findOwnContainer, type OwnContainer } from '../drivers/docker/own-container.ts';
import type { OpenLab } from '../drivers/driver.ts';
import { LabFolder, type LabState } from '../folder/folder.ts';
import { readSharedDown, readSharedPlan, shareDown } from '../folder/shared-state.ts';
import { outputOf, run } from '../run.ts';
import type { LabAccess, MemberLog, StoreAccess, Usage } from '../running-lab.ts';

export class ContainerLab implements LabAccess {
  readonly images: string;
  #own: OwnContainer | undefined;

  constructor(images: string) {
    this.images = images;
  }

  async own(): Promise<OwnContainer> {
    return (this.#own ??= await findOwnContainer());
  }

  async open(): Promise<OpenLab> {
    const { project, filter } = await this.own();
    const stored = await (project === undefined
      ? readSharedPlan(this.images)
      : storedPlan(this.images, await listServices(filter)));
    if (stored === undefined) throw new Error('the lab has not stored its plan: run "kubelab start"');

    const plan = { ...stored, isInContainer: true } as const;
    const folder = new MountedFolder(plan, this.images);
    const driver = project === undefined ? new DockerDriver() : new ComposeDriver();
    return { folder, plan, state: await folder.read(), driver };
  }

  /**
   * Reads the certificate of a running etcd member from its container. No separate copy is needed, because
   * anyone with access to the engine's socket can read it there.
   */
  async etcd(lab: OpenLab): Promise<StoreAccess> {
    const { plan, driver } = lab;
    const members = membersOf(plan, 'etcd');
    const containers = await containersOf(plan);
    const source = members.find(({ name, host }) => containers.get(host ?? name)?.state === 'running');
    if (source === undefined) throw new Error('no etcd member is running');

    const pki = `${driver.pathsOf(lab, source).config}/pki`;
    const read = async (file: string) =>
      run(await driver.shellCommand(lab, source, ['cat', `${pki}/${file}`]), '');
    const [ca, cert, key] = await Promise.all([read('ca.crt'), read('server.crt'), read('server.key')]);
    const urls = new Map(members.map((member) => [member.name, `https://${inside(member, 'client')}`]));
    return { urls, ca, cert, key };
  }

  logs({ plan }: OpenLab) {
    // A static pod's kubelet serves its log.
    return plan.members
      .filter(({ host }) => host === undefined)
      .map((member) => ({
        ...member,
        log: logOfContainer(containerName(plan, member)),
        component: member.process && memberCommand(plan, member, containerPaths(member))[0],
      }));
  }

  /** Leaves out the nodes, because their usage would include that of their pods. */
  async usage({ plan }: OpenLab): Promise<Usage[]> {
    const containers = await containersOf(plan);
    const idOf = ({ name }: { readonly name: string }) => containers.get(name)?.id ?? '';
    const running = plan.members.filter(
      ({ kind, name }) => kind !== 'node' && containers.get(name)?.state === 'running',
    );
    if (running.length === 0) return [];

    const format = '--format={{.ID}}|{{.CPUPerc}}|{{.MemUsage}}';
    const text = await docker('stats', '--no-stream', format, ...new Set(running.map(idOf)));
    return [...parseStats(text)].map(([shortId, usage]) => ({
      ...usage,
      members: running.filter((member) => idOf(member).startsWith(shortId)),
    }));
  }
}

/** A lab's folder of which only the images folder exists. Of the state, only `down` can be changed. */
class MountedFolder extends LabFolder {
  readonly #plan: LabPlan;
  readonly #images: string;

  constructor(plan: LabPlan, images: string) {
    super(plan.name, '/nonexistent');
    this.#plan = plan;
    this.#images = images;
  }

  override get images(): string {
    return this.#images;
  }

  override async read(): Promise<LabState> {
    return { version: 1, plan: this.#plan, down: (await readSharedDown(this.#images)) ?? [] };
  }

  override async update(change: (state: LabState) => LabState): Promise<LabState> {
    const state = change(await this.read());
    await shareDown(this.#images, state.down);
    return state;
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
