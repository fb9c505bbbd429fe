/** Keeps the node usable: measures resources, evicts pods, and removes images and containers that are not needed. */
import { bytesOf, Node } from '@kubelab/api';
import type { EventRecorder } from '@kubelab/client';
import type { Clock, Logger } from '@kubelab/component-base';
import type { PodUsage } from '../core/eviction.ts';
import type { Measurement, Threshold } from '../core/eviction-thresholds.ts';
import type { ImageGcPolicy } from '../core/garbage.ts';
import type { LocalUsage } from '../core/eviction-for-storage.ts';
import type { NodeObject, PodObject } from '../core/types.ts';
import type { Runtime } from '../runtime/types.ts';
import type { VolumeManager } from '../volumes/volume-manager.ts';
import { EvictionManager } from './eviction-manager.ts';
import { GarbageCollector } from './garbage-collector.ts';
import { diskSignals, nodeSignals } from './node-signals.ts';

export interface NodeMaintenanceSettings {
  readonly thresholds: readonly Threshold[];
  readonly pressureTransitionMs: number;
  readonly softGraceSeconds: number;
  readonly imageGc: ImageGcPolicy;
  readonly deadContainersMax: number;
}

/** No evictions and no garbage collection, for nodes without processes and for tests. */
export const NO_NODE_MAINTENANCE: NodeMaintenanceSettings = {
  thresholds: [],
  pressureTransitionMs: 0,
  softGraceSeconds: 0,
  imageGc: { highShare: 1, lowShare: 1, minAgeMs: 0, maxAgeMs: 0 },
  deadContainersMax: -1,
};

export interface NodeMaintenanceOptions {
  readonly settings: NodeMaintenanceSettings;
  readonly clock: Clock;
  readonly log: Logger;
  readonly runtime: Runtime;
  readonly volumes: () => VolumeManager;
  readonly events: EventRecorder;
  readonly rootDir: string;
  readonly capacity: Readonly<Record<string, string>>;
  node(): NodeObject | undefined;
  pods(): readonly PodObject[];
  evict(pod: PodObject, message: string, graceSeconds: number): void;
  onPressure(): void;
}

const MEASURE_MS = 10_000;
const COLLECT_MS = 60_000;

export interface NodeMaintenance {
  readonly evictions: EvictionManager;
  run(signal: AbortSignal): Promise<void>;
}

export function nodeMaintenance(options: NodeMaintenanceOptions): NodeMaintenance {
  const { settings, clock, log, runtime, rootDir, events } = options;
  const nodeEvent = (reason: string, message: string) => {
    const node = options.node();
    if (node === undefined) return;
    const about = { apiVersion: 'v1', kind: Node.kind, metadata: node.metadata };
    events.event(about, 'Warning', reason, message);
  };
  const imageDisk = async (): Promise<Measurement | undefined> =>
    (await diskSignals((await runtime.imagePath()) ?? rootDir))?.bytes;
  const garbage = new GarbageCollector({
    runtime,
    clock,
    log,
    images: settings.imageGc,
    deadContainersMax: settings.deadContainersMax,
    intervalMs: COLLECT_MS,
    imageDisk,
    nodeEvent,
  });
  const evictions = new EvictionManager({
    clock,
    log,
    thresholds: settings.thresholds,
    intervalMs: MEASURE_MS,
    transitionMs: settings.pressureTransitionMs,
    softGraceSeconds: settings.softGraceSeconds,
    measure: () =>
      nodeSignals({
        rootDir,
        memoryBytes: bytesOf(options.capacity['memory'] ?? 0),
        nodeStats: () => runtime.nodeStats(),
        imagePath: () => runtime.imagePath(),
      }),
    pods: () => options.pods(),
    usageOf,
    localUsageOf,
    reclaimDisk: () => garbage.reclaim(),
    evict: (pod, message, graceSeconds) => options.evict(pod, message, graceSeconds),
    onPressure: () => options.onPressure(),
    nodeEvent,
  });
  return {
    evictions,
    async run(signal) {
      // Pods without processes need none of this.
      if (!runtime.isHollow) await Promise.all([evictions.run(signal), garbage.run(signal)]);
    },
  };

  async function runningOf(pod: PodObject) {
    const { containers } = await runtime.listPods(pod.metadata.uid);
    return containers.filter(({ state }) => state === 'running');
  }

  async function usageOf(pod: PodObject): Promise<PodUsage> {
    const running = await runningOf(pod);
    const stats = await Promise.all(
      running.map(({ id }) => runtime.containerStats(id).catch(() => undefined)),
    );
    const { volumeBytes, containerBytes } = await localUsageOf(pod);
    return {
      memoryBytes: sum(stats.map((entry) => entry?.workingSetBytes ?? 0)),
      processCount: sum(stats.map((entry) => entry?.processCount ?? 0)),
      diskBytes: sum([...volumeBytes.values(), ...containerBytes.values()]),
      containers: new Map(
        running.map(({ name }, i) => [
          name,
          { memoryBytes: stats[i]?.workingSetBytes ?? 0, diskBytes: containerBytes.get(name) ?? 0 },
        ]),
      ),
    };
  }

  async function localUsageOf(pod: PodObject): Promise<LocalUsage> {
    const running = await runningOf(pod);
    const sizes = running.map(
      async ({ id, name }) => [name, await runtime.containerDiskBytes(id).catch(() => 0)] as const,
    );
    return {
      volumeBytes: await options.volumes().emptyDirUsage(pod),
      containerBytes: new Map(await Promise.all(sizes)),
    };
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
