import { statfs } from 'node:fs/promises';
import type { MetricFamily } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../../context.ts';
import type { PodFigures } from './figures.ts';
import { containerGauges } from './prometheus.ts';

/** How long disk usage is cached, as in cAdvisor. Measuring a container's files takes longer than reading its other statistics. */
const FRESH_MS = 60_000;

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

  async families(pods: readonly PodFigures[]): Promise<MetricFamily[]> {
    await this.usage(pods);
    const disk = await statfs(this.#deps.rootDir).catch(
      harmless('if the size is unknown, the gauge has no sample'),
    );
    const gauge = containerGauges(pods, { device: '' });
    return [
      gauge(
        'container_fs_usage_bytes',
        'Number of bytes that are consumed by the container on this filesystem.',
        ({ id }) => this.#bytes.get(id),
      ),
      gauge(
        'container_fs_limit_bytes',
        'Number of bytes that can be consumed by the container on this filesystem.',
        () => disk && disk.blocks * disk.bsize,
      ),
    ];
  }
}
