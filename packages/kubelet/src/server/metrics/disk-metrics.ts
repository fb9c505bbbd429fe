import { statfs } from 'node:fs/promises';
import { gauge, type Metrics } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../../context.ts';
import type { PodFigures } from './figures.ts';
import { containerLabels } from './prometheus.ts';

/** How long disk usage is cached, as in cAdvisor. Measuring a container's files takes longer than reading its other statistics. */
const FRESH_MS = 60_000;

const ON_DEVICE = ['container', 'id', 'image', 'name', 'device', 'namespace', 'pod'] as const;
const USAGE = gauge(
  'container_fs_usage_bytes',
  "The size of the container's own files and its log.",
  ON_DEVICE,
);
const LIMIT = gauge('container_fs_limit_bytes', 'The size of the file system.', ON_DEVICE);

type DiskDeps = Pick<KubeletContext, 'runtime' | 'clock'> & { readonly rootDir: string };

/** Provides the `container_fs_…` metrics: the size of each container's files (excluding volumes), and the size of the disk. */
export class DiskMetrics {
  readonly #deps: DiskDeps;
  #bytes: ReadonlyMap<string, number> = new Map();
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: DiskDeps) {
    this.#deps = deps;
  }

  /** Returns each container's disk usage in bytes, excluding volumes, keyed by container ID. */
  async usage(pods: readonly PodFigures[]): Promise<ReadonlyMap<string, number>> {
    const { clock, runtime } = this.#deps;
    const ids = pods.flatMap(({ containers }) => containers.map(({ id }) => id));
    const now = clock.monotonic();
    if (now - this.#readAtMs < FRESH_MS && ids.every((id) => this.#bytes.has(id))) return this.#bytes;
    this.#readAtMs = now;
    const bytes = new Map<string, number>();
    const read = async (id: string) => bytes.set(id, await runtime.containerDiskBytes(id));
    // A container whose usage is unknown has no sample.
    await Promise.allSettled(ids.map(read));
    this.#bytes = bytes;
    return this.#bytes;
  }

  async collect(scrape: Metrics, pods: readonly PodFigures[]): Promise<void> {
    await this.usage(pods);
    const disk = await statfs(this.#deps.rootDir).catch(
      harmless('if the size is unknown, the gauge has no sample'),
    );
    for (const { pod, containers } of pods)
      for (const container of containers) {
        const labels = { ...containerLabels(pod, container), device: '' };
        const bytes = this.#bytes.get(container.id);
        if (bytes !== undefined) scrape.set(USAGE, labels, bytes);
        if (disk !== undefined) scrape.set(LIMIT, labels, disk.blocks * disk.bsize);
      }
  }
}
