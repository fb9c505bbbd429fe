import { mkdirSync, writeFileSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Clock, errorMessage } from '@kubelab/component-base';
import { containerLogPath, LABEL, podOf } from '../../core/names.ts';
import { diskUsage } from '../../volumes/disk-usage.ts';
import { cgroupStats } from '../docker/cgroup-stats.ts';
import { PodPorts } from '../docker/port-forward.ts';
import {
  type AppliedResources,
  type ContainerRecord,
  ignoreNotFound,
  type PodSandboxConfig,
  type Runtime,
  RuntimeError,
  type StateEntry,
} from '../types.ts';
import { addressesOf } from '../../core/pod-status.ts';
import { hostsFile } from '../../core/hosts-file.ts';
import { CriClient } from './client.ts';
import { containerMessage, resourcesMessage, sandboxMessage } from './configs.ts';
import { Ctr } from './ctr.ts';
import { watchEvents } from './events.ts';
import { criImages } from './images.ts';
import { readLog } from './log-file.ts';
import {
  CONTAINER_STATE,
  type Int64,
  type ListedContainer,
  type PodSandboxStatus,
  SANDBOX_READY,
} from './messages.ts';
import { containerRecord, hasTerminal, sandboxRecord } from './records.ts';
import { converse } from './streams.ts';

export interface CriRuntimeOptions {
  /** `unix:///run/containerd/containerd.sock`. */
  readonly endpoint: string;
  readonly nodeName: string;
  readonly clock: Clock;
  /** The root folder of logs, which are in `<namespace>_<pod>_<uid>/<container>/<attempt>.log`. */
  readonly logRoot: string;
  /** For the hosts files of sandboxes. */
  readonly stateDir: string;
  readonly cgroupParent: string | undefined;
}

type Count = { readonly value: Int64 } | null;

interface RuntimeCondition {
  readonly type: string;
  readonly status: boolean;
  readonly reason: string;
  readonly message: string;
}

interface StatsMessage {
  readonly writableLayer: { readonly usedBytes: Count } | null;
}

/** Runs containers with any CRI runtime; tested with containerd. */
export function criRuntime(options: CriRuntimeOptions): Runtime {
  const { clock, nodeName, logRoot, stateDir } = options;
  const socket = options.endpoint.replace(/^unix:\/\//, '');
  const client = new CriClient(options.endpoint);
  const { channel } = client;
  const ctr = new Ctr(socket, stateDir);
  const ours = { [LABEL.node]: nodeName };
  const scheme = 'containerd';
  const podUids = new Map<string, string>();
  /** The sandbox of each container that was made here. Its status does not name it. */
  const sandboxOf = new Map<string, string>();
  /** The pods' network is counted for their sandboxes, which CRI keeps apart from containers. */
  const sandboxIds = new Set<string>();
  /** The host names of sandboxes, from which containers get the variable HOSTNAME. */
  const hostnames = new Map<string, string>();
  /** Changed resources of containers, because the runtime only returns the initial ones. After a restart they are set again. */
  const updated = new Map<string, AppliedResources>();
  /** The pids of containers and sandboxes, for their counters. */
  const pids = new Map<string, number>();
  const ports = new PodPorts(async (podSandboxId) => {
    const { status, info } = await client.inspect<PodSandboxStatus, { pid?: number }>(
      'sandbox',
      podSandboxId,
    );
    const ip = status.network?.ip ?? '';
    return { pid: status.state === SANDBOX_READY ? (info.pid ?? 0) : 0, isOnHost: ip === '', ip };
  }, clock);

  const call = <T>(rpc: string, request: object): Promise<T> => client.call<T>(rpc, request);
  const images = criImages(client, ctr, clock);

  const self: Runtime = {
    scheme,
    isHollow: false,
    writesLogFiles: true,
    ...images,
    async version() {
      const told = await call<{ runtimeName: string; runtimeVersion: string }>('Version', { version: 'v1' });
      return `${told.runtimeName}://${told.runtimeVersion.replace(/^v/, '')}`;
    },
    async networkProblem() {
      const { status } = await call<{ status: { conditions: RuntimeCondition[] } }>('Status', {});
      const network = status.conditions.find(({ type }) => type === 'NetworkReady');
      if (network === undefined || network.status) return undefined;
      return `container runtime network not ready: NetworkReady=false reason:${network.reason} message:${network.message}`;
    },

    async runPodSandbox(config) {
      await images.ensurePauseImage();
      const message = sandboxMessage(config, options);
      mkdirSync(message.logDirectory, { recursive: true, mode: 0o755 });
      const { podSandboxId: id } = await call<{ podSandboxId: string }>('RunPodSandbox', {
        config: message,
        runtimeHandler: config.runtimeHandler ?? '',
      });
      podUids.set(id, config.pod.uid);
      hostnames.set(id, message.hostname);
      const sandbox = sandboxRecord(await sandboxStatus(id));
      await writeHosts(id, config, addressesOf(sandbox));
      return sandbox;
    },
    stopPodSandbox: (id) => callUnlessDone('StopPodSandbox', { podSandboxId: id }),
    async removePodSandbox(id) {
      await callUnlessDone('StopPodSandbox', { podSandboxId: id });
      await callUnlessDone('RemovePodSandbox', { podSandboxId: id });
      podUids.delete(id);
      hostnames.delete(id);
      sandboxIds.delete(id);
      pids.delete(id);
      await rm(hostsFolder(id), { recursive: true, force: true });
    },

    async createContainer(sandboxId, config) {
      const hostPath = join(hostsFolder(sandboxId), 'hosts');
      const takesHosts = !config.mounts.some(({ containerPath }) => containerPath === '/etc/hosts');
      const hosts = {
        hostPath,
        containerPath: '/etc/hosts',
        readOnly: false,
        propagation: 'private',
      } as const;
      const mounts = takesHosts ? [...config.mounts, hosts] : config.mounts;
      const { containerId: id } = await call<{ containerId: string }>('CreateContainer', {
        podSandboxId: sandboxId,
        config: containerMessage({ ...config, mounts }, nodeName),
        sandboxConfig: sandboxMessage(
          {
            pod: config.pod,
            attempt: 0,
            hostname: await hostnameOf(sandboxId),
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
      podUids.set(id, config.pod.uid);
      sandboxOf.set(id, sandboxId);
      return id;
    },
    startContainer: (id) => call('StartContainer', { containerId: id }),
    stopContainer: (id, gracePeriodSeconds) =>
      callUnlessDone('StopContainer', { containerId: id, timeout: Math.max(0, gracePeriodSeconds) }),
    async removeContainer(id) {
      const path = await logPathOf(id).catch(() => '');
      await callUnlessDone('RemoveContainer', { containerId: id });
      podUids.delete(id);
      sandboxOf.delete(id);
      updated.delete(id);
      pids.delete(id);
      if (path !== '') await rm(path, { force: true });
    },
    async containerStatus(id) {
      const podSandboxId =
        sandboxOf.get(id) ?? (await listed()).containers.find((found) => found.id === id)?.podSandboxId;
      if (podSandboxId === undefined) throw new RuntimeError('not-found', `no such container: ${id}`);
      return recordOf({ id, podSandboxId });
    },
    async updateContainerResources(id, resources) {
      await call('UpdateContainerResources', { containerId: id, linux: resourcesMessage(resources) });
      updated.set(id, resources);
    },

    updateContainerCpus: (id, cpusetCpus) =>
      call('UpdateContainerResources', { containerId: id, linux: { cpusetCpus } }),

    async listPods(podUid) {
      const { sandboxes, containers } = await listed(podUid);
      const newestFirst = (a: { attempt: number }, b: { attempt: number }) => b.attempt - a.attempt;
      const found = await Promise.all([
        Promise.all(sandboxes.map(({ id }) => sandboxStatus(id).then(sandboxRecord, ignoreNotFound))),
        Promise.all(containers.map((container) => recordOf(container).catch(ignoreNotFound))),
      ]);
      return {
        sandboxes: found[0].flatMap((record) => record ?? []).toSorted(newestFirst),
        containers: found[1].flatMap((record) => record ?? []).toSorted(newestFirst),
      };
    },
    async listStates() {
      const { sandboxes, containers } = await listed();
      return [
        ...sandboxes.map(({ id, labels, state }) => entryOf(id, labels, state === SANDBOX_READY)),
        ...containers.map(({ id, labels, state }) => entryOf(id, labels, state === CONTAINER_STATE.running)),
      ];
    },
    subscribe: (onEvent, signal) =>
      watchEvents(
        {
          channel,
          clock,
          pids,
          // An unknown start is that of a sandbox which is just being made, or of somebody else's container.
          podUidOf: async (id, type) =>
            podUids.get(id) ??
            (type === 'started'
              ? undefined
              : (await self.listStates()).find((entry) => entry.id === id)?.podUid),
          isRunning: async (id) => {
            const status = await client.containerStatus(id).catch(() => undefined);
            if (status !== undefined) return status.state === CONTAINER_STATE.running;
            return sandboxStatus(id).then(
              ({ state }) => state === SANDBOX_READY,
              () => false,
            );
          },
          listStates: () => self.listStates(),
        },
        onEvent,
        signal,
      ),

    async execSync(id, command, timeoutMs) {
      const timeout = Math.max(1, Math.ceil(timeoutMs / 1000));
      try {
        const { stdout, stderr, exitCode } = await call<{
          stdout: Uint8Array;
          stderr: Uint8Array;
          exitCode: number;
        }>('ExecSync', { containerId: id, cmd: command, timeout });
        return { exitCode, output: Buffer.concat([stdout, stderr]).toString('utf8'), timedOut: false };
      } catch (error) {
        if (/timeout .* exceeded|deadline exceeded/i.test(errorMessage(error))) {
          return { exitCode: -1, output: '', timedOut: true };
        }
        throw error;
      }
    },
    async exec(id, command, tty, io) {
      if (!tty) return ctr.exec(id, command, io);
      const request = {
        containerId: id,
        cmd: command,
        tty,
        stdin: io.stdin !== undefined,
        stdout: true,
        stderr: false,
      };
      const { url } = await call<{ url: string }>('Exec', request);
      return converse(url, io, tty);
    },
    async attach(id, io) {
      const tty = hasTerminal(await client.containerStatus(id));
      const { url } = await call<{ url: string }>('Attach', {
        containerId: id,
        tty,
        stdin: io.stdin !== undefined,
        stdout: io.stdout !== undefined,
        stderr: io.stderr !== undefined && !tty,
      });
      await converse(url, io, tty);
    },
    portForward: (sandboxId, port) => ports.connect(sandboxId, port),
    async logs(id, logOptions, out, signal) {
      const path = await logPathOf(id);
      const isRunning = async () => (await client.containerStatus(id)).state === CONTAINER_STATE.running;
      await readLog(path, { ...logOptions, isRunning: () => isRunning().catch(() => false) }, out, signal);
    },

    reopenLog: (id) => call('ReopenContainerLog', { containerId: id }),

    async containerStats(id) {
      const pid = pids.get(id) ?? (await pidOf(id));
      if (pid === 0) return undefined;
      pids.set(id, pid);
      const stats = await cgroupStats(pid, clock.now(), id);
      if (stats === undefined) pids.delete(id);
      return stats;
    },
    nodeStats: () => cgroupStats(process.pid, clock.now()),
    async containerDiskBytes(id) {
      const own = Number((await statsOf(id))?.writableLayer?.usedBytes?.value ?? 0);
      return own + (await diskUsage(dirname(await logPathOf(id))));
    },
    close() {
      ports.close();
      channel.close();
    },
  };
  return self;

  async function callUnlessDone(rpc: string, request: object): Promise<void> {
    await call(rpc, request).catch(ignoreNotFound);
  }

  async function sandboxStatus(id: string): Promise<PodSandboxStatus> {
    return (await call<{ status: PodSandboxStatus }>('PodSandboxStatus', { podSandboxId: id })).status;
  }

  async function hostnameOf(podSandboxId: string): Promise<string> {
    const known = hostnames.get(podSandboxId);
    if (known !== undefined) return known;
    // The sandbox is from before the kubelet's restart.
    const { info } = await client.inspect<unknown, { config?: { hostname?: string } }>(
      'sandbox',
      podSandboxId,
    );
    return info.config?.hostname ?? '';
  }

  async function listed(podUid?: string) {
    const labelSelector = podUid === undefined ? ours : { ...ours, [LABEL.podUid]: podUid };
    const [{ items }, { containers }] = await Promise.all([
      call<{ items: { id: string; state: number; labels: Record<string, string> }[] }>('ListPodSandbox', {
        filter: { labelSelector },
      }),
      call<{ containers: ListedContainer[] }>('ListContainers', { filter: { labelSelector } }),
    ]);
    for (const { id } of items) sandboxIds.add(id);
    return { sandboxes: items, containers };
  }

  async function recordOf({
    id,
    podSandboxId,
  }: Pick<ListedContainer, 'id' | 'podSandboxId'>): Promise<ContainerRecord> {
    const status = await client.containerStatus(id);
    podUids.set(id, podOf(status.labels).uid);
    const record = containerRecord(status, podSandboxId, scheme);
    const resources = updated.get(id) ?? record.resources;
    return resources === undefined ? record : { ...record, resources };
  }

  async function logPathOf(id: string): Promise<string> {
    const status = await client.containerStatus(id);
    if (status.logPath !== '') return status.logPath;
    const { name = '', attempt = 0 } = status.metadata ?? {};
    return containerLogPath(logRoot, { pod: podOf(status.labels), name, attempt });
  }

  /** Returns 0 if the container or sandbox is not running. */
  async function pidOf(id: string): Promise<number> {
    const what = sandboxIds.has(id) ? 'sandbox' : 'container';
    const { status, info } = await client.inspect<{ state: number }, { pid?: number }>(what, id);
    const running = what === 'sandbox' ? SANDBOX_READY : CONTAINER_STATE.running;
    return status.state === running ? (info.pid ?? 0) : 0;
  }

  async function statsOf(id: string): Promise<StatsMessage | null> {
    try {
      return (await call<{ stats: StatsMessage | null }>('ContainerStats', { containerId: id })).stats;
    } catch {
      return null; // it has just ended: there is nothing to measure
    }
  }

  function hostsFolder(sandboxId: string): string {
    return join(stateDir, 'sandboxes', sandboxId);
  }

  async function writeHosts(
    sandboxId: string,
    config: PodSandboxConfig,
    ips: readonly string[],
  ): Promise<void> {
    mkdirSync(hostsFolder(sandboxId), { recursive: true });
    const { hostname, domainname, hostAliases, namespaces } = config;
    const own = hostsFile({ ips, hostname, domainname, hostAliases });
    const text = namespaces.hostNetwork
      ? `${await readFile('/etc/hosts', 'utf8').catch(() => '')}\n${own}`
      : own;
    writeFileSync(join(hostsFolder(sandboxId), 'hosts'), text, { mode: 0o644 });
  }
}

function entryOf(id: string, labels: Readonly<Record<string, string>>, isRunning: boolean): StateEntry {
  return { id, podUid: podOf(labels).uid, isRunning };
}
