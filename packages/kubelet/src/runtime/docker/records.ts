/** Converts the engine's responses to the kubelet's types. */

import type { IpFamily } from '@kubelab/component-base/ip';
import type { ContainerInspectInfo, ImageInspectInfo } from 'dockerode';
import { attemptOf, LABEL, podOf } from '../../core/names.ts';
import {
  type AppliedResources,
  type ContainerRecord,
  CPU_PERIOD_US,
  type ImageInfo,
  type PodSandbox,
} from '../../core/runtime.ts';
import { signalName } from '../../core/signals.ts';
import { CACHE_PREFIX } from '../image-alias.ts';

/** The exit code for a container that the engine could not start, as in Docker. */
const EXIT_CANNOT_START = 128;

type Labels = Readonly<Record<string, string>>;

export function isSandbox(labels: Labels): boolean {
  return labels[LABEL.type] === 'podsandbox';
}

/** Returns the sandbox's address for each of `families`, in the same order. */
function addressesOf(
  { NetworkSettings }: Pick<ContainerInspectInfo, 'NetworkSettings'>,
  families: readonly IpFamily[],
): string[] {
  const networks = Object.values(NetworkSettings.Networks ?? {});
  return families.flatMap((family) => {
    const all = networks.map((network) =>
      family === 'IPv4' ? network.IPAddress : network.GlobalIPv6Address,
    );
    return all.find((address) => address !== '' && address !== undefined) ?? [];
  });
}

export function sandboxRecord(
  info: ContainerInspectInfo,
  families: readonly IpFamily[] = ['IPv4'],
): PodSandbox {
  const isReady = info.State.Running;
  const [ip = '', ...moreIps] = isReady ? addressesOf(info, families) : [];
  return {
    id: info.Id,
    pod: podOf(info.Config.Labels),
    attempt: attemptOf(info.Name),
    isReady,
    createdAtMs: Date.parse(info.Created),
    ip,
    ...(moreIps.length === 0 ? {} : { moreIps }),
  };
}

export function containerRecord(info: ContainerInspectInfo): ContainerRecord {
  const labels = info.Config.Labels;
  const { State: state } = info;
  const startedAtMs = time(state.StartedAt);
  const createdAtMs = Date.parse(info.Created);
  const cannotStart = startedAtMs === undefined && state.Error !== '';
  const hasEnded = cannotStart || (!state.Running && startedAtMs !== undefined);
  return {
    id: info.Id,
    pod: podOf(labels),
    name: labels[LABEL.containerName] ?? '',
    attempt: attemptOf(info.Name),
    sandboxId: labels[LABEL.sandboxId] ?? '',
    hash: labels[LABEL.hash] ?? '',
    state: state.Running ? 'running' : hasEnded ? 'exited' : 'created',
    image: info.Config.Image,
    imageId: info.Image,
    tty: info.Config.Tty,
    stopSignal: signalName((info.Config as { StopSignal?: string }).StopSignal || 'SIGTERM'),
    createdAtMs,
    resources: appliedResources(info.HostConfig),
    ...(startedAtMs === undefined ? {} : { startedAtMs }),
    ...(hasEnded
      ? {
          finishedAtMs: time(state.FinishedAt) ?? createdAtMs,
          exitCode: cannotStart ? state.ExitCode || EXIT_CANNOT_START : state.ExitCode,
          oomKilled: state.OOMKilled,
          ...(state.Error === '' ? {} : { error: state.Error }),
        }
      : {}),
  };
}

function appliedResources(host: ContainerInspectInfo['HostConfig']): AppliedResources {
  const { CpuShares = 0, CpuQuota = 0, NanoCpus = 0, Memory = 0 } = host;
  const fromNanoCpus = (NanoCpus * CPU_PERIOD_US) / 1e9;
  return {
    cpuShares: CpuShares,
    cpuQuotaUs: Math.max(0, CpuQuota === 0 ? fromNanoCpus : CpuQuota),
    memoryBytes: Math.max(0, Memory),
  };
}

/**
 * Parses a timestamp. Returns undefined for the year 1, which the engine reports for events that have not
 * occurred.
 */
function time(text: string): number | undefined {
  const ms = Date.parse(text);
  return Number.isNaN(ms) || ms <= 0 ? undefined : ms;
}

export function imageInfo(info: ImageInspectInfo): ImageInfo {
  return {
    id: info.Id,
    names: info.RepoTags ?? [],
    digests: (info.RepoDigests ?? []).filter((name) => !CACHE_PREFIX.test(name)),
    sizeBytes: info.Size,
    user: info.Config?.User ?? '',
  };
}
