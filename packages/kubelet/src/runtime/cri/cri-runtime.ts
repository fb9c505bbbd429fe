import { mkdirSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { containerLogPath } from '../../core/names.ts';
import { addressesOf } from '../../core/pod-status.ts';
import type { PodSandboxConfig, Runtime } from '../../core/runtime.ts';
import { type ContainerDiskUsage, ignoreNotFound, totalBytes } from '../../core/runtime.ts';
import { logUsage } from '../../machine/disk-usage.ts';
import { cgroupStats } from '../docker/cgroup-stats.ts';
import { sandboxHosts } from '../sandbox-hosts.ts';
import { CriClient } from './client.ts';
import { containerMessage, resourcesMessage, sandboxMessage } from './configs.ts';
import { containerd, type Dialect, type DialectContext, plainCri } from './dialects.ts';
import { Inventory } from './inventory.ts';
import { CRI_LOGS, logFiles, readLog } from './log-file.ts';
import { CONTAINER_STATE, CONTAINERD, type Int64, type StatusResponse } from './messages.ts';
import { engineFeatures, hasTerminal, sandboxRecord } from './records.ts';
import { stopContainer } from './stop-container.ts';
import { pipeSession, streamsOf } from './streams.ts';

export interface CriRuntimeOptions {
  /** `unix:///run/containerd/containerd.sock`. */
  readonly endpoint: string;
  readonly nodeName: string;
  readonly clock: Clock;
  /** The root folder of logs, which are in `<namespace>_<pod>_<uid>/<container>/<attempt>.log`. */
  readonly logRoot: string;
  /** The folder for the sandboxes' hosts files, and for image archives that are being loaded. */
  readonly stateDir: string;
  readonly cgroupParent: string | undefined;
  /** The feature gate `CRIListStreaming`. */
  readonly streamsLists?: boolean;
}

type Count = { readonly value: Int64 } | null;

interface StatsMessage {
  readonly writableLayer: { readonly usedBytes: Count; readonly inodesUsed: Count } | null;
}

type Context = DialectContext & { readonly options: CriRuntimeOptions };

/** Runs containers with any CRI runtime; tested with containerd and CRI-O. */
export function criRuntime(options: CriRuntimeOptions): Runtime {
  const client = new CriClient(options.endpoint, options.streamsLists);
  const inventory = new Inventory(client, options.nodeName, options.logRoot);
  const context = { options, client, inventory };
  const plain = plainCri(context);
  const extended = containerd(context, plain);
  const dialect = async () => ((await client.name()) === CONTAINERD ? extended : plain);

  return {
    // The kubelet calls `version` before it handles any pod, so the runtime's name is known by the time this
    // is read.
    get scheme() {
      return client.runtimeName ?? CONTAINERD;
    },
    get mountsImages() {
      return (client.runtimeName ?? CONTAINERD) !== CONTAINERD;
    },
    isHollow: false,
    writesLogFiles: true,
    ...sandboxCalls(context, async () => (await dialect()).ensurePauseImage()),
    ...containerCalls(context),
    ...streamCalls(context),
    ...statsCalls(context),
    ...dialectCalls(dialect),
    stopContainer: async (id, seconds) => stopContainer(context, (await dialect()).signal, id, seconds),
    version: () => client.version(),
    features: async () => engineFeatures(await client.call<StatusResponse>('Status', {})),
    async networkProblem() {
      const { status } = await client.call<StatusResponse>('Status', {});
      const network = status.conditions.find(({ type }) => type === 'NetworkReady');
      if (network === undefined || network.status) return undefined;
      return `container runtime network not ready: NetworkReady=false reason:${network.reason} message:${network.message}`;
    },
    containerStatus: (id) => inventory.containerStatus(id),
    listPods: (podUid) => inventory.listPods(podUid),
    listStates: () => inventory.listStates(),
    close() {
      for (const each of [plain, extended]) each.close();
      client.close();
    },
  };
}

function dialectCalls(dialect: () => Promise<Dialect>) {
  return {
    imageStatus: async (...args) => (await dialect()).imageStatus(...args),
    imageContents: async (image) => (await dialect()).imageContents?.(image),
    pullImage: async (...args) => (await dialect()).pullImage(...args),
    loadImage: async (...args) => (await dialect()).loadImage(...args),
    exportImage: async (...args) => (await dialect()).exportImage(...args),
    removeImage: async (...args) => (await dialect()).removeImage(...args),
    removeUnusedLayers: async () => (await dialect()).removeUnusedLayers?.(),
    listImages: async () => (await dialect()).listImages(),
    imageTags: async () => (await dialect()).imageTags?.(),
    imagePath: async () => (await dialect()).imagePath(),
    exec: async (...args) => (await dialect()).exec(...args),
    portForward: async (...args) => (await dialect()).portForward(...args),
    subscribe: async (...args) => (await dialect()).subscribe(...args),
  } satisfies Partial<Runtime>;
}

function sandboxCalls({ options, client, inventory }: Context, ensurePauseImage: () => Promise<void>) {
  return {
    async runPodSandbox(config) {
      await ensurePauseImage();
      const message = sandboxMessage(config, options);
      mkdirSync(message.logDirectory, { recursive: true, mode: 0o755 });
      const { podSandboxId: id } = await client.call<{ podSandboxId: string }>('RunPodSandbox', {
        config: message,
        runtimeHandler: config.runtimeHandler ?? '',
      });
      inventory.podUids.set(id, config.pod.uid);
      inventory.hostnames.set(id, message.hostname);
      const sandbox = sandboxRecord(await client.sandboxStatus(id));
      await writeHosts(hostsFolder(options, id), config, addressesOf(sandbox));
      return sandbox;
    },
    stopPodSandbox: (id) => client.callIfExists('StopPodSandbox', { podSandboxId: id }),
    async removePodSandbox(id) {
      await client.callIfExists('StopPodSandbox', { podSandboxId: id });
      await client.callIfExists('RemovePodSandbox', { podSandboxId: id });
      inventory.forget(id);
      await removeTree(hostsFolder(options, id));
    },
  } satisfies Partial<Runtime>;
}

function containerCalls({ options, client, inventory }: Context) {
  return {
    async createContainer(sandboxId, config) {
      const hostPath = join(hostsFolder(options, sandboxId), 'hosts');
      const takesHosts = !config.mounts.some(({ containerPath }) => containerPath === '/etc/hosts');
      const hosts = {
        hostPath,
        containerPath: '/etc/hosts',
        readOnly: false,
        propagation: 'private',
      } as const;
      const mounts = takesHosts ? [...config.mounts, hosts] : config.mounts;
      // Create the log file's folder. containerd would create it, but CRI does not require runtimes to.
      mkdirSync(dirname(containerLogPath(options.logRoot, config)), { recursive: true, mode: 0o755 });
      const { containerId: id } = await client.call<{ containerId: string }>('CreateContainer', {
        podSandboxId: sandboxId,
        config: containerMessage({ ...config, mounts }, options.nodeName),
        sandboxConfig: sandboxMessage(
          {
            pod: config.pod,
            attempt: 0,
            hostname: await inventory.hostnameOf(sandboxId),
            dns: undefined,
            hostAliases: [],
            namespaces: config.namespaces,
            hasPrivileged: config.security.privileged,
            sysctls: {},
            cgroupParent: config.cgroupParent,
          },
          options,
        ),
      });
      inventory.podUids.set(id, config.pod.uid);
      inventory.sandboxOf.set(id, sandboxId);
      return id;
    },
    startContainer: (id) => client.call('StartContainer', { containerId: id }),
    async removeContainer(id) {
      const path = await inventory
        .logPathOf(id)
        .catch(harmless("the logs are then deleted with the pod's log folder"));
      await client.callIfExists('RemoveContainer', { containerId: id });
      inventory.forget(id);
      if (path !== undefined)
        for (const file of await logFiles(path, CRI_LOGS)) await rm(file, { force: true });
    },
    async updateContainerResources(id, resources) {
      await client.call('UpdateContainerResources', { containerId: id, linux: resourcesMessage(resources) });
      inventory.updatedResources.set(id, resources);
    },
    checkpointContainer: (id, location, timeout) =>
      client.call('CheckpointContainer', { containerId: id, location, timeout }),
    updateContainerCpus: (id, cpusetCpus) =>
      client.call('UpdateContainerResources', { containerId: id, linux: { cpusetCpus } }),
  } satisfies Partial<Runtime>;
}

function streamCalls({ client, inventory }: Context) {
  return {
    async execSync(id, command, timeoutMs) {
      const timeout = Math.max(1, Math.ceil(timeoutMs / 1000));
      try {
        const { stdout, stderr, exitCode } = await client.call<{
          stdout: Uint8Array;
          stderr: Uint8Array;
          exitCode: number;
        }>('ExecSync', { containerId: id, cmd: command, timeout });
        const output = Buffer.concat([stdout, stderr]).toString('utf8');
        // CRI-O reports a timeout as a result, and containerd as an error.
        return { exitCode, output, timedOut: exitCode === -1 && output === 'command timed out' };
      } catch (error) {
        if (/timeout .* exceeded|deadline exceeded/i.test(errorMessage(error))) {
          return { exitCode: -1, output: '', timedOut: true };
        }
        throw error;
      }
    },
    async attach(id, io) {
      const tty = hasTerminal(await client.containerStatus(id));
      const { url } = await client.call<{ url: string }>('Attach', {
        containerId: id,
        ...streamsOf(io, tty),
      });
      await pipeSession(url, io, tty);
    },
    async logs(id, logOptions, out, signal) {
      const path = await inventory.logPathOf(id);
      const isRunning = async () =>
        (await client.containerStatus(id).catch(ignoreNotFound))?.state === CONTAINER_STATE.running;
      await readLog(path, { ...logOptions, isRunning }, out, signal);
    },
    reopenLog: (id) => client.call('ReopenContainerLog', { containerId: id }),
  } satisfies Partial<Runtime>;
}

function statsCalls({ options: { clock }, client, inventory }: Context) {
  async function containerDiskUsage(id: string): Promise<ContainerDiskUsage> {
    const answer = await client
      .call<{ stats: StatsMessage | null }>('ContainerStats', { containerId: id })
      .catch(harmless('it fails if the container has just exited, and the next pass measures again'));
    const { usedBytes, inodesUsed } = answer?.stats?.writableLayer ?? {};

    return {
      rootfs: {
        usedBytes: Number(usedBytes?.value ?? 0),
        inodesUsed: inodesUsed ? Number(inodesUsed.value) : undefined,
      },
      logs: await logUsage(dirname(await inventory.logPathOf(id))),
    };
  }

  return {
    containerPid: (id) => inventory.pidOf(id),
    async containerStats(id) {
      const pid = inventory.pids.get(id) ?? (await inventory.pidOf(id));
      if (pid === 0) return undefined;
      inventory.pids.set(id, pid);
      const stats = await cgroupStats(pid, clock.now(), id);
      if (stats === undefined) inventory.pids.delete(id);
      return stats;
    },
    nodeStats: () => cgroupStats(process.pid, clock.now()),
    containerDiskBytes: (id) => containerDiskUsage(id).then(totalBytes),
    containerDiskUsage,
  } satisfies Partial<Runtime>;
}

function hostsFolder({ stateDir }: CriRuntimeOptions, sandboxId: string): string {
  return join(stateDir, 'sandboxes', sandboxId);
}

async function writeHosts(folder: string, config: PodSandboxConfig, ips: readonly string[]): Promise<void> {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'hosts'), await sandboxHosts(config, ips), { mode: 0o644 });
}
