import { statfs } from 'node:fs/promises';
import type { MetricFamily } from '@kubelab/component-base';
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
    const read = async (id: string) => [id, await runtime.containerDiskBytes(id).catch(() => 0)] as const;
    this.#bytes = new Map(await Promise.all(ids.map(read)));
    return this.#bytes;
  }

  async families(pods: readonly PodFigures[]): Promise<MetricFamily[]> {
    await this.usage(pods);
    const disk = await statfs(this.#deps.rootDir).catch(() => undefined);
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
