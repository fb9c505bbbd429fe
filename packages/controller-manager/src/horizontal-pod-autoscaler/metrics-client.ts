import { type APIGroupList, cpuMillis, type CrossVersionObjectReference } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, parseDuration } from '@kubelab/component-base';
import type { ScaleClient } from '../shared/scale-client.ts';

/** A metric value in milli-units, and the time of the measurement. */
export interface PodMetric {
  readonly value: number;
  readonly atMs: number;
  readonly windowMs: number;
}
export type PodMetrics = ReadonlyMap<string, PodMetric>;

interface PodMetricsList {
  readonly items: readonly {
    readonly metadata: { readonly name: string };
    readonly timestamp: string;
    readonly window: string;
    readonly containers: readonly {
      readonly name: string;
      readonly usage: Readonly<Record<string, string>>;
    }[];
  }[];
}
interface MetricValueList {
  readonly items: readonly {
    readonly describedObject?: { readonly name: string };
    readonly timestamp: string;
    readonly windowSeconds?: number;
    readonly value: string;
  }[];
}

const DEFAULT_WINDOW_MS = 60_000;
const CUSTOM = 'custom.metrics.k8s.io';
/** The supported versions of the custom metrics API, in order of preference. */
const CUSTOM_VERSIONS = ['v1beta2', 'v1beta1'];

/** Reads the three metrics APIs through the API server's aggregation layer. */
export class MetricsClient {
  readonly #client: KubeClient;
  readonly #scales: ScaleClient;
  #customVersion: string | undefined;

  constructor(client: KubeClient, scales: ScaleClient) {
    this.#client = client;
    this.#scales = scales;
  }

  /**
   * Fetches each pod's usage of a resource. If `container` is set, only that container's usage is included.
   */
  async resource(namespace: string, selector: string, name: string, container?: string): Promise<PodMetrics> {
    const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${namespace}/pods`;
    const { items } = await this.#get<PodMetricsList>(path, { labelSelector: selector }, 'resource');
    if (items.length === 0) throw new Error('no metrics returned from resource metrics API');
    const metrics = new Map<string, PodMetric>();
    for (const { metadata, timestamp, window, containers } of items) {
      const counted = containers.filter((one) => container === undefined || one.name === container);
      // Such a pod counts as one without metrics, for example while its container restarts.
      if (counted.length === 0 || counted.some(({ usage }) => usage[name] === undefined)) continue;
      const value = counted.reduce((total, { usage }) => total + cpuMillis(usage[name] ?? 0), 0);
      metrics.set(metadata.name, {
        value,
        atMs: Date.parse(timestamp),
        windowMs: parseDuration(window) ?? 0,
      });
    }
    return metrics;
  }

  async pods(
    namespace: string,
    selector: string,
    metric: string,
    metricSelector: string,
  ): Promise<PodMetrics> {
    const path = `namespaces/${namespace}/pods/*/${metric}`;
    const query = { labelSelector: selector, metricLabelSelector: metricSelector };
    const { items } = await this.#custom(path, query);
    if (items.length === 0) throw new Error('no metrics returned from custom metrics API');
    return new Map(
      items.map(({ describedObject, timestamp, windowSeconds, value }) => [
        describedObject?.name ?? '',
        {
          value: cpuMillis(value),
          atMs: Date.parse(timestamp),
          windowMs: windowSeconds === undefined ? DEFAULT_WINDOW_MS : windowSeconds * 1000,
        },
      ]),
    );
  }

  async object(
    namespace: string,
    described: CrossVersionObjectReference,
    metric: string,
    metricSelector: string,
  ): Promise<number> {
    const { group, kind, resource } = await this.#scales.typeOf(described);
    const object = `${resource}${group === '' ? '' : `.${group}`}/${described.name}`;
    // Metrics that describe a namespace use a different path.
    const about = kind === 'Namespace' && group === '' ? 'metrics' : object;
    const path = `namespaces/${namespace}/${about}/${metric}`;
    const { items } = await this.#custom(path, { metricLabelSelector: metricSelector });
    if (items[0] === undefined) throw new Error('no metrics returned from custom metrics API');
    return cpuMillis(items[0].value);
  }

  async external(namespace: string, metric: string, selector: string): Promise<readonly number[]> {
    const path = `/apis/external.metrics.k8s.io/v1beta1/namespaces/${namespace}/${metric}`;
    const { items } = await this.#get<MetricValueList>(path, { labelSelector: selector }, 'external');
    if (items.length === 0) throw new Error('no metrics returned from external metrics API');
    return items.map(({ value }) => cpuMillis(value));
  }

  async #custom(path: string, query: Readonly<Record<string, string>>): Promise<MetricValueList> {
    this.#customVersion ??= await this.#findCustomVersion();
    try {
      return await this.#get(`/apis/${CUSTOM}/${this.#customVersion}/${path}`, query, 'custom');
    } catch (error) {
      // Forget the cached API version, because the metrics adapter may have been replaced by one that serves
      // another version.
      this.#customVersion = undefined;
      throw error;
    }
  }

  async #findCustomVersion(): Promise<string> {
    const { groups } = await this.#client.raw<APIGroupList>('get', '/apis');
    const served = groups.find(({ name }) => name === CUSTOM)?.versions.map(({ version }) => version) ?? [];
    const version = CUSTOM_VERSIONS.find((one) => served.includes(one));
    if (version === undefined)
      throw new Error(
        `unable to fetch metrics from custom metrics API: no custom metrics API (${CUSTOM}) registered`,
      );
    return version;
  }

  async #get<T>(path: string, query: Readonly<Record<string, string>>, api: string): Promise<T> {
    const words = Object.entries(query).filter(([, value]) => value !== '');
    const text = new URLSearchParams(words).toString();
    const read = () => this.#client.raw<T>('get', text === '' ? path : `${path}?${text}`);
    return withErrorPrefix(`unable to fetch metrics from ${api} metrics API: `, read);
  }
}

/** Prefixes the message of any error with `what`. */
export async function withErrorPrefix<T>(what: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw new Error(`${what}${errorMessage(error)}`, { cause: error });
  }
}
