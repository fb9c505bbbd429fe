/**
 * Converts HorizontalPodAutoscalers between `autoscaling/v2` and `autoscaling/v1`. The only metric in v1 is
 * CPU utilization. All other fields are stored in annotations, so that a client of the old version can read
 * and write the object without losing them.
 */
import { attempt } from '@kubelab/component-base';
import type {
  AutoscalingV1HorizontalPodAutoscaler as AutoscalerV1,
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerStatus,
  LabelSelector,
  MetricSpec,
  MetricStatus,
  MetricTarget,
} from '../../../generated/types.ts';
import type { KubeObject } from '../../../meta.ts';

const METRICS = 'autoscaling.alpha.kubernetes.io/metrics';
const BEHAVIOR = 'autoscaling.alpha.kubernetes.io/behavior';
const CONDITIONS = 'autoscaling.alpha.kubernetes.io/conditions';
const CURRENT_METRICS = 'autoscaling.alpha.kubernetes.io/current-metrics';

const isCpu = (metric: MetricSpec): boolean =>
  metric.type === 'Resource' &&
  metric.resource?.name === 'cpu' &&
  metric.resource.target.averageUtilization !== undefined;

export function toAutoscalerV1(object: KubeObject): KubeObject {
  const { spec, status, metadata, ...rest } = object as HorizontalPodAutoscaler;
  const { metrics = [], behavior, ...kept } = spec;
  const cpu = metrics.find(isCpu);
  const others = metrics.filter((metric) => metric !== cpu);
  const { conditions, currentMetrics, ...counts } = status ?? { desiredReplicas: 0 };
  const current = currentMetrics?.find((metric) => metric.resource?.name === 'cpu')?.resource?.current;
  const annotations: Record<string, unknown> = {
    [METRICS]: others.length === 0 ? undefined : others.map(oldMetric),
    [BEHAVIOR]: behavior,
    [CONDITIONS]: conditions,
    [CURRENT_METRICS]: currentMetrics?.map(oldStatus),
  };
  const converted: AutoscalerV1 = {
    ...rest,
    apiVersion: 'autoscaling/v1',
    metadata: withAnnotations(metadata, annotations),
    spec: {
      ...kept,
      ...(cpu !== undefined && { targetCPUUtilizationPercentage: cpu.resource?.target.averageUtilization }),
    },
    status: {
      ...counts,
      currentReplicas: counts.currentReplicas ?? 0,
      ...(current?.averageUtilization !== undefined && {
        currentCPUUtilizationPercentage: current.averageUtilization,
      }),
    },
  };
  return converted;
}

export function fromAutoscalerV1(object: KubeObject): KubeObject {
  const { spec, status, metadata, ...rest } = object as AutoscalerV1;
  const { targetCPUUtilizationPercentage: percent, ...kept } = spec;
  const annotations = metadata.annotations ?? {};
  const metrics = listIn(annotations[METRICS]).map((metric) => newMetric(metric as OldMetric));
  if (percent !== undefined) {
    const target = { type: 'Utilization', averageUtilization: percent };
    metrics.unshift({ type: 'Resource', resource: { name: 'cpu', target } });
  }
  const { currentCPUUtilizationPercentage: _, ...counts } = status ?? { desiredReplicas: 0 };
  const conditions = listIn(annotations[CONDITIONS]) as HorizontalPodAutoscalerStatus['conditions'];
  const currentMetrics = listIn(annotations[CURRENT_METRICS]).map((metric) => newStatus(metric as OldMetric));
  const behavior = parsed(annotations[BEHAVIOR]);
  const converted: HorizontalPodAutoscaler = {
    ...rest,
    apiVersion: 'autoscaling/v2',
    metadata: withAnnotations(metadata, {
      [METRICS]: undefined,
      [BEHAVIOR]: undefined,
      [CONDITIONS]: undefined,
      [CURRENT_METRICS]: undefined,
    }),
    spec: { ...kept, ...(metrics.length > 0 && { metrics }), ...(behavior !== undefined && { behavior }) },
    status: {
      ...counts,
      ...(conditions !== undefined && conditions.length > 0 && { conditions }),
      ...(currentMetrics.length > 0 && { currentMetrics }),
    },
  };
  return converted;
}

/**
 * Stores each defined value as JSON in its annotation, and removes the annotations whose value is undefined.
 */
function withAnnotations(
  metadata: KubeObject['metadata'],
  wanted: Readonly<Record<string, unknown>>,
): KubeObject['metadata'] {
  const annotations = { ...metadata.annotations };
  for (const [key, value] of Object.entries(wanted)) {
    if (value === undefined) delete annotations[key];
    else annotations[key] = JSON.stringify(value);
  }
  const { annotations: _, ...rest } = metadata;
  return Object.keys(annotations).length === 0 ? rest : { ...rest, annotations };
}

/**
 * Parses an annotation as a JSON object. Any client can write annotations, so an invalid value is treated as
 * absent.
 */
function parsed(text: string | undefined): object | undefined {
  const value = text && attempt<unknown>(() => JSON.parse(text));
  return typeof value === 'object' && value !== null ? value : undefined;
}

function listIn(text: string | undefined): object[] {
  const value = parsed(text);
  return Array.isArray(value) ? value.filter((item) => typeof item === 'object' && item !== null) : [];
}

/**
 * A metric as it is stored in the `autoscaling/v1` annotations, where the target values are not nested in a
 * MetricTarget.
 */
interface OldMetric {
  type: string;
  resource?: OldResource | undefined;
  containerResource?: (OldResource & { container?: string | undefined }) | undefined;
  pods?: OldValue | undefined;
  object?: (OldValue & { target?: unknown }) | undefined;
  external?: OldValue | undefined;
}
type Amount = string | undefined;
interface OldResource {
  name?: string | undefined;
  targetAverageUtilization?: number | undefined;
  targetAverageValue?: Amount;
  currentAverageUtilization?: number | undefined;
  currentAverageValue?: Amount;
}
interface OldValue {
  metricName?: string | undefined;
  selector?: LabelSelector | undefined;
  metricSelector?: LabelSelector | undefined;
  targetValue?: Amount;
  averageValue?: Amount;
  targetAverageValue?: Amount;
  currentValue?: Amount;
  currentAverageValue?: Amount;
}

function oldMetric({ type, resource, containerResource, pods, object, external }: MetricSpec): OldMetric {
  const wanted = (target: MetricTarget | undefined) => ({
    targetAverageUtilization: target?.averageUtilization,
    targetAverageValue: target?.averageValue,
  });
  return {
    type,
    resource: resource && { name: resource.name, ...wanted(resource.target) },
    containerResource: containerResource && {
      name: containerResource.name,
      container: containerResource.container,
      ...wanted(containerResource.target),
    },
    pods: pods && {
      metricName: pods.metric.name,
      selector: pods.metric.selector,
      targetAverageValue: pods.target.averageValue,
    },
    object: object && {
      target: object.describedObject,
      metricName: object.metric.name,
      selector: object.metric.selector,
      targetValue: object.target.value,
      averageValue: object.target.averageValue,
    },
    external: external && {
      metricName: external.metric.name,
      metricSelector: external.metric.selector,
      targetValue: external.target.value,
      targetAverageValue: external.target.averageValue,
    },
  };
}

function newMetric({ type, resource, containerResource, pods, object, external }: OldMetric): MetricSpec {
  const target = ({ targetAverageUtilization: percent, targetAverageValue }: OldResource): MetricTarget =>
    percent === undefined
      ? { type: 'AverageValue', averageValue: targetAverageValue }
      : { type: 'Utilization', averageUtilization: percent };
  const value = (total: Amount, average: Amount): MetricTarget =>
    average === undefined ? { type: 'Value', value: total } : { type: 'AverageValue', averageValue: average };
  const metric = ({ metricName = '', selector, metricSelector }: OldValue) => ({
    name: metricName,
    selector: selector ?? metricSelector,
  });
  const converted = {
    type,
    resource: resource && { name: resource.name ?? '', target: target(resource) },
    containerResource: containerResource && {
      name: containerResource.name ?? '',
      container: containerResource.container ?? '',
      target: target(containerResource),
    },
    pods: pods && { metric: metric(pods), target: value(undefined, pods.targetAverageValue ?? '0') },
    object: object && {
      describedObject: object.target,
      metric: metric(object),
      target: value(object.targetValue, object.averageValue),
    },
    external: external && {
      metric: metric(external),
      target: value(external.targetValue, external.targetAverageValue),
    },
  };
  return withoutUndefined(converted) as MetricSpec;
}

function oldStatus({ type, resource, containerResource, pods, object, external }: MetricStatus): OldMetric {
  const measured = (current: NonNullable<MetricStatus['resource']>['current']) => ({
    currentAverageUtilization: current.averageUtilization,
    currentAverageValue: current.averageValue,
  });
  return {
    type,
    resource: resource && { name: resource.name, ...measured(resource.current) },
    containerResource: containerResource && {
      name: containerResource.name,
      container: containerResource.container,
      ...measured(containerResource.current),
    },
    pods: pods && { metricName: pods.metric.name, currentAverageValue: pods.current.averageValue },
    object: object && {
      target: object.describedObject,
      metricName: object.metric.name,
      currentValue: object.current.value,
      averageValue: object.current.averageValue,
    },
    external: external && {
      metricName: external.metric.name,
      currentValue: external.current.value,
      currentAverageValue: external.current.averageValue,
    },
  };
}

function newStatus({ type, resource, containerResource, pods, object, external }: OldMetric): MetricStatus {
  const current = ({ currentAverageUtilization, currentAverageValue }: OldResource) => ({
    averageUtilization: currentAverageUtilization,
    averageValue: currentAverageValue,
  });
  const metric = ({ metricName = '' }: OldValue) => ({ name: metricName });
  const converted = {
    type,
    resource: resource && { name: resource.name ?? '', current: current(resource) },
    containerResource: containerResource && {
      name: containerResource.name ?? '',
      container: containerResource.container ?? '',
      current: current(containerResource),
    },
    pods: pods && { metric: metric(pods), current: { averageValue: pods.currentAverageValue } },
    object: object && {
      describedObject: object.target,
      metric: metric(object),
      current: { value: object.currentValue, averageValue: object.averageValue },
    },
    external: external && {
      metric: metric(external),
      current: { value: external.currentValue, averageValue: external.currentAverageValue },
    },
  };
  return withoutUndefined(converted) as MetricStatus;
}

/** Removes undefined fields, as JSON does. */
function withoutUndefined(value: object): unknown {
  return JSON.parse(JSON.stringify(value));
}
