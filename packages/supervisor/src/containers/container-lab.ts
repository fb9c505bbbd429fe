import { lastFault, logFault, type Operation } from '@kubelab/lab';
import {
  CONTAINER_PATHS,
  cutContainer,
  CutMarks,
  docker,
  HOSTED_PATHS,
  hostedProcesses,
  memberStateOf,
  moveManifest,
  reconnectContainer,
  refuseAlone,
  signalHosted,
} from '@kubelab/lab/docker';
import { isTurnTaken, SaveFolder } from '@kubelab/lab/saves';
import { memberOfPod } from '../core/member-pods.ts';
import { logOfContainer } from '../control/log-sources.ts';
import type { ControlledMember, LabControl, StoreStatus } from '../control/serve.ts';
import { type StoreAccess, StoreReader } from '../control/store-status.ts';
import { usageOfContainers } from './container-usage.ts';
import { type Container, findOwnLab, kindOf, list, type OwnContainer, shownMember } from './list.ts';

/**
 * Controls a lab of containers from inside the one member that has access to the engine's socket. The lab is identified by the labels of
 * this very container. `images` is the lab's folder of images.
 */
export function containerLab(images: string): LabControl {
  let own: Promise<OwnContainer> | undefined;
  const marks = new CutMarks(images);
  const ownLab = () => (own ??= findOwnLab());
  const store = new StoreReader(async () => storeOfContainers(await list(await ownLab())));
  const control: LabControl = {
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
      // The engine lists its containers by age, which is chance for those that start together.
      members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
      return {
        name: lab,
        driver: 'docker',
        members,
        lastFault: await lastFault(images),
        isBusy: await isTurnTaken(new SaveFolder(images).path),
      };
    },
    log: (member, since) => store.log(member, since),
    async podLog(podName) {
      const containers = await list(await ownLab());
      const found = memberOfPod(containers.map(shownMember), podName);
      const container = containers.find(({ member }) => member === found?.member.name);
      if (found === undefined || container === undefined) return undefined;
      const component = container.isShared === true ? container.command[0] : found.component;
      return { log: logOfContainer(container.id), component };
    },
    async usage() {
      return usageOfContainers(await list(await ownLab()));
    },
    async site() {
      const { containerSite } = await import('./container-site.ts');
      return containerSite({
        control,
        images,
        containers: async () => list(await ownLab()),
        storeOf: storeOfContainers,
      });
    },
    async operate(member, operation) {
      const containers = await list(await ownLab());
      const host = containers.find(({ hosted }) => hosted.includes(member));
      const logged = (work: () => Promise<void>) => logFault(images, operation, [{ name: member }], work);
      if (host !== undefined) return logged(() => actOnHosted(host, member, operation));
      const container = containers.find((each) => each.member === member);
      if (container === undefined) throw new Error(`no member "${member}" in this lab`);
      if (container.isShared === true) refuseAlone(member);
      // A member that was taken off the network returns to the network of the others.
      const network = [container, ...containers].flatMap(({ networks }) => networks)[0] ?? '';
      await logged(() => act(container, operation, network));
      if (operation === 'cut' || operation === 'reconnect') await marks.set(member, operation === 'cut');
      // The rules that cut a node off are lost when it restarts.
      const isNode = kindOf(member) === 'node';
      if (operation === 'start' && isNode && (await marks.list()).has(member))
        await cutContainer(container.id, { kind: 'node' }, network);
    },
  };
  return control;
}

/**
 * Access to the store with the certificate of one of its members. Users of the engine's socket can read that certificate anyway, so no
 * further copy is needed.
 */
async function storeOfContainers(containers: readonly Container[]): Promise<StoreAccess> {
  const stores = containers.flatMap(({ id, state, member, hosted, isShared }) =>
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
      throw new Error(`${member} is a pod on ${node.member}, so only the whole node can be cut off`);
  }
}

function describe(container: Container, isCut: boolean): ControlledMember {
  return {
    name: container.member,
    kind: kindOf(container.member) ?? 'lb',
    state: memberStateOf(container.state),
    ...(container.pid === 0 ? {} : { pid: container.pid }),
    ...(container.command.includes('--leader-elect=false') ? { isLeader: true } : {}),
    isCut,
  };
}
