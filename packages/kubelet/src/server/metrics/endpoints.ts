import { collectBuildInfo, counter, gauge, HealthMetrics, type Metrics } from '@kubelab/component-base';
import type { KubeletContext } from '../../context.ts';
import type { PodObject } from '../../core/types.ts';
import { DiskMetrics } from './disk-metrics.ts';
import { type PodFigures, podFigures, runningIds, sumOf } from './figures.ts';
import { collectCadvisor, collectResources } from './prometheus.ts';
import { type Sample, StatsSampler } from './sampler.ts';
import { statsSummary } from './summary.ts';
import { VolumeFigures, type VolumeFiguresDeps } from './volume-figures.ts';

export interface MetricsDeps
  extends Pick<KubeletContext, 'runtime' | 'log' | 'clock' | 'nodeName' | 'metrics'> {
  readonly rootDir: string;
  /** The declared resources of the node. */
  readonly machine: {
    readonly cpu: number;
    readonly memoryBytes: number;
    readonly cpuPeriodUs?: number | undefined;
  };
  readonly startedAtMs: number;
  pods(): readonly PodObject[];
  readonly volumeUsage: VolumeFiguresDeps['volumeUsage'];
}

const NODE_NAME = gauge('kubelet_node_name', "1 for the node's name.", ['node']);
const RUNNING_PODS = gauge('kubelet_running_pods', 'Pods that have a running sandbox.');
const RUNNING_CONTAINERS = gauge('kubelet_running_containers', 'Containers by state.', ['container_state']);
const REQUESTS = counter('kubelet_http_requests_total', "Requests to the kubelet's port.", [
  'method',
  'path',
  'server_type',
  'long_running',
]);

const LONG_RUNNING = ['exec', 'attach', 'portForward', 'containerLogs'];
/** Other paths share one series, because even a client without credentials can choose them. */
const PATHS = new Set([
  ...LONG_RUNNING,
  ...'configz flagz healthz logs metrics pods runningpods sockets stats statusz'.split(' '),
]);

/** Serves `/stats/summary` and all paths below `/metrics`. */
export class MetricsEndpoints {
  readonly health: HealthMetrics;
  readonly #deps: MetricsDeps;
  /** Undefined on a hollow node, where a container's usage is assumed to equal its requests. */
  readonly #meters: { readonly sampler: StatsSampler; readonly disk: DiskMetrics } | undefined;
  readonly #volumes: VolumeFigures;

  constructor(deps: MetricsDeps) {
    this.#deps = deps;
    this.#meters = deps.runtime.isHollow
      ? undefined
      : { sampler: new StatsSampler(deps), disk: new DiskMetrics(deps) };
    this.#volumes = new VolumeFigures(deps);
    const { metrics, machine } = deps;
    this.health = new HealthMetrics(metrics);
    metrics.page('probes');
    metrics.onScrape(collectBuildInfo);
    metrics.onScrape((scrape) => this.#collect(scrape));
    metrics.page('resource').onScrape(async (scrape) => collectResources(scrape, await this.#figures()));
    metrics.page('cadvisor').onScrape(async (scrape) => {
      const figures = await this.#figures();
      const { sandboxes = [] } = this.#meters === undefined ? {} : await deps.runtime.listPods();
      collectCadvisor(scrape, { ...figures, machine, sandboxes });
      await this.#meters?.disk.collect(scrape, figures.pods);
    });
  }

  /** Measures the containers until the signal is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#meters?.sampler.run(signal);
  }

  async summary() {
    const { nodeName: name, startedAtMs, rootDir, machine } = this.#deps;
    const { node, pods } = await this.#figures();
    const volumes = await this.#volumes.of(pods.map(({ pod }) => pod));
    const figures = { name, startedAtMs, rootDir, sample: node, memoryBytes: machine.memoryBytes };
    const files = await this.#meters?.disk.usage(pods);
    return statsSummary({ ...figures, files, nowMs: this.#deps.clock.now() }, pods, volumes);
  }

  /** Returns the metrics for a path below `/metrics/`, or undefined if the path is unknown. */
  registry(page = ''): Metrics | undefined {
    const { metrics } = this.#deps;
    return page === '' ? metrics : metrics.findPage(page);
  }

  countRequest(method = 'GET', pathname = '/'): void {
    const [, first = ''] = pathname.split('/');
    const path = PATHS.has(first) ? first : 'other';
    this.#deps.metrics.add(REQUESTS, {
      method,
      path,
      server_type: 'readwrite',
      long_running: LONG_RUNNING.includes(path),
    });
  }

  async #figures(): Promise<{ readonly node: Sample | undefined; readonly pods: readonly PodFigures[] }> {
    const { clock } = this.#deps;
    const sampler = this.#meters?.sampler;
    const all = this.#deps.pods();
    await sampler?.refresh(runningIds(all));
    const pods = podFigures(all, sampler, clock.now());
    const used = pods.flatMap(({ containers }) => containers.map(({ sample }) => sample));
    return { node: sampler === undefined ? sumOf(used, clock.now()) : sampler.node, pods };
  }

  async #collect(scrape: Metrics): Promise<void> {
    const { containers, sandboxes } = await this.#deps.runtime.listPods();
    scrape.set(NODE_NAME, { node: this.#deps.nodeName }, 1);
    scrape.set(RUNNING_PODS, {}, sandboxes.filter(({ isReady }) => isReady).length);
    for (const state of ['created', 'running', 'exited'])
      scrape.set(
        RUNNING_CONTAINERS,
        { container_state: state },
        containers.filter((one) => one.state === state).length,
      );
    await this.#volumes.collect(scrape, this.#deps.pods());
  }
}
