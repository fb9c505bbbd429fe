import { parseQuantity } from '@kubelab/api';
import type { ContainerStats } from '../../core/runtime.ts';
import { type ContainerSpec, type PodObject, podContainers } from '../../core/types.ts';
import type { Sample, StatsSampler } from './sampler.ts';

export interface ContainerFigures {
  readonly name: string;
  readonly id: string;
  readonly image: string;
  readonly startedAtMs: number;
  readonly sample: Sample;
  readonly spec: ContainerSpec;
}

export interface PodFigures {
  readonly pod: PodObject;
  readonly containers: readonly ContainerFigures[];
}

/** Returns the IDs of all containers that the pod statuses report as running. */
export function runningIds(pods: readonly PodObject[]): string[] {
  return pods
    .flatMap(({ status }) => status?.containerStatuses ?? [])
    .flatMap(({ state, containerID }) =>
      state?.running === undefined || containerID === undefined ? [] : [runtimeId(containerID)],
    );
}

/** Removes the scheme from `docker://abc`. */
function runtimeId(containerId: string): string {
  return containerId.replace(/^[^:]*:\/\//, '');
}

/**
 * Returns resource usage samples for each pod's running containers. Without a sampler, usage is simulated
 * from their resource requests.
 */
export function podFigures(
  pods: readonly PodObject[],
  sampler: StatsSampler | undefined,
  nowMs: number,
): PodFigures[] {
  return pods.map((pod) => {
    const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
    const statuses = new Map([...initContainerStatuses, ...containerStatuses].map((one) => [one.name, one]));
    const containers = podContainers(pod).flatMap(({ spec }): ContainerFigures[] => {
      const status = statuses.get(spec.name);
      const startedAt = status?.state?.running?.startedAt;
      if (status?.containerID === undefined || startedAt === undefined) return [];
      const startedAtMs = Date.parse(startedAt);
      const id = runtimeId(status.containerID);
      const sample =
        sampler === undefined
          ? declaredSample(spec, startedAtMs, nowMs)
          : sinceStart(sampler.container(id), startedAtMs);
      return sample === undefined
        ? []
        : [{ name: spec.name, id, image: status.image, startedAtMs, sample, spec }];
    });
    return { pod, containers };
  });
}

/** Until a container has two samples, its CPU usage is averaged over its whole lifetime. */
function sinceStart(sample: Sample | undefined, startedAtMs: number): Sample | undefined {
  if (sample === undefined || sample.usageNanoCores !== undefined) return sample;
  const windowMs = Math.max(1000, sample.atMs - startedAtMs);
  return { ...sample, usageNanoCores: Math.round(sample.cpuNanoseconds / (windowMs / 1000)), windowMs };
}

const DECLARED_CPU = '1m';
const DECLARED_MEMORY = '8Mi';

/**
 * Simulates the usage of a hollow container, so that dashboards and autoscalers have data. The usage equals
 * the container's requests, or is close to zero if it has none.
 */
export function declaredSample(spec: ContainerSpec, startedAtMs: number, nowMs: number): Sample {
  const { requests } = spec.resources ?? {};
  const nanoCores = Number(parseQuantity(requests?.['cpu'] ?? DECLARED_CPU).nanos);
  const memoryBytes = Number(parseQuantity(requests?.['memory'] ?? DECLARED_MEMORY).nanos / 1_000_000_000n);
  const windowMs = Math.max(1000, nowMs - startedAtMs);
  const cpuNanoseconds = Math.round(nanoCores * (windowMs / 1000));
  return {
    ...NOTHING,
    atMs: nowMs,
    cpuNanoseconds,
    userNanoseconds: cpuNanoseconds,
    memoryBytes,
    workingSetBytes: memoryBytes,
    rssBytes: memoryBytes,
    usageNanoCores: nanoCores,
    windowMs,
  };
}

const NOTHING: Sample = {
  atMs: 0,
  cpuNanoseconds: 0,
  userNanoseconds: 0,
  systemNanoseconds: 0,
  periods: 0,
  throttledPeriods: 0,
  throttledNanoseconds: 0,
  memoryBytes: 0,
  workingSetBytes: 0,
  rssBytes: 0,
  cacheBytes: 0,
  pageFaults: 0,
  majorPageFaults: 0,
  network: [],
  usageNanoCores: 0,
  windowMs: 0,
};

const SUMMED = [
  'cpuNanoseconds',
  'userNanoseconds',
  'systemNanoseconds',
  'memoryBytes',
  'workingSetBytes',
  'rssBytes',
  'cacheBytes',
  'pageFaults',
  'majorPageFaults',
] as const satisfies readonly (keyof ContainerStats)[];

/** Returns the sum of a pod's containers, with the figures that only the pod's own cgroup has. */
export function podSample(containers: readonly ContainerFigures[]): Sample | undefined {
  const sum = sumOf(containers.map(({ sample }) => sample));
  const { podThrottling, podPressure } = containers[0]?.sample ?? {};
  return sum && { ...sum, ...podThrottling, pressure: podPressure };
}

/**
 * Sums the samples of a pod's containers. Network counters are not added up, because the containers share one
 * network. Without samples, returns a zero sample with the time `emptyAtMs`, or undefined if `emptyAtMs` is
 * not given.
 */
export function sumOf(samples: readonly Sample[], emptyAtMs?: number): Sample | undefined {
  const [first] = samples;
  if (first === undefined) return emptyAtMs === undefined ? undefined : { ...NOTHING, atMs: emptyAtMs };
  const sum = Object.fromEntries(
    SUMMED.map((name) => [name, samples.reduce((total, sample) => total + sample[name], 0)]),
  ) as Pick<Sample, (typeof SUMMED)[number]>;
  return {
    ...NOTHING,
    ...sum,
    atMs: first.atMs,
    network: first.network,
    usageNanoCores: samples.reduce((total, { usageNanoCores = 0 }) => total + usageNanoCores, 0),
    windowMs: Math.min(...samples.map(({ windowMs }) => windowMs)),
  };
}
