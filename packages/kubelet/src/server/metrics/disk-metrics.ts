import { statfs } from 'node:fs/promises';
import { gauge, type Metrics } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../../context.ts';
import { type ContainerDiskUsage, totalBytes } from '../../core/runtime.ts';
import type { PodFigures } from './figures.ts';
import { containerLabels } from './prometheus.ts';

/**
 * How long disk usage is cached, as in cAdvisor. Measuring a container's files takes longer than reading its
 * other statistics.
 */
const FRESH_MS = 60_000;

const ON_DEVICE = ['container', 'id', 'image', 'name', 'device', 'namespace', 'pod'] as const;
const USAGE = gauge(
  'container_fs_usage_bytes',
  "The size of the container's own files and its log.",
  ON_DEVICE,
);
const LIMIT = gauge('container_fs_limit_bytes', 'The size of the file system.', ON_DEVICE);

type DiskDeps = Pick<KubeletContext, 'runtime' | 'clock'> & { readonly rootDir: string };

/**
 * Provides the `container_fs_…` metrics: the size of each container's files (excluding volumes), and the size
 * of the disk.
 */
export class DiskMetrics {
  readonly #deps: DiskDeps;
  #usage: ReadonlyMap<string, ContainerDiskUsage> = new Map();
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: DiskDeps) {
    this.#deps = deps;
  }

  /** Returns each container's disk usage, excluding volumes, keyed by container ID. */
  async usage(pods: readonly PodFigures[]): Promise<ReadonlyMap<string, ContainerDiskUsage>> {
    const { clock, runtime } = this.#deps;
    const ids = pods.flatMap(({ containers }) => containers.map(({ id }) => id));
    const now = clock.monotonic();
    if (now - this.#readAtMs < FRESH_MS && ids.every((id) => this.#usage.has(id))) return this.#usage;
    this.#readAtMs = now;
    const usage = new Map<string, ContainerDiskUsage>();
    const measure = async (id: string) =>
      runtime.containerDiskUsage?.(id) ?? { rootfs: { usedBytes: await runtime.containerDiskBytes(id) } };
    const read = async (id: string) => usage.set(id, await measure(id));
    // A container whose usage is unknown has no sample.
    await Promise.allSettled(ids.map(read));
    this.#usage = usage;
    return this.#usage;
  }

  async collect(scrape: Metrics, pods: readonly PodFigures[]): Promise<void> {
    await this.usage(pods);
    const disk = await statfs(this.#deps.rootDir).catch(
      harmless('if the size is unknown, the gauge has no sample'),
    );
    for (const { pod, containers } of pods)
      for (const container of containers) {
        const labels = { ...containerLabels(pod, container), device: '' };
        const usage = this.#usage.get(container.id);
        if (usage !== undefined) scrape.set(USAGE, labels, totalBytes(usage));
        if (disk !== undefined) scrape.set(LIMIT, labels, disk.blocks * disk.bsize);
      }
  }
}
