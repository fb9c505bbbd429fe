import { type Clock, gauge, type Metric, type Metrics } from '@kubelab/component-base';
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

  async collect(scrape: Metrics, pods: readonly PodObject[]): Promise<void> {
    const found = await this.of(pods);
    for (const { metadata } of pods)
      for (const volume of found.get(metadata.uid)?.volumes ?? []) {
        if (volume.claim === undefined) continue;
        const labels = { namespace: metadata.namespace ?? '', persistentvolumeclaim: volume.claim };
        for (const [field, metric] of STATS)
          if (volume[field] !== undefined) scrape.set(metric, labels, volume[field]);
      }
  }
}

const CLAIM = ['namespace', 'persistentvolumeclaim'] as const;
const STATS: readonly (readonly [keyof UsageFigures, Metric<'gauge', (typeof CLAIM)[number]>])[] = [
  ['capacityBytes', gauge('kubelet_volume_stats_capacity_bytes', "The volume's capacity.", CLAIM)],
  ['availableBytes', gauge('kubelet_volume_stats_available_bytes', 'Available bytes.', CLAIM)],
  ['usedBytes', gauge('kubelet_volume_stats_used_bytes', 'Used bytes.', CLAIM)],
  ['inodes', gauge('kubelet_volume_stats_inodes', 'The maximum number of inodes.', CLAIM)],
  ['inodesFree', gauge('kubelet_volume_stats_inodes_free', 'Free inodes.', CLAIM)],
  ['inodesUsed', gauge('kubelet_volume_stats_inodes_used', 'Used inodes.', CLAIM)],
];
