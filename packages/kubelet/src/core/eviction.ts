/**
 * Chooses the pod to evict when the node runs short of a resource. Upstream: `pkg/kubelet/eviction`.
 * Invariants
 *   EVICT-1  critical pods are never chosen
 */
import { bytesOf, podRequests, tolerates } from '@kubelab/api';
import {
  type Measurement,
  type Measurements,
  type Signal,
  type Threshold,
  thresholdAmount,
} from './eviction-thresholds.ts';
import { isStaticPod, mirroredUid } from './static-pod.ts';
import { podContainers, type PodObject } from './types.ts';

export type Pressure = 'MemoryPressure' | 'DiskPressure' | 'PIDPressure';

interface SignalRule {
  readonly pressure: Pressure;
  /** The resource's name in messages. */
  readonly resource: string;
  readonly usage: Exclude<keyof PodUsage, 'containers'>;
}

const RULES: Readonly<Record<Signal, SignalRule>> = {
  'memory.available': { pressure: 'MemoryPressure', resource: 'memory', usage: 'memoryBytes' },
  'nodefs.available': { pressure: 'DiskPressure', resource: 'ephemeral-storage', usage: 'diskBytes' },
  'nodefs.inodesFree': { pressure: 'DiskPressure', resource: 'inodes', usage: 'diskBytes' },
  'imagefs.available': { pressure: 'DiskPressure', resource: 'ephemeral-storage', usage: 'diskBytes' },
  'imagefs.inodesFree': { pressure: 'DiskPressure', resource: 'inodes', usage: 'diskBytes' },
  'pid.available': { pressure: 'PIDPressure', resource: 'pids', usage: 'processCount' },
};

/** The current resource usage of a pod. */
export interface PodUsage {
  readonly memoryBytes: number;
  readonly diskBytes: number;
  readonly processCount: number;
  /** The usage of each container, keyed by name. Volume usage is not attributed to any container. */
  readonly containers: ReadonlyMap<string, { readonly memoryBytes: number; readonly diskBytes: number }>;
}

export interface MetThreshold {
  readonly threshold: Threshold;
  readonly measured: Measurement;
}

export function metThresholds(thresholds: readonly Threshold[], measured: Measurements): MetThreshold[] {
  return thresholds.flatMap((threshold) => {
    const found = measured[threshold.signal];
    return found !== undefined && found.available < thresholdAmount(threshold, found.capacity)
      ? [{ threshold, measured: found }]
      : [];
  });
}

export function pressureOf({ signal }: Threshold): Pressure {
  return RULES[signal].pressure;
}

/**
 * Returns the threshold to act on first. Memory takes priority, because disk space can be reclaimed without
 * evicting pods.
 */
export function mostUrgent(met: readonly MetThreshold[]): MetThreshold | undefined {
  return met.find(({ threshold }) => threshold.signal === 'memory.available') ?? met[0];
}

export function podPriority(pod: PodObject): number {
  return pod.spec.priority ?? 0;
}

const SYSTEM_CRITICAL_PRIORITY = 2_000_000_000;

export function isCritical(pod: PodObject): boolean {
  return podPriority(pod) >= SYSTEM_CRITICAL_PRIORITY || isStaticPod(pod) || mirroredUid(pod) !== undefined;
}

/**
 * Sorts pods in eviction order. Pods that use more than they requested come first, then those with lower
 * priority, then those with the highest usage beyond their request.
 */
export function rankForEviction(
  pods: readonly PodObject[],
  signal: Signal,
  usageOf: (pod: PodObject) => PodUsage,
): PodObject[] {
  const { usage, resource } = RULES[signal];
  const beyondRequest = (pod: PodObject) => usageOf(pod)[usage] - (podRequests(pod)[resource] ?? 0);
  return pods
    .filter((pod) => !isCritical(pod)) // EVICT-1
    .toSorted(
      (a, b) =>
        Number(beyondRequest(b) > 0) - Number(beyondRequest(a) > 0) ||
        podPriority(a) - podPriority(b) ||
        beyondRequest(b) - beyondRequest(a),
    );
}

/** Returns the resource name to use in events and messages. */
export function resourceOf({ signal }: Threshold): string {
  return RULES[signal].resource;
}

/**
 * Builds the eviction message, which lists the containers that use more than their requests. It uses
 * upstream's wording, because alerts may match it.
 */
export function evictionMessage(
  pod: PodObject,
  { threshold, measured }: MetThreshold,
  { containers }: PodUsage,
): string {
  const { resource, usage } = RULES[threshold.signal];
  const wanted = quantity(thresholdAmount(threshold, measured.capacity));
  const greedy = podContainers(pod).flatMap(({ spec: { name, resources } }) => {
    const used = usage === 'processCount' ? undefined : containers.get(name)?.[usage];
    const request = resources?.requests?.[resource] ?? 0;
    return used === undefined || resource === 'inodes' || used <= bytesOf(request)
      ? []
      : [
          `Container ${name} was using ${quantity(used)}, request is ${request}, ` +
            `has larger consumption of ${resource}. `,
        ];
  });
  return (
    `The node was low on resource: ${resource}. ` +
    `Threshold quantity: ${wanted}, available: ${quantity(measured.available)}. ` +
    greedy.join('')
  );
}

/** Formats `104857600` as `100Mi`, and other numbers in Ki or without a unit. */
export function quantity(amount: number): string {
  const whole = Math.round(amount);
  for (const [unit, size] of [
    ['Gi', 2 ** 30],
    ['Mi', 2 ** 20],
    ['Ki', 2 ** 10],
  ] as const) {
    if (whole >= size && whole % size === 0) return `${whole / size}${unit}`;
  }
  return whole >= 2 ** 20 ? `${Math.floor(whole / 2 ** 10)}Ki` : String(whole);
}

/** Returns why a node under resource pressure rejects the pod, or undefined if the pod is accepted. */
export function pressureRefusal(
  pod: PodObject,
  pressures: ReadonlySet<Pressure>,
  isBestEffort: boolean,
): string | undefined {
  if (pressures.size === 0 || isCritical(pod)) return undefined;
  const isMemoryOnly = pressures.size === 1 && pressures.has('MemoryPressure');
  const taint = { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' };
  const isTolerated = (pod.spec.tolerations ?? []).some((toleration) => tolerates(toleration, taint));
  if (isMemoryOnly && (!isBestEffort || isTolerated)) return undefined;
  return `The node had condition: [${[...pressures].join(' ')}]. `;
}
