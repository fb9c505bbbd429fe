import { HealthMetrics, type MetricFamily, processMetrics, type Tally } from '@kubelab/component-base';
import type { FeatureGates } from '@kubelab/component-base/feature-gates';
import type { KubeletContext } from '../../context.ts';
import type { PodObject } from '../../core/types.ts';
import { DiskMetrics } from './disk-metrics.ts';
import { podFigures, type PodFigures, runningIds, sumOf } from './figures.ts';
import { cadvisorMetrics, family, resourceMetrics } from './prometheus.ts';
import { type Sample, StatsSampler } from './sampler.ts';
import { statsSummary } from './summary.ts';
import { VolumeFigures, type VolumeFiguresDeps } from './volume-figures.ts';

export interface MetricsDeps extends Pick<KubeletContext, 'runtime' | 'log' | 'clock' | 'nodeName'> {
  readonly rootDir: string;
  /** The declared resources of the node. */
  readonly machine: { readonly cpu: number; readonly memoryBytes: number };
  readonly startedAtMs: number;
  /** Counts probe results. */
  readonly probes: Tally;
  /** Counts terminated containers. */
  readonly terminations: Tally;
  /** Count the starts of pods with a user namespace. */
  readonly userNamespaceCounters?: readonly Tally[];
  /** Counts the requests to this port. */
  readonly requests: Tally;
  readonly features?: FeatureGates;
  pods(): readonly PodObject[];
  readonly volumeUsage: VolumeFiguresDeps['volumeUsage'];
}

/** Serves `/stats/summary` and all paths below `/metrics`. */
export class MetricsEndpoints {
  readonly health = new HealthMetrics();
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
    const fileBytes = (await this.#meters?.disk.usage(pods)) ?? new Map<string, number>();
    return statsSummary({ ...figures, fileBytes, nowMs: this.#deps.clock.now() }, pods, volumes);
  }

  /** Returns the metrics for a path below `/metrics/`, or undefined if the path is unknown. */
  async families(page: string | undefined): Promise<MetricFamily[] | undefined> {
    const { machine, probes } = this.#deps;
    switch (page) {
      case undefined:
      case '':
        return this.#own();
      case 'resource': {
        const { node, pods } = await this.#figures();
        return resourceMetrics(node, pods);
      }
      case 'cadvisor': {
        const { node, pods } = await this.#figures();
        return [
          ...cadvisorMetrics(node, pods, machine),
          ...((await this.#meters?.disk.families(pods)) ?? []),
        ];
      }
      case 'probes':
        return [probes.family];
      case 'slis':
        return this.health.families;
      default:
        return undefined;
    }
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

  async #own(): Promise<MetricFamily[]> {
    const { runtime, nodeName, requests } = this.#deps;
    const states = await runtime.listPods();
    const count = (state: string) =>
      states.containers.filter((container) => container.state === state).length;
    const podCount = states.sandboxes.filter(({ isReady }) => isReady).length;
    const byState = ['created', 'running', 'exited'].map((state) => ({
      labels: { container_state: state },
      value: count(state),
    }));
    return [
      family('kubelet_node_name', "The node's name. The count is always 1.", [
        { labels: { node: nodeName }, value: 1 },
      ]),
      family('kubelet_running_pods', 'Number of pods that have a running pod sandbox', [{ value: podCount }]),
      family('kubelet_running_containers', 'Number of containers currently running', byState),
      ...(await this.#volumes.families(this.#deps.pods())),
      requests.family,
      this.#deps.terminations.family,
      ...(this.#deps.userNamespaceCounters ?? []).map((counter) => counter.family),
      ...(this.#deps.features === undefined ? [] : [this.#deps.features.metrics]),
      ...processMetrics(),
    ];
  }
}
