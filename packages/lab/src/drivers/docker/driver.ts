import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { UsageError } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { composeCommand } from '../../core/compose-command.ts';
import { controlPlaneNodes, hostedBy } from '../../core/control-plane-pods.ts';
import { describeLab } from '../../core/description.ts';
import { memberCommand, type MemberPaths } from '../../core/member-command.ts';
import { listNames } from '../../core/member-ranges.ts';
import { type LabPlan, type MemberPlan, membersOf } from '../../core/plan.ts';
import { takeBriefLock } from '../../folder/locks.ts';
import { certifyAddresses } from '../../folder/pki.ts';
import { rotateLogs } from '../../processes/rotate-logs.ts';
import { run, tryRun } from '../../run.ts';
import type { Place } from '../volume-archive.ts';
import {
  DOCKER_SOCKET,
  type Driver,
  type DriverLab,
  type MemberStatus,
  type StartOptions,
  type TerminalOptions,
} from '../driver.ts';
import type { DebugRequest } from '../edited-code.ts';
import {
  moveManifestAway,
  moveManifestBack,
  nodeConfigFolder,
  type OnNode,
  prepareHosts,
  refuseToCutPod,
  staticPodLog,
} from '../static-pods.ts';
import { runNode } from './capabilities.ts';
import {
  CONTAINER_PATHS,
  type ContainerContext,
  containerName,
  dataVolumeName,
  containerPaths,
  containerSpec,
  hostContainer,
  joinsKindNetwork,
  KIND_NETWORK,
  MEMBER,
  needsSubnet,
  networkName,
  ownVolumeNames,
} from './containers.ts';
import { copyEditedCode, hasEditedCode } from './edited-code.ts';
import { docker, inspectContainers, tryDocker } from './engine.ts';
import { ensureImage, removeImages } from './image.ts';
import { ensureKindNetwork, ipv4SubnetOf } from './kind-network.ts';
import { prepareEngine, requireSharedFolder } from './lab-engine.ts';
import { type Container, containerNames, containersOf } from './member-containers.ts';
import { ensureNetwork } from './network.ts';
import { imageInUse, labLabels, refuseOtherLabs, removeObjects, takeFilesBack } from './objects.ts';
import { cutContainer, CutMarks, operateContainer, reconnectContainer } from './operations.ts';
import { engineKind, engineSocket, findEngine, obstacleOf, WAKING_MS } from './probe.ts';
import { NEW_SUFFIX, replaceNode, restoreEtcdArchives, settleReplacements } from './replace-node.ts';
import { copyIntoVolume, holdContainers, placesInContainers, signalControllers } from './saves.ts';
import { onlyLinesOf, sharingWith } from './shared-container.ts';
import { addMountPoints, hostedProcesses, killHosted, placeManifest, signalHosted } from './static-pods.ts';

const COPY_MS = 120_000;

/** Runs every member as a container on the host's engine. Each node runs a nested engine. */
export class DockerDriver implements Driver {
  async prepare(lab: DriverLab, tell: (line: string) => void): Promise<void> {
    await refuseOtherLabs(lab);
    // Only the proxy and the lessons' tutor log here.
    rotateLogs(join(lab.folder.path, 'logs'));
    const engine = await engineKind();
    await prepareEngine(lab, engine);
    const image = await ensureImage(tell, describeLab(lab.plan));
    // If kubelab runs in a container, the engine may be on the host and may not see the lab's folder.
    if (engine.isInVm || existsSync('/.dockerenv')) await requireSharedFolder(lab.folder, image);
    await prepareHosts(lab);
    await ensureNetwork(lab);
    if (lab.plan.isOnKindNetwork === true) await ensureKindNetwork(networkName(lab.plan));
  }

  async wake(tell: (line: string) => void): Promise<number> {
    const engine = await findEngine(WAKING_MS, tell);
    if (engine.state === 'running') return Date.parse(engine.info.SystemTime ?? '') || Date.now();
    if (obstacleOf(engine) === undefined) return Date.now();
    throw new Error(`${engine.why}: ${engine.mend}, then run the command again`);
  }

  async start(lab: DriverLab, wanted: readonly MemberPlan[], options?: StartOptions): Promise<void> {
    const { folder, plan } = lab;
    const { managesMembers } = describeLab(plan);
    await (managesMembers ? this.#createAndStart(lab, wanted, options) : startExisting(lab, wanted));

    // Reapply the firewall rules of partitioned nodes, because a node loses them when it restarts.
    const cut = await new CutMarks(folder.images).list();
    for (const member of wanted) {
      if (member.kind === 'node' && cut.has(member.name))
        await cutContainer(containerName(plan, member), member, networkName(plan));
    }
  }

  async #createAndStart(
    lab: DriverLab,
    wanted: readonly MemberPlan[],
    options?: StartOptions,
  ): Promise<void> {
    const { plan } = lab;
    // Static pods are started by writing their manifests.
    for (const member of wanted.filter(isHosted)) await placeManifest(lab, member, options);
    const members = wanted.filter((member) => !isHosted(member));
    if (members.length > 0) await this.#startContainers(lab, members, options);

    // Clients such as Prometheus connect to the endpoints of the `kubernetes` Service by IP address.
    for (const member of members)
      if (member.kind === 'apiserver')
        await certifyAddresses(lab, member.name, await addressesOf(containerName(plan, member)));
    for (const node of new Set(wanted.flatMap(({ host }) => host ?? []))) {
      const hosted = wanted.filter(({ host }) => host === node);
      if (!(await certifyAddresses(lab, node, await addressesOf(hostContainer(plan, node))))) continue;
      for (const member of hosted) await placeManifest(lab, member, options);
    }
  }

  async #startContainers(
    lab: DriverLab,
    members: readonly MemberPlan[],
    options?: StartOptions,
  ): Promise<void> {
    const { folder, plan } = lab;
    const context: ContainerContext = {
      image: await ensureImage(() => undefined, describeLab(plan)),
      labels: await labLabels(lab),
      folder: folder.path,
      config: (member) => folder.config(member),
      manifests: (node) => nodeConfigFolder(lab, node),
      images: folder.images,
      imageCache: folder.imageCache,
      socket: await engineSocket(),
      subnet: members.some((each) => needsSubnet(plan, each))
        ? await ipv4SubnetOf(networkName(plan))
        : undefined,
      ...(await engineKind()),
    };
    // The engine does not create the lab's folders that containers mount.
    const mounted = plan.members.flatMap(({ name, host }) =>
      [context.config(name), host === undefined ? [] : context.manifests(host)].flat(),
    );
    for (const path of [context.images, folder.imageCache, ...mounted])
      await mkdir(path, { recursive: true });
    for (const node of members) await addMountPoints(lab, node);

    await using _lock = await lockContainers(lab);
    const containers = await containersOf(plan);
    const onePerContainer = new Map(members.map((member) => [containerName(plan, member), member])).values();
    // Replacing a node's container can take minutes, in which the controllers would evict its pods.
    const isReplaced = (member: MemberPlan) => {
      const found = member.kind === 'node' ? containers.get(member.name) : undefined;
      return found?.state === 'down' && !isReusable(lab, found, containerSpec(plan, member, context).hash);
    };
    const start = (member: MemberPlan) => startMember(lab, member, context, containers.get(member.name));
    const all = [...onePerContainer];
    const replaced = all.filter(isReplaced);
    if (replaced.length > 0)
      options?.tell?.(
        `copying the files of ${listNames(replaced.map(({ name }) => name))} to new containers`,
      );
    const starts = replaced.map(start);
    // A failure is reported below, and does not keep the rest of the lab from starting.
    await Promise.allSettled(starts);

    // The others can start at once, because each one waits for the members that it depends on.
    starts.push(...all.filter((member) => !isReplaced(member)).map(start));
    // Hold the lock until every start has ended. The next line reports a failure.
    await Promise.allSettled(starts);
    await Promise.all(starts);

    await releaseSharedControllers(plan, members, containers);
  }

  async stop(lab: DriverLab, member: MemberPlan): Promise<void> {
    if (!isHosted(member)) return operateMember(lab.plan, member, 'stop');
    await moveManifestAway(lab, member, onNodeIfNeeded(lab.plan, member));
    // Wait for the kubelet to notice that the manifest is gone, and for the pod's grace period to pass.
    for (let tries = 0; tries < 50 && (await isPodRunning(lab.plan, member)); tries++) await delay(300);
  }

  async updateCode(lab: DriverLab, members: readonly MemberPlan[], debug?: DebugRequest): Promise<void> {
    const containers = await containersOf(lab.plan);
    const ids = new Set(members.flatMap(({ name, host }) => containers.get(host ?? name)?.id ?? []));
    await Promise.all([...ids].map((id) => copyEditedCode(lab, id, debug)));
  }

  async restart(lab: DriverLab, members: readonly MemberPlan[]): Promise<void> {
    // All replicas stop first, so that none with the old code becomes the leader.
    const own = new Set(
      members.flatMap((member) => (isHosted(member) ? [] : containerName(lab.plan, member))),
    );
    await Promise.all(members.map((member) => this.stop(lab, member)));
    if (own.size > 0) await docker('start', ...own);
    await this.start(lab, members.filter(isHosted));
  }

  async kill(lab: DriverLab, member: MemberPlan): Promise<void> {
    const { plan } = lab;
    if (!isHosted(member)) return operateMember(plan, member, 'kill');
    await moveManifestAway(lab, member, onNodeIfNeeded(plan, member));
    await killHosted(containerOf(plan, member), member.name);
  }

  async discard({ plan, folder }: DriverLab, member: MemberPlan): Promise<void> {
    await using _lock = await lockContainers({ plan, folder });
    const container = (await containersOf(plan)).get(member.name);
    if (container !== undefined) await docker('rm', '--force', '--volumes', container.id);
    await docker('volume', 'rm', '--force', ...ownVolumeNames(plan, member));
    await removeTree(folder.config(member.name));
  }

  pause({ plan }: DriverLab, member: MemberPlan): Promise<void> {
    return isHosted(member)
      ? signalHosted(containerOf(plan, member), member.name, 'STOP')
      : operateMember(plan, member, 'pause');
  }

  resume({ plan }: DriverLab, member: MemberPlan): Promise<void> {
    return isHosted(member)
      ? signalHosted(containerOf(plan, member), member.name, 'CONT')
      : operateMember(plan, member, 'resume');
  }

  async cut({ plan, folder }: DriverLab, member: MemberPlan): Promise<void> {
    if (member.host !== undefined) refuseToCutPod(member.name, member.host);
    await cutContainer(containerName(plan, member), member, networkName(plan));
    await new CutMarks(folder.images).set(member.name, true);
  }

  async reconnect({ plan, folder }: DriverLab, member: MemberPlan): Promise<void> {
    await reconnectContainer(containerName(plan, member), member, networkName(plan));
    await new CutMarks(folder.images).set(member.name, false);
  }

  async status({ plan, folder }: DriverLab): Promise<ReadonlyMap<string, MemberStatus>> {
    const [containers, cut] = await Promise.all([containersOf(plan), new CutMarks(folder.images).list()]);
    const hosts = [...controlPlaneNodes(plan)].map(async (node) => {
      const names = hostedBy(plan, node).map(({ name }) => name);
      const isUp = containers.get(node)?.state === 'running';
      const found = isUp ? await hostedProcesses(hostContainer(plan, node), names) : undefined;
      return names.map((name): [string, MemberStatus] => [
        name,
        { state: found?.get(name)?.state ?? 'down' },
      ]);
    });
    return new Map([
      ...[...containers].map(([name, container]): [string, MemberStatus] => [
        name,
        { ...container, isCut: cut.has(name) },
      ]),
      ...(await Promise.all(hosts)).flat(),
    ]);
  }

  /** Nothing to do, as the engine supervises containers itself. */
  clearLeftovers(): Promise<void> {
    return Promise.resolve();
  }

  async stopAll({ plan }: DriverLab): Promise<void> {
    const up = [...(await containersOf(plan)).values()].filter(({ state }) => state !== 'down');
    const paused = up.filter(({ state }) => state === 'paused');
    if (paused.length > 0) await docker('unpause', ...new Set(paused.map(({ id }) => id)));
    // Stop etcd last, because the components that write to it would otherwise hang while they shut down.
    const stores = new Set(
      membersOf(plan, 'etcd').flatMap(
        (store) => store.host ?? sharingWith(plan, store).map(({ name }) => name),
      ),
    );
    for (const isStore of [false, true]) {
      const wave = up.filter(({ member }) => stores.has(member) === isStore);
      if (wave.length > 0) await docker('stop', ...new Set(wave.map(({ id }) => id)));
    }
  }

  logCommand({ plan }: DriverLab, member: MemberPlan, follow: boolean): Promise<readonly string[]> {
    if (isHosted(member)) {
      const onNode = staticPodLog(plan, member, follow, {
        podLogs: '/var/log/pods',
        docker: ['docker', '-H', `unix://${DOCKER_SOCKET}`],
      });
      return Promise.resolve(['docker', 'exec', containerOf(plan, member), ...onNode]);
    }
    const options = follow ? ['--follow', '--tail', '100'] : [];
    return Promise.resolve(containerLog(plan, member, options));
  }

  async lastLines(lab: DriverLab, member: MemberPlan): Promise<readonly string[]> {
    const { plan } = lab;
    const words = isHosted(member)
      ? await this.logCommand(lab, member, false)
      : containerLog(plan, member, ['--tail', '50']);
    // The lines only add detail to another failure, which an error here would hide.
    return (await tryRun(words))?.split('\n').slice(-50) ?? [];
  }

  shellCommand(
    { plan }: DriverLab,
    member: MemberPlan,
    args: readonly string[],
    options: TerminalOptions = {},
  ): Promise<readonly string[]> {
    const container = containerOf(plan, member);
    return Promise.resolve(['docker', 'exec', streamsFlag(options), container, ...args]);
  }

  dockerCommand(
    lab: DriverLab,
    node: MemberPlan,
    args: readonly string[],
    { socket = DOCKER_SOCKET, ...options }: TerminalOptions & { readonly socket?: string } = {},
  ): Promise<readonly string[]> {
    return this.shellCommand(lab, node, ['docker', '-H', `unix://${socket}`, ...args], options);
  }

  kubelabOnNode(lab: DriverLab, node: MemberPlan, words: readonly string[]): Promise<readonly string[]> {
    return this.shellCommand(lab, node, ['sh', MEMBER, ...words]);
  }

  pathsOf(_lab: DriverLab, member: MemberPlan): MemberPaths {
    return containerPaths(member);
  }

  async copyData({ plan }: DriverLab, member: MemberPlan, entry: string, target: string): Promise<void> {
    const container = containerOf(plan, member);
    await run(
      ['docker', 'cp', `${container}:${containerPaths(member).data}/${entry}`, target],
      undefined,
      COPY_MS,
    );
  }

  async replaceEtcdData(
    lab: DriverLab,
    member: MemberPlan,
    write: (folder: string) => Promise<void>,
  ): Promise<void> {
    const folder = join(lab.folder.images, 'saves/.renewal.data');
    await removeTree(folder);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    try {
      await write(folder);
      await copyIntoVolume(containerName(lab.plan, member), member.name, folder);
    } finally {
      await removeTree(folder);
    }
  }

  async volumePlaces(lab: DriverLab): Promise<Place[]> {
    const states = await this.status(lab);
    const nodes = membersOf(lab.plan, 'node');
    // A node that has neither a container nor a volume was never started, or is being removed.
    for (const node of nodes.filter(({ name }) => !states.has(name))) {
      const volume = await docker(
        'volume',
        'ls',
        '--quiet',
        '--filter',
        `name=${dataVolumeName(lab.plan, node)}`,
      );
      if (volume.split('\n').includes(dataVolumeName(lab.plan, node)) || lab.plan.compose !== undefined)
        throw new Error(`cannot read the data of ${node.name}, because it has no container: start it first`);
    }

    return placesInContainers(
      nodes
        .filter(({ name }) => states.has(name))
        .map((node) => ({
          name: node.name,
          container: containerName(lab.plan, node),
          isRunning: states.get(node.name)?.state === 'running',
          hosted: hostedBy(lab.plan, node.name).map(({ name }) => name),
          mayHaveOtherVolumes: lab.plan.compose !== undefined,
        })),
    );
  }

  async hold(lab: DriverLab, members: readonly MemberPlan[]): Promise<() => Promise<void>> {
    // Prefer `holdContainers` to `kill` followed by `start`, because `start` first checks whether the image
    // has to be rebuilt.
    if (!members.some(isHosted))
      return holdContainers(
        members.map((member) => containerName(lab.plan, member)),
        lab.plan.light === true,
      );
    await Promise.all(members.map((member) => this.kill(lab, member)));
    return () => this.start(lab, members);
  }

  async resolves(
    { plan }: DriverLab,
    node: MemberPlan,
    name: string,
    onError?: (error: unknown) => void,
  ): Promise<boolean> {
    // The script gets the node's IP address by resolving the node's host name. The network interfaces would
    // be ambiguous, because the node has a second address on the pod bridge.
    const family = plan.ipFamily === 'ipv6' ? 6 : 4;
    const script = `const {Resolver,lookup}=require('dns').promises;const r=new Resolver({timeout:500,tries:1});
      lookup('${node.name}',4).then((own)=>{r.setServers([own.address]);return r.resolve${family}('${name}')})
      .then(()=>process.exit(0),(e)=>{console.error(e.message);
      process.exit(+!(e.syscall!='getaddrinfo'&&/^E(SERVFAIL|NOTFOUND|NODATA|REFUSED)$/.test(e.code)))})`;
    try {
      await docker('exec', containerName(plan, node), 'node', '-e', script);
      return true;
    } catch (error) {
      onError?.(error);
      return false;
    }
  }

  async destroy({ folder, plan }: DriverLab, { images }: { readonly images: boolean }): Promise<void> {
    const image = await imageInUse(plan);
    await removeObjects(folder);
    await takeFilesBack(folder, image);
    if (images) await removeImages();
  }
}

/**
 * Returns `-it` or `-i`. A TTY merges stdout and stderr and converts line endings to CRLF, so one is
 * allocated only if no stream is redirected.
 */
function streamsFlag({ isHere = false }: TerminalOptions): string {
  return isHere && [0, 1, 2].every((stream) => isatty(stream)) ? '-it' : '-i';
}

/**
 * Returns the command that prints a member's log. Members log to stderr, so it is redirected to stdout, which
 * allows piping the log.
 */
function containerLog(plan: LabPlan, member: MemberPlan, options: readonly string[]): string[] {
  const words = ['docker', 'logs', ...options, containerName(plan, member)];
  if (member.process === undefined) return ['sh', '-c', 'exec "$@" 2>&1', 'sh', ...words];
  return onlyLinesOf(memberCommand(plan, member, CONTAINER_PATHS), words);
}

function isHosted({ host }: MemberPlan): boolean {
  return host !== undefined;
}

/**
 * Returns the name of the container that the member runs in. For a static pod, this is the node's container.
 */
function containerOf(plan: LabPlan, member: MemberPlan): string {
  return member.host === undefined ? containerName(plan, member) : hostContainer(plan, member.host);
}

/** Returns a container's IP addresses. It has none unless it is running. */
async function addressesOf(container: string): Promise<string[]> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}} {{.GlobalIPv6Address}} {{end}}';
  return (await inspectContainers([container], format))
    .join(' ')
    .split(' ')
    .filter((word) => isIP(word) !== 0);
}

async function isPodRunning(plan: LabPlan, member: MemberPlan): Promise<boolean> {
  return (await hostedProcesses(containerOf(plan, member), [member.name])).size > 0;
}

async function operateMember(
  plan: LabPlan,
  { name }: MemberPlan,
  operation: 'stop' | 'kill' | 'pause' | 'resume',
): Promise<void> {
  const container = (await containersOf(plan)).get(name);
  if (container !== undefined) await operateContainer(container, operation);
  else if (operation === 'pause' || operation === 'resume') throw new Error(`${name} is not running`);
}

/** Starts the members without creating a container or a file. */
async function startExisting(lab: DriverLab, wanted: readonly MemberPlan[]): Promise<void> {
  const { plan } = lab;
  const containers = await containersOf(plan);
  const members = wanted.filter((member) => !isHosted(member));
  const missing = members.find(({ name }) => !containers.has(name));
  if (missing !== undefined) {
    const command = plan.compose === undefined ? 'kubelab start' : `${composeCommand(plan.compose)} up -d`;
    throw new UsageError(`${missing.name} has no container`, `run "${command}" to create it`);
  }

  const byId = new Map(
    members.flatMap(({ name }) => containers.get(name) ?? []).map((each) => [each.id, each]),
  );
  await Promise.all(
    byId.values().map(async ({ id, state }) => {
      if (state === 'down') await docker('start', id);
      if (state === 'paused') await docker('unpause', id);
    }),
  );
  await releaseSharedControllers(plan, members, containers);
  for (const member of wanted.filter(isHosted)) await moveManifestBack(lab, member, onNode(plan, member));
}

/** In a container that they share with other members, the controllers may be held while it runs. */
async function releaseSharedControllers(
  plan: LabPlan,
  members: readonly MemberPlan[],
  containers: ReadonlyMap<string, Container>,
): Promise<void> {
  const shared = members.find(({ kind, process }) => kind === 'controller-manager' && process !== undefined);
  if (shared !== undefined && containers.get(shared.name)?.state === 'running')
    await signalControllers(containerName(plan, shared), 'start');
}

function onNode(plan: LabPlan, staticPod: MemberPlan): OnNode {
  return (words) => ['docker', 'exec', containerOf(plan, staticPod), ...words];
}

/** Commands change a node's `/etc/kubernetes` from the host, which also works while the node is down. */
function onNodeIfNeeded(plan: LabPlan, staticPod: MemberPlan): OnNode | undefined {
  return plan.isInContainer === true ? onNode(plan, staticPod) : undefined;
}

function isReusable(lab: DriverLab, { id, spec }: Container, hash: string): boolean {
  return spec === hash && !hasEditedCode(lab, id);
}

/**
 * Starts the member's existing container, or creates a new one. A node keeps its files, and other members
 * keep their volume.
 */
async function startMember(
  { plan, folder }: DriverLab,
  member: MemberPlan,
  context: ContainerContext,
  container: Container | undefined,
): Promise<void> {
  if (container?.state === 'paused') await docker('unpause', container.id);
  if (container !== undefined && container.state !== 'down') return;

  // Replace the container if its image or arguments have changed. Also replace it if it fails to start, which
  // happens if its network was removed. The new container reports a problem that persists.
  const { hash, words } = containerSpec(plan, member, context);
  const isKept = container !== undefined && isReusable({ plan, folder }, container, hash);
  if (isKept && (await tryDocker('start', container.id)) !== undefined) return;

  const name = containerName(plan, member);
  const etcdArchives = join(folder.data(member.name), 'etcd-folders');
  const create = async (args: readonly string[], as: string) => {
    // Never pull: the image is built locally, and an image of the same name in a registry cannot be trusted.
    await docker('create', '--pull=never', ...args.with(args.indexOf('--name') + 1, as));
    // Connect the second network separately, because `docker create` accepts only one before Docker 25.
    if (joinsKindNetwork(plan, member)) await docker('network', 'connect', KIND_NETWORK, as);
    await restoreEtcdArchives(as, etcdArchives);
  };
  const launch = (args: readonly string[]) => create(args, name).then(() => docker('start', name));

  if (member.kind !== 'node') {
    if (container !== undefined) await docker('rm', '--force', '--volumes', container.id);
    await launch(words);
  } else if (container === undefined) await runNode(name, words, launch);
  else await runNode(name + NEW_SUFFIX, words, (args) => replaceNode(name, (as) => create(args, as)));
  await removeTree(etcdArchives);
}

/**
 * Takes the lock under which containers are created and removed, and cleans up after a command that was
 * killed while it held it.
 */
async function lockContainers({ plan, folder }: DriverLab): Promise<AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  stack.use(await takeBriefLock(folder.path, 'changing-containers'));
  await settleReplacements(await containerNames(plan));
  return stack.move();
}
