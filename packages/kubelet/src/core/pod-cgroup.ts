/**
 * The cgroups of pods and of their QoS classes. Upstream: `cm/helpers_linux.go` and
 * `cm/qos_container_manager_linux.go`.
 */
import { podLimits, podQosClass, podRequests } from '@kubelab/api';
import { type MemoryFiles, podMemoryFiles } from './memory-controls.ts';
import { cpuQuota, cpuShares, limitOf, type NodeSize } from './resources.ts';
import { CPU_PERIOD_US } from './runtime.ts';
import type { PodObject } from './types.ts';

export type CgroupVersion = 1 | 2;

/** The settings of a cgroup. A missing limit means unlimited. */
export interface CgroupSettings {
  readonly cpuShares: number;
  readonly cpuQuotaUs?: number | undefined;
  readonly cpuPeriodUs?: number | undefined;
  readonly memoryBytes?: number | undefined;
  /** Further files, which only cgroup v2 has. */
  readonly memoryFiles?: MemoryFiles;
  /** Unlike the other limits, a missing one is left as it is. */
  readonly pids?: number | undefined;
}

/**
 * The number of processes and threads that a node's pods may have together. Kubernetes has no such limit by
 * default, but its nodes do not share their process IDs with the user's desktop. The limit leaves out the
 * kubelet and the runtime, which need new threads to stop a pod.
 */
export const NODE_PIDS = 8192;

/** The folders of the QoS classes. Guaranteed pods are directly in `kubepods`. */
export const QOS_FOLDERS = { Guaranteed: '', Burstable: '/burstable', BestEffort: '/besteffort' } as const;

/** Returns the limit of the whole pod. There is one if the pod sets it, or if all of its containers do. */
export function podLimit(pod: PodObject, name: 'cpu' | 'memory'): number | undefined {
  const all = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])];
  if (all.some((container) => limitOf(pod, container, name) === 0)) return undefined;
  return podLimits(pod)[name] || undefined;
}

export function podCgroupSettings(pod: PodObject, node: NodeSize, hasExclusiveCpus = false): CgroupSettings {
  const [cpu, memory] = [podLimit(pod, 'cpu'), podLimit(pod, 'memory')];
  return {
    cpuShares: cpuShares(podRequests(pod)['cpu'] ?? 0),
    ...(cpu === undefined || hasExclusiveCpus ? {} : cpuQuota(cpu, node)),
    ...(node.memoryControls && { memoryFiles: podMemoryFiles(pod, node.memoryControls) }),
    ...(memory === undefined ? {} : { memoryBytes: memory }),
  };
}

/** Returns settings whose limits are high enough for the containers both before and after a resize. */
export function widest(before: CgroupSettings, after: CgroupSettings): CgroupSettings {
  const larger = (a: number | undefined, b: number | undefined) =>
    a === undefined || b === undefined ? undefined : Math.max(a, b);
  return {
    cpuShares: after.cpuShares,
    cpuQuotaUs: larger(before.cpuQuotaUs, after.cpuQuotaUs),
    cpuPeriodUs: after.cpuPeriodUs,
    memoryBytes: larger(before.memoryBytes, after.memoryBytes),
  };
}

/**
 * Returns the settings for the Burstable cgroup, whose CPU weight is based on the sum of its pods' CPU
 * requests.
 */
export function burstableSettings(pods: readonly PodObject[]): CgroupSettings {
  const millis = pods
    .filter((pod) => podQosClass(pod) === 'Burstable')
    .reduce((sum, pod) => sum + (podRequests(pod)['cpu'] ?? 0), 0);
  return { cpuShares: cpuShares(millis) };
}

/** BestEffort pods only get idle CPU time. */
export const BEST_EFFORT_SETTINGS: CgroupSettings = { cpuShares: cpuShares(0) };

/**
 * Returns the cgroup files to write, with their values. Paths are relative to the cgroup root, and with
 * cgroup v1 they start with the hierarchy's name.
 */
export function cgroupFiles(
  {
    cpuShares: shares,
    cpuQuotaUs,
    cpuPeriodUs = CPU_PERIOD_US,
    memoryBytes,
    memoryFiles = {},
    pids,
  }: CgroupSettings,
  cgroup: string,
  version: CgroupVersion,
): readonly (readonly [file: string, value: string])[] {
  const ofPids = (folder: string) =>
    pids === undefined ? [] : [[`${folder}/pids.max`, String(pids)] as const];
  if (version === 1)
    return [
      [`cpu${cgroup}/cpu.shares`, String(shares)],
      [`cpu${cgroup}/cpu.cfs_period_us`, String(cpuPeriodUs)],
      [`cpu${cgroup}/cpu.cfs_quota_us`, String(cpuQuotaUs ?? -1)],
      [`memory${cgroup}/memory.limit_in_bytes`, String(memoryBytes ?? -1)],
      ...ofPids(`pids${cgroup}`),
    ];
  const folder = cgroup.slice(1);
  return [
    [`${folder}/cpu.weight`, String(cpuWeight(shares))],
    [`${folder}/cpu.max`, `${cpuQuotaUs ?? 'max'} ${cpuPeriodUs}`],
    [`${folder}/memory.max`, String(memoryBytes ?? 'max')],
    ...Object.entries(memoryFiles).map(([name, value]) => [`${folder}/${name}`, value] as const),
    ...ofPids(folder),
  ];
}

/** Converts cgroup v1 shares (2 to 262144) to a cgroup v2 weight (1 to 10000), as container runtimes do. */
function cpuWeight(shares: number): number {
  return 1 + Math.floor(((Math.min(262_144, shares) - 2) * 9999) / 262_142);
}
