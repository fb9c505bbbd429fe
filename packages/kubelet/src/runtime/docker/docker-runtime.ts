import { constants, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { formatResolvConf } from '@kubelab/api/pod-dns';
import { type Clock, errorMessage, must } from '@kubelab/component-base';
import { expecting } from '@kubelab/component-base/errors';
import type { IpFamily } from '@kubelab/component-base/ip';
import { readText } from '@kubelab/component-base/text';
import { LABEL, podOf } from '../../core/names.ts';
import { addressesOf as addressesOfSandbox } from '../../core/pod-status.ts';
import {
  type ContainerConfig,
  type ContainerDiskUsage,
  type ContainerRecord,
  type ContainerStats,
  CPU_PERIOD_US,
  type EngineFeatures,
  ignoreNotFound,
  type PodListing,
  type PodSandbox,
  type PodSandboxConfig,
  type Runtime,
  RuntimeError,
  type RuntimeEvent,
  type StateEntry,
  totalBytes,
} from '../../core/runtime.ts';
import { onceWithRetry } from '../../loops.ts';
import { logUsage } from '../../machine/disk-usage.ts';
import { lowestOomScore } from '../../machine/user-namespace.ts';
import type { LogLimits } from '../log-limits.ts';
import { sandboxHosts } from '../sandbox-hosts.ts';
import { cgroupStats } from './cgroup-stats.ts';
import { containerOptions, sandboxOptions } from './create-options.ts';
import { call, callUnlessDone, connectEngine, type Engine, httpCodeOf } from './engine.ts';
import { watchEvents } from './events.ts';
import { execSync } from './exec-sync.ts';
import {
  ensurePauseImage,
  exportImage,
  imageContents,
  imageStatus,
  imageTags,
  listImages,
  loadImage,
  pullImage,
  removeImage,
} from './images.ts';
import { routeThroughNode } from './pod-routes.ts';
import { PodPorts, type SandboxPlace } from './port-forward.ts';
import { privilegedReplacement, unknownCapabilities, withPrivileges } from './privileged.ts';
import { containerRecord, isSandbox, sandboxRecord } from './records.ts';
import { attach, exec, logs } from './streams.ts';

export interface DockerRuntimeOptions {
  /** `unix:///run/docker.sock`. */
  readonly endpoint: string;
  /** Identifies this node's containers, because the engine may be shared. */
  readonly nodeName: string;
  readonly clock: Clock;
  /** The IP families of the cluster's pod network, with the primary family first. */
  readonly families?: (() => readonly IpFamily[]) | undefined;
  /** Whether the engine's bridge is the node's pod network, whose routes the kubelet may change. */
  readonly managesNetwork?: boolean;
  readonly logLimits?: Partial<LogLimits>;
}

const HTTP_CONFLICT = 409;
/** Timeout for stopping a pause container, which ends immediately. */
const PAUSE_STOP_SECONDS = 2;

/**
 * Runs containers with a Docker engine. A pod consists of a pause container, whose namespaces the others
 * join.
 */
export async function dockerRuntime(options: DockerRuntimeOptions): Promise<Runtime> {
  const { nodeName, clock, families = () => ['IPv4'] as const } = options;
  const engine = await connectEngine(options.endpoint);
  const ours = `${LABEL.node}=${nodeName}`;
  const ports = new PodPorts((id) => sandboxPlace(engine, id), clock);
  /**
   * Caches the pids of containers, because asking the engine for a pid takes longer than reading the
   * container's counters.
   */
  const pids = new Map<string, number>();
  const pauseImage = onceWithRetry(() => ensurePauseImage(engine));
  const oomScoreMin = await lowestOomScore();
  let privileges: ReturnType<typeof privilegedReplacement> | undefined;
  const features = onceWithRetry(() => featuresOf(engine));
  const recover = onceWithRetry(async () => {
    if (options.managesNetwork === true) await stopUnusedSandboxes(engine, ours);
  });

  return {
    scheme: 'docker',
    isHollow: false,
    version: async () => `docker://${(await call(engine.version())).Version}`,

    features: () => featuresOf(engine),
    async runPodSandbox(config: PodSandboxConfig): Promise<PodSandbox> {
      await recover();
      const id = await createFresh(engine, sandboxOptions(config, await pauseImage(), nodeName, oomScoreMin));
      const container = engine.getContainer(id);
      await call(container.start());
      const info = await call(container.inspect());
      if (options.managesNetwork === true)
        await routeThroughNode(info).catch(async (error: unknown) => {
          // A running sandbox would be used, although its packets bypass the NetworkPolicies.
          await callUnlessDone(container.remove({ force: true, v: true }));
          throw error;
        });
      const sandbox = sandboxRecord(info, families());
      const ips = addressesOfSandbox(sandbox);
      await overwrite(info.HostsPath, await sandboxHosts(config, ips));
      // Docker adds comments that contain "nameserver" and "search", which break scripts that grep the file.
      // Without servers, keep its file, which has the node's.
      if (config.dns !== undefined && config.dns.servers.length > 0)
        await overwrite(info.ResolvConfPath, formatResolvConf(config.dns));
      return sandbox;
    },
    stopPodSandbox: (id) => callUnlessDone(engine.getContainer(id).stop({ t: PAUSE_STOP_SECONDS })),
    removePodSandbox: (id) => callUnlessDone(engine.getContainer(id).remove({ force: true, v: true })),

    async createContainer(sandboxId: string, config: ContainerConfig) {
      const { seccomp } = config.security;
      const profile = seccomp.type === 'localhost' ? await readProfile(seccomp.path) : undefined;
      const settings = { profile, hasSelinux: (await features()).seLinux, ...options.logLimits };
      const created = containerOptions(sandboxId, config, nodeName, settings);
      if (!config.security.privileged) return createFresh(engine, created);
      privileges ??= call(engine.version()).then(({ Version }) => privilegedReplacement(Version));
      return createFresh(engine, withPrivileges(created, await privileges));
    },
    startContainer: (id) => call(engine.getContainer(id).start()),
    stopContainer: (id, gracePeriodSeconds) =>
      gracePeriodSeconds <= 0
        ? callUnlessDone(engine.getContainer(id).kill())
        : callUnlessDone(engine.getContainer(id).stop({ t: gracePeriodSeconds })),
    removeContainer: (id) => callUnlessDone(engine.getContainer(id).remove({ force: true, v: true })),
    containerStatus: async (id) => containerRecord(await call(engine.getContainer(id).inspect())),

    updateContainerResources: (id, { cpuShares, cpuQuotaUs, cpuPeriodUs, memoryBytes }) =>
      call(
        engine.getContainer(id).update({
          CpuShares: cpuShares,
          CpuPeriod: cpuPeriodUs ?? CPU_PERIOD_US,
          CpuQuota: cpuQuotaUs === 0 ? -1 : cpuQuotaUs,
          ...(memoryBytes === 0 ? {} : { Memory: memoryBytes, MemorySwap: memoryBytes }),
        }),
      ),

    updateContainerCpus: (id, cpusetCpus) => call(engine.getContainer(id).update({ CpusetCpus: cpusetCpus })),

    async listPods(podUid) {
      await recover();
      return listPods(
        engine,
        podUid === undefined ? [ours] : [ours, `${LABEL.podUid}=${podUid}`],
        families(),
      );
    },
    async listStates(): Promise<readonly StateEntry[]> {
      const found = await call(engine.listContainers({ all: true, filters: { label: [ours] } }));
      for (const id of new Set(pids.keys()).difference(new Set(found.map(({ Id }) => Id)))) pids.delete(id);

      return found.map(({ Id, Labels, State }) => ({
        id: Id,
        podUid: podOf(Labels).uid,
        isRunning: State === 'running',
      }));
    },
    subscribe: (onEvent: (event: RuntimeEvent) => void, signal: AbortSignal) =>
      watchEvents(engine, ours, onEvent, signal),

    execSync: (id, command, timeoutMs) => execSync(engine, id, command, timeoutMs),
    exec: (id, command, tty, io) => exec(engine, id, command, tty, io),
    attach: (id, io) => attach(engine, id, io),
    portForward: (sandboxId, port) => ports.connect(sandboxId, port),
    logs: (id, logOptions, out, signal) => logs(engine, id, logOptions, out, signal),

    imageStatus: (image) => imageStatus(engine, image),
    imageContents: (image) => imageContents(engine, image),
    pullImage: (...args) => pullImage(engine, ...args),
    imageTags: async () => imageTags(engine),
    loadImage: (tar, image) => loadImage(engine, tar, image),
    exportImage: (image) => exportImage(engine, image),
    listImages: () => listImages(engine),
    removeImage: (image) => removeImage(engine, image),
    containerPid: async (id) => (await call(engine.getContainer(id).inspect())).State.Pid,
    async containerStats(id): Promise<ContainerStats | undefined> {
      const known = pids.get(id);
      const stats = known === undefined ? undefined : await cgroupStats(known, clock.now(), id);
      if (stats !== undefined) return stats;
      pids.delete(id);
      const { State } = await call(engine.getContainer(id).inspect());
      if (State.Pid === 0) return undefined;
      pids.set(id, State.Pid);
      return cgroupStats(State.Pid, clock.now(), id);
    },
    containerDiskBytes: (id) => diskUsageOf(engine, id).then(totalBytes),
    containerDiskUsage: (id) => diskUsageOf(engine, id),
    async imagePath() {
      const { DockerRootDir } = (await call(engine.info())) as { DockerRootDir?: string };
      return DockerRootDir;
    },
    nodeStats: () => cgroupStats(process.pid, clock.now()),
    close: () => ports.close(),
  };
}

async function diskUsageOf(engine: Engine, id: string): Promise<ContainerDiskUsage> {
  // `size` is missing in the type declarations.
  const options = { size: true } as object;
  const info = (await call(engine.getContainer(id).inspect(options))) as {
    LogPath?: string;
    SizeRw?: number;
  };
  const rootfs = { usedBytes: info.SizeRw ?? 0 };
  return info.LogPath ? { rootfs, logs: await logUsage(dirname(info.LogPath)) } : { rootfs };
}

/**
 * Detects the engine's security features. Docker uses user namespaces either for all containers or for none.
 * SELinux support follows Docker's documentation, and has not been tested on a machine with SELinux.
 */
async function featuresOf(engine: Engine): Promise<EngineFeatures> {
  const info = (await call(engine.info())) as EngineInfo;
  const { SecurityOptions = [], ServerVersion = '', DefaultRuntime = '', Runtimes = {} } = info;
  const has = (name: string) => SecurityOptions.some((option) => option.includes(`name=${name}`));
  const handler = (name: string) => ({
    userNamespaces: has('userns'),
    // Docker 25 and later report the OCI runtime's features as JSON, in which `rro` is one of the mount
    // options.
    recursiveReadOnly: Runtimes[name]?.status?.[OCI_FEATURES]?.includes('"rro"') === true,
  });
  return {
    ...handler(DefaultRuntime),
    handlers: new Map(Object.keys(Runtimes).map((name) => [name, handler(name)])),
    appArmor: has('apparmor'),
    seLinux: has('selinux'),
    unknownCapabilities: unknownCapabilities(ServerVersion),
  };
}

const OCI_FEATURES = 'org.opencontainers.runtime-spec.features';

interface EngineInfo {
  readonly SecurityOptions?: readonly string[];
  readonly ServerVersion?: string;
  readonly DefaultRuntime?: string;
  readonly Runtimes?: Readonly<Record<string, { readonly status?: Readonly<Record<string, string>> }>>;
}

/** Reads a seccomp profile, because the engine needs its content instead of its path. */
async function readProfile(path: string): Promise<string> {
  try {
    return JSON.stringify(JSON.parse(await readText(path)));
  } catch (error) {
    const message = `cannot load seccomp profile "${path}": ${errorMessage(error)}`;
    throw new RuntimeError('refused', message, { cause: error });
  }
}

async function sandboxPlace(engine: Engine, id: string): Promise<SandboxPlace> {
  const { State, HostConfig } = await call(engine.getContainer(id).inspect());
  return {
    pid: State.Running ? State.Pid : 0,
    isOnHost: HostConfig.NetworkMode === 'host',
  };
}

/**
 * Creates a container. If a container with the same name exists, it must be left over from an earlier
 * attempt, so it is removed first.
 */
async function createFresh(
  engine: Engine,
  options: Parameters<Engine['createContainer']>[0],
): Promise<string> {
  try {
    return (await engine.createContainer(options)).id;
  } catch (error) {
    if (httpCodeOf(error) !== HTTP_CONFLICT) return call(Promise.reject(error));
    await callUnlessDone(engine.getContainer(must(options.name)).remove({ force: true, v: true }));
    return (await call(engine.createContainer(options))).id;
  }
}

/**
 * Stops the sandboxes in which the previous kubelet created no container, so that their pods get new ones. It
 * may have been killed before it set their routes, and their packets would then bypass the NetworkPolicies.
 */
async function stopUnusedSandboxes(engine: Engine, label: string): Promise<void> {
  const found = await call(engine.listContainers({ all: true, filters: { label: [label] } }));
  const used = new Set(found.map(({ Labels }) => Labels[LABEL.sandboxId]));
  const unused = found.filter(
    ({ Id, Labels, State, HostConfig }) =>
      isSandbox(Labels) && State === 'running' && HostConfig.NetworkMode !== 'host' && !used.has(Id),
  );
  await Promise.all(
    unused.map(({ Id }) => callUnlessDone(engine.getContainer(Id).stop({ t: PAUSE_STOP_SECONDS }))),
  );
}

async function listPods(
  engine: Engine,
  labels: string[],
  families: readonly IpFamily[],
): Promise<PodListing> {
  const found = await call(engine.listContainers({ all: true, filters: { label: labels } }));
  const sandboxes: PodSandbox[] = [];
  const containers: ContainerRecord[] = [];
  await Promise.all(
    found.map(async ({ Id, Labels }) => {
      const info = await call(engine.getContainer(Id).inspect()).catch(ignoreNotFound);
      if (info === undefined) return; // the container was removed after it was listed
      if (isSandbox(Labels)) sandboxes.push(sandboxRecord(info, families));
      else containers.push(containerRecord(info));
    }),
  );
  const newestFirst = (a: { attempt: number }, b: { attempt: number }) => b.attempt - a.attempt;
  return { sandboxes: sandboxes.sort(newestFirst), containers: containers.sort(newestFirst) };
}

/**
 * Overwrites a file of the sandbox, which all containers of the pod share. If the kubelet cannot access the
 * file, the pod keeps the content that Docker generated.
 */
async function overwrite(path: string, text: string): Promise<void> {
  if (path !== '')
    await writeFile(path, text, { flag: constants.O_WRONLY | constants.O_TRUNC }).catch(
      expecting('ENOENT', 'EACCES', 'EPERM', 'EROFS'),
    );
}
