/** Measures a pod's resource usage for eviction decisions. */
import { harmless } from '@kubelab/component-base/errors';
import type { PodUsage } from '../core/eviction.ts';
import type { LocalUsage } from '../core/eviction-for-storage.ts';
import type { Runtime } from '../core/runtime.ts';
import type { PodObject } from '../core/types.ts';
import type { VolumeManager } from '../volumes/volume-manager.ts';

interface UsageSources {
  readonly runtime: Runtime;
  readonly volumes: VolumeManager;
}

const ifUnknown = harmless('usage that is unknown in this pass is no reason to evict the pod');

export async function podUsage(sources: UsageSources, pod: PodObject): Promise<PodUsage> {
  const { runtime } = sources;
  const running = await runningOf(runtime, pod);
  const stats = await Promise.all(running.map(({ id }) => runtime.containerStats(id).catch(ifUnknown)));
  const { volumeBytes, containerBytes } = await localUsage(sources, pod);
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

export async function localUsage({ runtime, volumes }: UsageSources, pod: PodObject): Promise<LocalUsage> {
  const sizes = (await runningOf(runtime, pod)).map(
    async ({ id, name }) => [name, (await runtime.containerDiskBytes(id).catch(ifUnknown)) ?? 0] as const,
  );
  return { volumeBytes: await volumes.emptyDirUsage(pod), containerBytes: new Map(await Promise.all(sizes)) };
}

async function runningOf(runtime: Runtime, pod: PodObject) {
  const { containers } = await runtime.listPods(pod.metadata.uid);
  return containers.filter(({ state }) => state === 'running');
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}
