import { rfc3339 } from '@kubelab/component-base';
import { podCgroupSettings } from '../../core/pod-cgroup.ts';
import { limitOf } from '../../core/resources.ts';
import type { ContainerDiskUsage, FileUsage } from '../../core/runtime.ts';
import { processSignal } from '../../node/node-signals.ts';
import { diskFigures } from '../../volumes/volume-usage.ts';
import { type PodFigures, podSample, sumOf } from './figures.ts';
import type { Sample } from './sampler.ts';
import type { VolumeFigures } from './volume-figures.ts';

export interface NodeFigures {
  readonly name: string;
  readonly startedAtMs: number;
  readonly sample: Sample | undefined;
  /** The node's declared memory capacity. */
  readonly memoryBytes: number;
  /** A folder on the pods' disk. It is used to measure that disk. */
  readonly rootDir: string;
  /** Each container's disk usage, excluding volumes, by container ID. Undefined on a hollow node. */
  readonly files: ReadonlyMap<string, ContainerDiskUsage> | undefined;
  readonly nowMs: number;
}

/** Builds the `/stats/summary` response in upstream's format (`k8s.io/kubelet/pkg/apis/stats/v1alpha1`). */
export async function statsSummary(
  node: NodeFigures,
  pods: readonly PodFigures[],
  volumes: Awaited<ReturnType<VolumeFigures['of']>>,
) {
  const found = await diskFigures(node.rootDir);
  const disk = found && { time: rfc3339(node.nowMs), ...found };
  const size = { cpuMillis: Number.POSITIVE_INFINITY, memoryBytes: node.memoryBytes };
  const onDisk = (used: FileUsage | undefined) =>
    disk && used && { ...disk, usedBytes: used.usedBytes, inodesUsed: used.inodesUsed };

  return {
    node: {
      nodeName: node.name,
      startTime: rfc3339(node.startedAtMs),
      ...usage(node.sample, node.memoryBytes),
      ...network(node.sample),
      ...(disk === undefined ? {} : { fs: disk, runtime: { imageFs: disk, containerFs: disk } }),
      ...(node.files && (await systemStats(node, pods))),
    },
    pods: pods.map(({ pod, containers }) => {
      const { name, namespace, uid } = pod.metadata;
      const sum = podSample(containers);
      const files = containers.flatMap(({ id }) => Object.values<FileUsage>({ ...node.files?.get(id) }));
      const processCount = total(containers.map(({ sample }) => sample.threadGroupCount));
      return {
        podRef: { name, namespace, uid },
        startTime: pod.status?.startTime,
        containers: containers.map((one) => ({
          name: one.name,
          startTime: rfc3339(one.startedAtMs),
          ...usage(one.sample, limitOf(pod, one.spec, 'memory')),
          rootfs: onDisk(node.files?.get(one.id)?.rootfs),
          logs: onDisk(node.files?.get(one.id)?.logs),
        })),
        ...usage(sum, podCgroupSettings(pod, size).memoryBytes ?? 0),
        // A hostNetwork pod has no network counters of its own.
        ...(pod.spec.hostNetwork === true ? {} : network(sum)),
        ...volumeStats(pod, volumes.get(uid)),
        'ephemeral-storage': onDisk(totalUsage([...files, ...localVolumes(pod, volumes.get(uid))])),
        ...(sum && processCount !== undefined && { process_stats: { process_count: processCount } }),
      };
    }),
  };
}

/** Returns the node's process IDs, and the usage of its pods and of the kubelet's process. */
async function systemStats({ startedAtMs, nowMs, memoryBytes }: NodeFigures, pods: readonly PodFigures[]) {
  const [startTime, time] = [rfc3339(startedAtMs), rfc3339(nowMs)];
  const pids = await processSignal();
  const samples = pods.flatMap(({ containers }) => containers.map(({ sample }) => sample));
  const { userCPUTime, systemCPUTime, minorPageFault, majorPageFault } = process.resourceUsage();

  return {
    rlimit: pids && { time, maxpid: pids.capacity, curproc: pids.capacity - pids.available },
    systemContainers: [
      { name: 'pods', startTime, ...usage(sumOf(samples), memoryBytes) },
      {
        name: 'kubelet',
        startTime,
        cpu: { time, usageCoreNanoSeconds: (userCPUTime + systemCPUTime) * 1000 },
        memory: {
          time,
          rssBytes: process.memoryUsage.rss(),
          pageFaults: minorPageFault + majorPageFault,
          majorPageFaults: majorPageFault,
        },
      },
    ],
  };
}

/** Adds up the values, or returns undefined if one of them is unknown. */
function total(values: readonly (number | undefined)[]): number | undefined {
  return values.includes(undefined) ? undefined : values.reduce<number>((sum, value = 0) => sum + value, 0);
}

function totalUsage(parts: readonly FileUsage[]): FileUsage {
  return {
    usedBytes: parts.reduce((sum, { usedBytes }) => sum + usedBytes, 0),
    inodesUsed: parts.length === 0 ? undefined : total(parts.map(({ inodesUsed }) => inodesUsed)),
  };
}

type VolumesOfPod = ReturnType<Awaited<ReturnType<VolumeFigures['of']>>['get']>;

/** `limitBytes` is the memory limit, or 0 if there is none. */
function usage(sample: Sample | undefined, limitBytes: number) {
  if (sample === undefined) return {};
  const time = rfc3339(sample.atMs);
  const { usageNanoCores, workingSetBytes, pressure } = sample;
  return {
    cpu: {
      time,
      ...(usageNanoCores === undefined ? {} : { usageNanoCores }),
      usageCoreNanoSeconds: sample.cpuNanoseconds,
      ...(pressure && { psi: pressure.cpu }),
    },
    memory: {
      time,
      ...(limitBytes === 0 ? {} : { availableBytes: Math.max(0, limitBytes - workingSetBytes) }),
      usageBytes: sample.memoryBytes,
      workingSetBytes,
      rssBytes: sample.rssBytes,
      pageFaults: sample.pageFaults,
      majorPageFaults: sample.majorPageFaults,
      ...(pressure && { psi: pressure.memory }),
    },
    ...(pressure && { io: { time, psi: pressure.io } }),
  };
}

function network(sample: Sample | undefined) {
  const interfaces = (sample?.network ?? []).map(({ name, rxBytes, rxErrors, txBytes, txErrors }) => ({
    name,
    rxBytes,
    rxErrors,
    txBytes,
    txErrors,
  }));
  const [first] = interfaces;
  if (sample === undefined || first === undefined) return {};
  return { network: { time: rfc3339(sample.atMs), ...first, interfaces } };
}

/** Returns the usage of the pod's disk-backed emptyDir volumes, whose inodes are not counted. */
function localVolumes({ spec }: PodFigures['pod'], found: VolumesOfPod): FileUsage[] {
  const isLocal = (name: string) =>
    spec.volumes?.some(
      ({ name: own, emptyDir }) => own === name && emptyDir !== undefined && emptyDir.medium !== 'Memory',
    );
  return (found?.volumes ?? []).flatMap(({ name, usedBytes = 0 }) => (isLocal(name) ? [{ usedBytes }] : []));
}

function volumeStats({ metadata }: PodFigures['pod'], found: VolumesOfPod) {
  if (found === undefined || found.volumes.length === 0) return {};
  return {
    volume: found.volumes.map(({ claim, ...figures }) => ({
      time: rfc3339(found.atMs),
      ...figures,
      ...(claim === undefined ? {} : { pvcRef: { name: claim, namespace: metadata.namespace } }),
    })),
  };
}
