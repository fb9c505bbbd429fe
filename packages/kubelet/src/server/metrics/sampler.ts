import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../../context.ts';
import type { ContainerStats } from '../../core/runtime.ts';
import { repeat } from '../../loops.ts';

/** The counters of a container or the node, and its current CPU usage. */
export interface Sample extends ContainerStats {
  /** In billionths of a core; undefined until there are two measurements. */
  readonly usageNanoCores: number | undefined;
  /** The interval over which `usageNanoCores` was measured. */
  readonly windowMs: number;
}

const PERIOD_MS = 10_000;
/** Requests are only answered with measurements that are at most this old. */
const FRESH_MS = 2_000;
/** The minimum window for a CPU rate. A shorter one would be imprecise. */
const WINDOW_MS_MIN = 5_000;

interface Series {
  /** The earlier measurement that is the starting point for calculating the CPU rate. */
  base: ContainerStats;
  last: Sample;
}

const NODE = '';

type SamplerDeps = Pick<KubeletContext, 'runtime' | 'clock' | 'log'>;

/** Samples running containers every ten seconds, so that a CPU usage rate is always available. */
export class StatsSampler {
  readonly #deps: SamplerDeps;
  #series = new Map<string, Series>();
  #sampledAt = Number.NEGATIVE_INFINITY;
  #inProgress: Promise<void> | undefined;

  constructor(deps: SamplerDeps) {
    this.#deps = deps;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps;
    const note = (err: unknown) => log.debug('failed to collect container statistics', { err });
    await repeat({ clock, intervalMs: PERIOD_MS, signal }, () => this.#sample(), note);
  }

  /** Takes a new sample, unless a recent one covers all containers in `ids`. */
  async refresh(ids: readonly string[]): Promise<void> {
    const isFresh = this.#deps.clock.monotonic() - this.#sampledAt <= FRESH_MS;
    if (!isFresh || ids.some((id) => !this.#series.has(id))) await this.#sample();
  }

  container(id: string): Sample | undefined {
    return this.#series.get(id)?.last;
  }

  get node(): Sample | undefined {
    return this.#series.get(NODE)?.last;
  }

  #sample(): Promise<void> {
    this.#inProgress ??= this.#measure().finally(() => {
      this.#inProgress = undefined;
    });
    return this.#inProgress;
  }

  async #measure(): Promise<void> {
    const { runtime } = this.#deps;
    const running = (await runtime.listStates()).filter(({ isRunning }) => isRunning);
    const next = new Map<string, Series>();
    const measure = async (id: string, read: Promise<ContainerStats | undefined>) => {
      const stats = await read.catch(harmless('a container whose usage is unknown has no sample'));
      if (stats !== undefined) next.set(id, grown(this.#series.get(id), stats));
    };
    await Promise.all([
      measure(NODE, runtime.nodeStats()),
      ...running.map(({ id }) => measure(id, runtime.containerStats(id))),
    ]);
    this.#series = next;
    this.#sampledAt = this.#deps.clock.monotonic();
  }
}

function grown(series: Series | undefined, stats: ContainerStats): Series {
  if (series === undefined)
    return { base: stats, last: { ...stats, usageNanoCores: undefined, windowMs: 0 } };
  const { base, last } = series;
  const windowMs = stats.atMs - base.atMs;
  if (windowMs < WINDOW_MS_MIN) {
    return { base, last: { ...stats, usageNanoCores: last.usageNanoCores, windowMs: last.windowMs } };
  }
  const usageNanoCores = Math.max(
    0,
    Math.round((stats.cpuNanoseconds - base.cpuNanoseconds) / (windowMs / 1000)),
  );
  return { base: stats, last: { ...stats, usageNanoCores, windowMs } };
}
