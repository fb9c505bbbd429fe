import { rfc3339 } from '@kubelab/component-base';
import { type PodFigures, sumOf } from './figures.ts';
import { diskFigures } from '../../volumes/volume-usage.ts';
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
  /** Each container's disk usage in bytes, excluding volumes, keyed by container ID. */
  readonly fileBytes: ReadonlyMap<string, number>;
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
  const filesOf = (usedBytes: number | undefined) =>
    disk === undefined || usedBytes === undefined ? undefined : { ...disk, usedBytes, inodesUsed: undefined };
  return {
    node: {
      nodeName: node.name,
      startTime: rfc3339(node.startedAtMs),
      ...usage(node.sample, node.memoryBytes),
      ...network(node.sample),
      ...(disk === undefined ? {} : { fs: disk, runtime: { imageFs: disk } }),
    },
    pods: pods.map(({ pod, containers }) => {
      const { name, namespace, uid } = pod.metadata;
      const sum = sumOf(containers.map(({ sample }) => sample));
      return {
        podRef: { name, namespace, uid },
        startTime: pod.status?.startTime,
        containers: containers.map((one) => ({
          name: one.name,
          startTime: rfc3339(one.startedAtMs),
          ...usage(one.sample),
          rootfs: filesOf(node.fileBytes.get(one.id)),
        })),
        ...usage(sum),
        // A hostNetwork pod has no network counters of its own.
        ...(pod.spec.hostNetwork === true ? {} : network(sum)),
        ...volumeStats(pod, volumes.get(uid)),
        'ephemeral-storage': filesOf(
          containers.reduce(
            (sum, { id }) => sum + (node.fileBytes.get(id) ?? 0),
            localBytes(pod, volumes.get(uid)),
          ),
        ),
      };
    }),
  };
}

type VolumesOfPod = ReturnType<Awaited<ReturnType<VolumeFigures['of']>>['get']>;

function usage(sample: Sample | undefined, memoryBytes?: number) {
  if (sample === undefined) return {};
  const time = rfc3339(sample.atMs);
  const { usageNanoCores, workingSetBytes } = sample;
  return {
    cpu: {
      time,
      ...(usageNanoCores === undefined ? {} : { usageNanoCores }),
      usageCoreNanoSeconds: sample.cpuNanoseconds,
    },
    memory: {
      time,
      ...(memoryBytes === undefined ? {} : { availableBytes: Math.max(0, memoryBytes - workingSetBytes) }),
      usageBytes: sample.memoryBytes,
      workingSetBytes,
      rssBytes: sample.rssBytes,
      pageFaults: sample.pageFaults,
      majorPageFaults: sample.majorPageFaults,
    },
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

/** Returns the bytes used by the pod's disk-backed emptyDir volumes. */
function localBytes({ spec }: PodFigures['pod'], found: VolumesOfPod): number {
  const isLocal = (name: string) =>
    spec.volumes?.some(
      ({ name: own, emptyDir }) => own === name && emptyDir !== undefined && emptyDir.medium !== 'Memory',
    );
  return (found?.volumes ?? []).reduce(
    (sum, { name, usedBytes = 0 }) => sum + (isLocal(name) === true ? usedBytes : 0),
    0,
  );
}

function volumeStats({ metadata }: PodFigures['pod'], found: VolumesOfPod) {
  if (found === undefined || found.volumes.length === 0) return {};
  return {
    volume: found.volumes.map(({ claim, isAbnormal, ...figures }) => ({
      time: rfc3339(found.atMs),
      ...figures,
      ...(claim === undefined ? {} : { pvcRef: { name: claim, namespace: metadata.namespace } }),
      ...(isAbnormal === undefined ? {} : { volumeHealthStats: { abnormal: isAbnormal } }),
    })),
  };
}
