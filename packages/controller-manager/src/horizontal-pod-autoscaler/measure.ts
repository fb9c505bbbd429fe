import {
  cpuMillis,
  type ExternalMetricSource,
  type HorizontalPodAutoscaler,
  labelSelectorMatcher,
  type MetricIdentifier,
  type MetricSpec,
  type MetricStatus,
  type MetricTarget,
  type MetricValueStatus,
  type ObjectMetricSource,
  parseQuantity,
  type PodsMetricSource,
  quantityOfMillis,
} from '@kubelab/api';
import { assert, errorMessage } from '@kubelab/component-base';
import { copyOf, type Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { printSelector } from '../shared/print-selector.ts';
import { type MetricsClient, withErrorPrefix } from './metrics-client.ts';
import {
  type Proposal,
  type ReplicaLimits,
  replicasByAverage,
  replicasByRatio,
  replicasByShare,
  replicasByUtilization,
  type StartPeriods,
} from './replicas.ts';

export type CachedAutoscaler = Cached<HorizontalPodAutoscaler>;

/** The replica count that one metric proposes. */
export interface Measured {
  readonly replicas: number;
  /** The metric's name in events and conditions. */
  readonly name: string;
  readonly status: MetricStatus;
}

export interface TargetView {
  readonly currentReplicas: number;
  /** The number of existing replicas, according to the target's status. */
  readonly existingReplicas: number;
  readonly pods: readonly CachedPod[];
  readonly selector: string;
  readonly nowMs: number;
  readonly start: StartPeriods;
  readonly tolerance: number;
}

export class MetricError extends Error {
  readonly reason: string;
  /**
   * The error message with a prefix that names the failed metric. Used when the failures of several metrics
   * are summarized.
   */
  readonly summary: string;
  constructor(reason: string, summary: string, cause: unknown) {
    super(errorMessage(cause), { cause });
    this.reason = reason;
    this.summary = `${summary}${this.message}`;
  }
}

/** The reason used in events and conditions, by metric type. */
const REASONS: Readonly<Record<string, string>> = {
  Resource: 'FailedGetResourceMetric',
  ContainerResource: 'FailedGetContainerResourceMetric',
  Pods: 'FailedGetPodsMetric',
  Object: 'FailedGetObjectMetric',
  External: 'FailedGetExternalMetric',
};

/**
 * Reads one metric and computes the replica count that it proposes. Throws `MetricError` if the metric cannot
 * be read.
 */
export async function measure(
  hpa: CachedAutoscaler,
  spec: Cached<MetricSpec>,
  target: TargetView,
  client: MetricsClient,
): Promise<Measured> {
  const { scaleUp, scaleDown } = hpa.spec.behavior ?? {};
  const tolerance = (of: typeof scaleUp) =>
    of?.tolerance === undefined ? target.tolerance : Number(parseQuantity(of.tolerance).nanos) / 1e9;
  const namespace = hpa.metadata.namespace ?? '';
  const view = { ...target, namespace, toleranceUp: tolerance(scaleUp), toleranceDown: tolerance(scaleDown) };
  try {
    if (spec.resource !== undefined || spec.containerResource !== undefined)
      return await measureResource(spec, view, client);
    if (spec.pods !== undefined) return await measurePods(spec.pods, view, client);
    if (spec.object !== undefined) return await measureObject(spec.object, view, client);
    if (spec.external !== undefined) return await measureExternal(spec.external, view, client);
  } catch (error) {
    throw new MetricError(REASONS[spec.type] ?? 'InvalidMetricSourceType', summaryOf(spec), error);
  }
  const unknown = new Error(`unknown metric source type "${spec.type}"`);
  throw new MetricError('InvalidMetricSourceType', '', unknown);
}

type View = TargetView & ReplicaLimits & { readonly namespace: string };

async function measureResource(
  spec: Cached<MetricSpec>,
  view: View,
  client: MetricsClient,
): Promise<Measured> {
  const source = spec.resource ?? spec.containerResource;
  assert(source !== undefined, 'the metric has a source');
  const { name, target } = source;
  const container = spec.containerResource?.container;
  const hasPercentage = target.averageUtilization !== undefined;
  const proposal = await withErrorPrefix(
    `failed to get ${name} ${hasPercentage ? 'utilization' : 'usage'}: `,
    async () => {
      const read = () => client.resource(view.namespace, view.selector, name, container);
      const metrics = await withErrorPrefix(`unable to get metrics for resource ${name}: `, read);
      return byResource({ ...view, metrics }, name, target, container);
    },
  );
  const current = currentOf(proposal);
  const status: MetricStatus =
    container === undefined
      ? { type: spec.type, resource: { name, current } }
      : { type: spec.type, containerResource: { name, container, current } };
  const what = container === undefined ? 'resource' : 'container resource';
  return {
    replicas: proposal.replicas,
    name: hasPercentage ? `${name} ${what} utilization (percentage of request)` : `${name} resource`,
    status,
  };
}

async function measurePods(
  { metric, target }: Cached<PodsMetricSource>,
  view: View,
  client: MetricsClient,
): Promise<Measured> {
  const read = () => client.pods(view.namespace, view.selector, metric.name, selectorText(metric));
  const metrics = await withErrorPrefix(`unable to get metric ${metric.name}: `, read);
  const proposal = replicasByAverage({ ...view, metrics }, cpuMillis(target.averageValue ?? 0));
  const status: MetricStatus = {
    type: 'Pods',
    pods: { metric: copyOf<MetricIdentifier>(metric), current: currentOf(proposal) },
  };
  return { replicas: proposal.replicas, name: `pods metric ${metric.name}`, status };
}

async function measureObject(
  { metric, describedObject, target }: Cached<ObjectMetricSource>,
  view: View,
  client: MetricsClient,
): Promise<Measured> {
  const { namespace } = view;
  const read = () => client.object(namespace, describedObject, metric.name, selectorText(metric));
  const { kind, name: object } = describedObject;
  const value = await withErrorPrefix(
    `unable to get metric ${metric.name} on ${kind} ${namespace}/${object}: `,
    read,
  );
  const { replicas, current } = byTotal(view, value, target);
  const status: MetricStatus = {
    type: 'Object',
    object: { metric: copyOf<MetricIdentifier>(metric), describedObject: copyOf(describedObject), current },
  };
  return { replicas, name: `${kind} metric ${metric.name}`, status };
}

async function measureExternal(
  { metric, target }: Cached<ExternalMetricSource>,
  view: View,
  client: MetricsClient,
): Promise<Measured> {
  const read = () => client.external(view.namespace, metric.name, selectorText(metric));
  const which = `${view.namespace}/${metric.name}/${printSelector(metric.selector)}`;
  const values = await withErrorPrefix(`unable to get external metric ${which}: `, read);
  const total = values.reduce((sum, value) => sum + value, 0);
  const { replicas, current } = byTotal(view, total, target);
  const status: MetricStatus = {
    type: 'External',
    external: { metric: copyOf<MetricIdentifier>(metric), current },
  };
  return { replicas, name: externalName(metric), status };
}

/** Formats the metric's label selector for use in a query parameter. */
function selectorText({ selector }: Cached<MetricIdentifier>): string {
  return labelSelectorMatcher(selector).toString();
}

function externalName({ name, selector }: Cached<MetricIdentifier>): string {
  return `external metric ${name}(${printSelector(selector)})`;
}

/** Returns the prefix for this metric's error message in a summary of several failures. */
function summaryOf({ type, resource, containerResource, object, external }: Cached<MetricSpec>): string {
  if (resource !== undefined) return `failed to get ${resource.name} resource metric value: `;
  if (containerResource !== undefined)
    return `failed to get ${containerResource.container} container metric value: `;
  if (object !== undefined) {
    const { metric, target } = object;
    const value = 'failed to get object metric value: ';
    return target.averageValue === undefined ? value : `${value}failed to get ${metric.name} object metric: `;
  }
  if (external !== undefined) {
    const { name } = external.metric;
    const isAverage = external.target.averageValue !== undefined;
    const what = isAverage ? `${name} external metric` : `external metric ${name}`;
    return `failed to get ${name} external metric value: failed to get ${what}: `;
  }
  return `failed to get ${type.toLowerCase()} metric value: `;
}

function byResource(
  view: Parameters<typeof replicasByUtilization>[0],
  name: string,
  target: Cached<MetricTarget>,
  container: string | undefined,
): Proposal {
  if (target.averageUtilization !== undefined)
    return replicasByUtilization(view, name, target.averageUtilization, container);
  return replicasByAverage(view, cpuMillis(target.averageValue ?? 0), name === 'cpu');
}

function byTotal(
  view: View,
  total: number,
  target: Cached<MetricTarget>,
): { readonly replicas: number; readonly current: MetricValueStatus } {
  if (target.averageValue !== undefined) {
    const replicas = replicasByShare(view, total, cpuMillis(target.averageValue));
    const average = view.existingReplicas === 0 ? 0 : Math.ceil(total / view.existingReplicas);
    return { replicas, current: { averageValue: quantityOfMillis(average) } };
  }
  const replicas = replicasByRatio(view, total / cpuMillis(target.value ?? 0));
  return { replicas, current: { value: quantityOfMillis(total) } };
}

function currentOf({ averageValue, utilization }: Proposal): MetricValueStatus {
  const current = { averageValue: quantityOfMillis(averageValue) };
  return utilization === undefined ? current : { ...current, averageUtilization: utilization };
}
