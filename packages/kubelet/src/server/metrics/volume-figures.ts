import type { Clock, MetricFamily, MetricSample } from '@kubelab/component-base';
import type { PodObject } from '../../core/types.ts';
import type { UsageFigures, VolumeUsage } from '../../volumes/volume-usage.ts';

/** The minimum interval between calls to a CSI driver, as in upstream. */
const FRESH_MS = 60_000;

export interface VolumeFiguresDeps {
  readonly clock: Clock;
  /** The current usage of a pod's volumes. */
  volumeUsage(pod: PodObject): Promise<readonly VolumeUsage[]>;
}

interface Measured {
  readonly atMs: number;
  readonly volumes: Promise<readonly VolumeUsage[]>;
}

/** Collects volume usage for `/stats/summary` and the `kubelet_volume_stats_…` metrics. */
export class VolumeFigures {
  readonly #deps: VolumeFiguresDeps;
  #measured: ReadonlyMap<string, Measured> = new Map();

  constructor(deps: VolumeFiguresDeps) {
    this.#deps = deps;
  }

  /** Returns the volume usage of each pod, keyed by pod uid. */
  async of(
    pods: readonly PodObject[],
  ): Promise<ReadonlyMap<string, { readonly atMs: number; readonly volumes: readonly VolumeUsage[] }>> {
    const now = this.#deps.clock.now();
    const measured = new Map(
      pods.map((pod) => {
        const { uid } = pod.metadata;
        const before = this.#measured.get(uid);
        const isFresh = before !== undefined && now - before.atMs < FRESH_MS;
        return [uid, isFresh ? before : { atMs: now, volumes: this.#deps.volumeUsage(pod) }] as const;
      }),
    );
    this.#measured = measured;
    return new Map(
      await Promise.all(
        [...measured].map(
          async ([uid, { atMs, volumes }]) => [uid, { atMs, volumes: await volumes }] as const,
        ),
      ),
    );
  }

  async families(pods: readonly PodObject[]): Promise<MetricFamily[]> {
    const found = await this.of(pods);
    // Deduplicate by claim, because pods that share a claim report the same volume.
    const claims = new Map<
      string,
      { readonly labels: Record<string, string>; readonly volume: VolumeUsage }
    >();
    for (const { metadata } of pods)
      for (const volume of found.get(metadata.uid)?.volumes ?? []) {
        if (volume.claim === undefined) continue;
        const { namespace = '' } = metadata;
        const labels = { namespace, persistentvolumeclaim: volume.claim };
        claims.set(`${namespace}/${volume.claim}`, { labels, volume });
      }
    const families = FAMILIES.map(({ name, help, field }) => ({
      name: `kubelet_volume_stats_${name}`,
      help,
      type: 'gauge' as const,
      samples: [...claims.values()].flatMap(({ labels, volume }): MetricSample[] => {
        const value = volume[field];
        return value === undefined ? [] : [{ labels, value: Number(value) }];
      }),
    }));
    return families.filter(({ samples }) => samples.length > 0);
  }
}

const FAMILIES: readonly { name: string; help: string; field: keyof UsageFigures }[] = [
  { name: 'capacity_bytes', help: 'Capacity in bytes of the volume', field: 'capacityBytes' },
  { name: 'available_bytes', help: 'Number of available bytes in the volume', field: 'availableBytes' },
  { name: 'used_bytes', help: 'Number of used bytes in the volume', field: 'usedBytes' },
  { name: 'inodes', help: 'Maximum number of inodes in the volume', field: 'inodes' },
  { name: 'inodes_free', help: 'Number of free inodes in the volume', field: 'inodesFree' },
  { name: 'inodes_used', help: 'Number of used inodes in the volume', field: 'inodesUsed' },
  {
    name: 'health_status_abnormal',
    help: 'Abnormal volume health status. The count is either 1 or 0. 1 indicates the volume is unhealthy, 0 indicates volume is healthy',
    field: 'isAbnormal',
  },
];
