import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { MEMBER_KINDS, type MemberKind } from '@kubelab/lab/core/plan';
import { cutContainer, reconnectContainer } from '@kubelab/lab/drivers/docker/cable';
import { CONTAINER_PATHS, HOSTED_PATHS } from '@kubelab/lab/drivers/docker/containers';
import { CutMarks } from '@kubelab/lab/drivers/docker/cut-marks';
import { docker } from '@kubelab/lab/drivers/docker/engine';
import { hostedProcesses, moveManifest, signalHosted } from '@kubelab/lab/drivers/docker/hosted-processes';
import { COMPOSE_LABELS, LABELS } from '@kubelab/lab/drivers/docker/objects';
import type { MemberState } from '@kubelab/lab/drivers/driver';
import { lastFault } from '@kubelab/lab/last-fault';
import type { Operation } from '@kubelab/lab/operate';
import { memberOfPod, type ShownMember } from '../core/member-pods.ts';
import { logOfContainer } from './log-sources.ts';
import type { ControlledMember, LabControl, StoreStatus } from './serve.ts';
import { type StoreAccess, StoreReader } from './store-status.ts';

/** A member's container as the engine describes it. */
export interface Container {
  readonly id: string;
  readonly member: string;
  readonly state: string;
  readonly pid: number;
  readonly networks: readonly string[];
  /** The container's address in the first of its networks, and the machine's own there. Empty while the container does not run. */
  readonly address: string;
  readonly gateway: string;
  /** The words of the command after `kubelab`. */
  readonly command: readonly string[];
  readonly restarts: number;
  readonly exitCode: number;
  /** Members that run as pods of this node. */
  readonly hosted: readonly string[];
}

export interface OwnContainer {
  readonly lab: string;
  /** The id of the image that all members run from. */
  readonly image: string;
  /** Words by which the engine lists this lab's containers, and no other's. */
  readonly filter: readonly string[];
  /** The label that holds the member's name. */
  readonly memberLabel: string;
}

/**
 * Controls a lab of containers from inside the one member that has access to the engine's socket. The lab is identified by the labels of
 * this very container. `images` is the lab's folder of images.
 */
export function containerLab(images: string): LabControl {
  let own: Promise<OwnContainer> | undefined;
  const marks = new CutMarks(images);
  const ownLab = () => (own ??= findOwnLab());
  const store = new StoreReader(async () => storeOfContainers(await list(await ownLab())));
  return {
    async read() {
      const { lab } = await ownLab();
      // If the store cannot be asked yet, the lab is shown without the store's status.
      const [containers, cut, stores] = await Promise.all([
        list(await ownLab()),
        marks.list(),
        store.read().catch((): ReadonlyMap<string, StoreStatus> => new Map()),
      ]);
      const hosted = await Promise.all(containers.map(describeHosted));
      const members = [
        ...containers.map((each) => describe(each, cut.has(each.member))),
        ...hosted.flat(),
      ].map((each) => (each.state === 'running' ? { ...each, store: stores.get(each.name) } : each));
      return { name: lab, driver: 'docker', members, lastFault: await lastFault(images) };
    },
    log: (member) => store.get(member, '/debug/raft'),
    async podLog(podName) {
      const containers = await list(await ownLab());
      const found = memberOfPod(containers.map(shownMember), podName);
      const container = containers.find(({ member }) => member === found?.member.name);
      return found && container && { log: logOfContainer(container.id), component: found.component };
    },
    async usage() {
      const { usageOfContainers } = await import('./container-usage.ts');
      return usageOfContainers(await list(await ownLab()));
    },
    async operate(member, operation) {
      const containers = await list(await ownLab());
      const host = containers.find(({ hosted }) => hosted.includes(member));
      if (host !== undefined) return actOnHosted(host, member, operation);
      const container = containers.find((each) => each.member === member);
      if (container === undefined) throw new Error(`no member "${member}" in this lab`);
      // A member that was taken off the network returns to the network of the others.
      const network = [container, ...containers].flatMap(({ networks }) => networks)[0] ?? '';
      await act(container, operation, network);
      if (operation === 'cut' || operation === 'reconnect') await marks.set(member, operation === 'cut');
      // The rules that cut a node off are lost when it restarts.
      const isNode = kindOf(member) === 'node';
      if (operation === 'start' && isNode && (await marks.list()).has(member))
        await cutContainer(container.id, { kind: 'node' }, network);
    },
  };
}

/**
 * Access to the store with the certificate of one of its members. Users of the engine's socket can read that certificate anyway, so no
 * further copy is needed.
 */
async function storeOfContainers(containers: readonly Container[]): Promise<StoreAccess> {
  const stores = containers.flatMap(({ id, state, member, hosted }) =>
    [member, ...hosted]
      .filter((name) => kindOf(name) === 'etcd')
      .map((name) => ({
        name,
        id,
        state,
        config: name === member ? CONTAINER_PATHS.config : HOSTED_PATHS.config(name),
      })),
  );
  const source = stores.find(({ state }) => state === 'running');
  if (source === undefined) throw new Error('no member of the store runs');
  const read = (file: string) => docker('exec', source.id, 'cat', `${source.config}/pki/${file}`);
  const [ca, cert, key] = await Promise.all([read('ca.crt'), read('server.crt'), read('server.key')]);
  const urls = new Map(stores.map(({ name }) => [name, `https://${name}:${STORE_PORT}`]));
  return { urls, ca, cert, key };
}

const STORE_PORT = 2379;

async function act(container: Container, operation: Operation, network: string): Promise<void> {
  const { id, member: name } = container;
  const kind = kindOf(name) ?? 'lb';
  switch (operation) {
    case 'kill':
    case 'stop':
      if (container.state === 'paused') await docker('unpause', id);
      await docker(operation, id);
      return;
    case 'start':
      await docker(container.state === 'paused' ? 'unpause' : 'start', id);
      return;
    case 'pause':
      await docker('pause', id);
      return;
    case 'resume':
      await docker('unpause', id);
      return;
    case 'cut':
      return cutContainer(id, { kind }, network);
    case 'reconnect':
      return reconnectContainer(id, { kind, name }, network);
  }
}

/** Members that run as pods of this node, found by its processes. */
async function describeHosted({ id, state, hosted }: Container): Promise<ControlledMember[]> {
  if (hosted.length === 0) return [];
  const found = state === 'running' ? await hostedProcesses(id, hosted) : undefined;
  return hosted.map((name) => {
    const process = found?.get(name);
    const isPaused = process?.isPaused === true;
    return {
      name,
      kind: kindOf(name) ?? 'lb',
      state: process === undefined ? 'down' : isPaused ? 'paused' : 'running',
      isCut: false,
    };
  });
}

async function actOnHosted(node: Container, member: string, operation: Operation): Promise<void> {
  const kind = kindOf(member) ?? 'lb';
  switch (operation) {
    case 'kill':
      await moveManifest(node.id, kind, 'away');
      return signalHosted(node.id, member, 'KILL');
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
      throw new Error(`${member} is a pod of ${node.member}, which can be cut off as a whole`);
  }
}

export function shownMember({ member }: Container): ShownMember {
  return { name: member, kind: kindOf(member) ?? 'lb', index: Number(/\d+$/.exec(member)?.[0] ?? 1) };
}

function describe(container: Container, isCut: boolean): ControlledMember {
  const states: Readonly<Record<string, MemberState>> = {
    running: 'running',
    paused: 'paused',
    restarting: 'restarting',
  };
  return {
    name: container.member,
    kind: kindOf(container.member) ?? 'lb',
    state: states[container.state] ?? 'down',
    ...(container.pid === 0 ? {} : { pid: container.pid }),
    isCut,
  };
}

export function kindOf(member: string): MemberKind | undefined {
  return MEMBER_KINDS.find((kind) => member.startsWith(`${kind}-`));
}

/** Finds this container's lab. The container's id is part of the paths of files that the engine mounts into it. */
export async function findOwnLab(): Promise<OwnContainer> {
  const mounts = await readFile('/proc/self/mountinfo', 'utf8');
  const id = /[/-]containers\/([0-9a-f]{64})\//.exec(mounts)?.[1];
  if (id === undefined) throw new Error('this process does not run in a container of the lab');
  const format = '[{{json .Config.Labels}},{{json .Image}}]';
  const text = await docker('inspect', '--type', 'container', '--format', format, id);
  const [labels, image] = JSON.parse(text) as [Readonly<Record<string, string>>, string];
  const labId = labels[LABELS.id];
  if (labId !== undefined)
    return {
      lab: basename(labels[LABELS.folder] ?? ''),
      image,
      // A copy of a lab, made from its backup, has the same certificates, and so the same id.
      filter: [LABELS.id, LABELS.lab].flatMap((name) => ['--filter', `label=${name}=${labels[name]}`]),
      memberLabel: LABELS.member,
    };
  const project = labels[COMPOSE_LABELS.project];
  if (project === undefined) throw new Error('this container belongs to no lab');
  const filter = ['--filter', `label=${COMPOSE_LABELS.project}=${project}`];
  return { lab: project, image, filter, memberLabel: COMPOSE_LABELS.service };
}

export function isOfCompose({ memberLabel }: OwnContainer): boolean {
  return memberLabel === COMPOSE_LABELS.service;
}

export async function list({ filter, memberLabel }: OwnContainer): Promise<Container[]> {
  const ids = (await docker('ps', '--all', '--quiet', ...filter)).split('\n').filter(Boolean);
  const format =
    '{{json .Id}} {{json .State}} {{json .Config.Labels}} {{json .NetworkSettings.Networks}} {{json .Config.Cmd}} {{json .RestartCount}}';
  // Each container is one line of six JSON values without line breaks.
  const text = await docker(
    'inspect',
    '--type',
    'container',
    '--format',
    `[${format.replaceAll('}} {{', '}},{{')}]`,
    ...ids,
  );
  return text
    .trim()
    .split('\n')
    .map(
      (line) =>
        JSON.parse(line) as [
          string,
          { Status: string; Pid: number; ExitCode: number },
          Record<string, string>,
          Record<string, { IPAddress?: string; Gateway?: string }> | null,
          string[] | null,
          number,
        ],
    )
    .map(([id, state, labels, networks, command, restarts]) => ({
      id,
      member: labels[memberLabel] ?? '',
      state: state.Status,
      pid: state.Pid,
      networks: Object.keys(networks ?? {}),
      address: Object.values(networks ?? {})[0]?.IPAddress ?? '',
      gateway: Object.values(networks ?? {})[0]?.Gateway ?? '',
      command: command ?? [],
      restarts,
      exitCode: state.ExitCode,
      hosted: (labels[LABELS.hosted] ?? '').split(',').filter(Boolean),
    }))
    .filter(({ member }) => kindOf(member) !== undefined);
}
