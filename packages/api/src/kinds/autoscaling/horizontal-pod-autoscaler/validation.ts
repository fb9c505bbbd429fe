import {
  forbidden,
  ifEnabled,
  invalid,
  notSupported,
  ratcheted,
  required,
  unlessEnabled,
  validateEach,
  withPaths,
} from '../../../field-errors.ts';
import type {
  CrossVersionObjectReference,
  HorizontalPodAutoscaler,
  HPAScalingPolicy,
  HPAScalingRules,
  MetricSpec,
  MetricTarget,
} from '../../../generated/types.ts';
import { isQuantity, parseQuantity } from '../../../quantity.ts';
import {
  aboveZero,
  atLeastZero,
  dnsLabel,
  type Errors,
  nonNegative,
  optionalOneOf,
  pathSegment,
  requiredAs,
} from '../../shared/checks.ts';
import { validateAmount, validateContainerResourceName } from '../../shared/resources.ts';

export function* validateHorizontalPodAutoscaler(
  { spec }: HorizontalPodAutoscaler,
  old?: HorizontalPodAutoscaler,
): Errors {
  const { minReplicas, maxReplicas, metrics = [], behavior } = spec;
  yield* ifEnabled('HPAScaleToZero', nonNegative('spec.minReplicas', minReplicas));
  if (minReplicas !== undefined && minReplicas < 1) {
    const error = invalid('spec.minReplicas', minReplicas, 'must be greater than or equal to 1');
    yield* unlessEnabled('HPAScaleToZero', minReplicas === 0 ? ratcheted([error]) : [error]);
  }
  if (maxReplicas === 0) yield required('spec.maxReplicas');
  if (maxReplicas < 0) yield invalid('spec.maxReplicas', maxReplicas, 'must be greater than or equal to 1');
  if (minReplicas !== undefined && maxReplicas < minReplicas)
    yield invalid('spec.maxReplicas', maxReplicas, 'must be greater than or equal to `minReplicas`');
  yield* validateReference(spec.scaleTargetRef, 'spec.scaleTargetRef');
  yield* validateTargetGroup(spec.scaleTargetRef, old?.spec.scaleTargetRef);
  yield* validateEach(metrics, 'spec.metrics', validateMetric);
  // Only Object and External metrics can trigger a scale-up from zero pods.
  const canScaleFromZero = metrics.some(({ type }) => type === 'Object' || type === 'External');
  if (minReplicas === 0 && !canScaleFromZero) {
    const why = 'must specify at least one Object or External metric to support scaling to zero replicas';
    yield forbidden('spec.metrics', why);
  }
  for (const direction of ['scaleUp', 'scaleDown'] as const)
    if (behavior?.[direction] !== undefined)
      yield* validateRules(behavior[direction], `spec.behavior.${direction}`);
}

/**
 * Requires an API group in `scaleTargetRef.apiVersion`. ReplicationController is exempt, because it is the
 * only scalable kind in the core group. An unchanged target is always accepted.
 */
function* validateTargetGroup(
  target: CrossVersionObjectReference | undefined,
  old: CrossVersionObjectReference | undefined,
): Errors {
  const { apiVersion = '', kind } = target ?? {};
  const isKept = old !== undefined && (old.apiVersion ?? '') === apiVersion && old.kind === kind;
  if (!isKept && kind !== 'ReplicationController' && apiVersion.indexOf('/') < 1)
    yield invalid('spec.scaleTargetRef.apiVersion', apiVersion, 'apiVersion must specify API group');
}

function* validateReference(reference: CrossVersionObjectReference | undefined, path: string): Errors {
  for (const field of ['kind', 'name'] as const) {
    yield* requiredAs(pathSegment, `${path}.${field}`, reference?.[field]);
  }
  const { apiVersion = '' } = reference ?? {};
  if (apiVersion.split('/').length > 2)
    yield* ratcheted([
      invalid(`${path}.apiVersion`, apiVersion, `unexpected GroupVersion string: ${apiVersion}`),
    ]);
}

/** The order matters: if several sources are set, the first one is used. */
const SOURCES = {
  object: 'Object',
  external: 'External',
  pods: 'Pods',
  resource: 'Resource',
  containerResource: 'ContainerResource',
} as const;
const METRIC_TYPES = Object.values(SOURCES).toSorted();

const SOURCE_FIELDS = Object.keys(SOURCES) as (keyof typeof SOURCES)[];

/** Returns the name of the MetricSpec field for the metric's type, such as `resource` for `Resource`. */
export const sourceFieldOf = ({ type }: MetricSpec) => SOURCE_FIELDS.find((field) => SOURCES[field] === type);

function* validateMetric(metric: MetricSpec, path: string): Errors {
  if (!metric.type) yield required(`${path}.type`, 'must specify a metric source type');
  yield* optionalOneOf(`${path}.type`, metric.type, METRIC_TYPES);
  const given = SOURCE_FIELDS.filter((kind) => metric[kind]);
  if (given[0] !== undefined) yield* validateSource(metric, given[0], `${path}.${given[0]}`);
  const wanted = sourceFieldOf(metric);
  if (wanted !== undefined && !given.some((kind) => kind === wanted))
    yield required(`${path}.${wanted}`, 'must populate information for the given metric source');
  if (given.length > 1)
    for (const other of given)
      if (other !== wanted) yield forbidden(`${path}.${other}`, 'must populate the given metric source only');
}

function* validateSource(metric: MetricSpec, kind: keyof typeof SOURCES, path: string): Errors {
  const source = metric[kind];
  if (source === undefined) return;
  if (kind === 'object') yield* validateReference(metric.object?.describedObject, `${path}.describedObject`);
  if ('metric' in source) {
    yield* requiredAs(pathSegment, `${path}.metric.name`, source.metric.name, 'must specify a metric name');
  } else if (!source.name) yield required(`${path}.name`, 'must specify a resource name');
  else if ('container' in source) yield* validateContainerResourceName(source.name, `${path}.name`);
  if (kind === 'containerResource') {
    const container = metric.containerResource?.container;
    yield* requiredAs(dnsLabel, `${path}.container`, container, 'must specify a container');
  }
  yield* validateTarget(source.target, `${path}.target`);
  yield* validateChoice(source.target, kind, `${path}.target`);
}

function* validateTarget(target: MetricTarget, path: string): Errors {
  const { type, averageUtilization: utilization } = target;
  if (!type) yield required(`${path}.type`, 'must specify a metric target type');
  if (!['AverageValue', 'Utilization', 'Value'].includes(type))
    yield invalid(`${path}.type`, type, 'must be either Utilization, Value, or AverageValue');
  for (const field of ['value', 'averageValue'] as const) {
    const amount = target[field];
    if (isQuantity(amount) && parseQuantity(amount).nanos <= 0n)
      yield invalid(`${path}.${field}`, String(amount), 'must be positive');
  }
  if (utilization !== undefined && utilization < 1)
    yield invalid(`${path}.averageUtilization`, utilization, 'must be greater than 0');
}

/** Checks that the target has the value fields that its metric type requires. */
function* validateChoice(
  { value, averageValue, averageUtilization }: MetricTarget,
  kind: keyof typeof SOURCES,
  path: string,
): Errors {
  if (kind === 'pods') {
    if (averageValue === undefined)
      yield required(`${path}.averageValue`, 'must specify a positive target averageValue');
  } else if (kind === 'object') {
    if (value === undefined && averageValue === undefined)
      yield required(`${path}.averageValue`, 'must set either a target value or averageValue');
  } else if (kind === 'external') {
    const both = 'a target value for metric';
    if (value === undefined && averageValue === undefined)
      yield required(`${path}.averageValue`, `must set either ${both} or a per-pod target`);
    if (value !== undefined && averageValue !== undefined)
      yield forbidden(`${path}.value`, `may not set both ${both} and a per-pod target`);
  } else {
    if (averageUtilization === undefined && averageValue === undefined)
      yield required(
        `${path}.averageUtilization`,
        'must set either a target raw value or a target utilization',
      );
    if (averageUtilization !== undefined && averageValue !== undefined)
      yield forbidden(`${path}.averageValue`, 'may not set both a target raw value and a target utilization');
  }
}

const WINDOW_SECONDS_MAX = 3600;
const PERIOD_SECONDS_MAX = 1800;

function* validateRules(rules: HPAScalingRules, path: string): Errors {
  const { stabilizationWindowSeconds: window = 0, selectPolicy, policies = [], tolerance } = rules;
  const at = `${path}.stabilizationWindowSeconds`;
  yield* atLeastZero(at, window);
  if (window > WINDOW_SECONDS_MAX)
    yield invalid(at, window, `must be less than or equal to ${WINDOW_SECONDS_MAX}`);
  yield* optionalOneOf(`${path}.selectPolicy`, selectPolicy, ['Disabled', 'Max', 'Min']);
  if (policies.length === 0) yield required(`${path}.policies`, 'must specify at least one Policy');
  yield* validateEach(policies, `${path}.policies`, validateScalingPolicy);
  if (tolerance !== undefined) yield* validateAmount('tolerance', tolerance, `${path}.tolerance`);
}

function* validateScalingPolicy({ type, value, periodSeconds }: HPAScalingPolicy, path: string): Errors {
  const types = ['Percent', 'Pods'];
  if (!types.includes(type)) yield notSupported(`${path}.type`, type, types);
  yield* aboveZero(`${path}.value`, value);
  const at = `${path}.periodSeconds`;
  yield* aboveZero(at, periodSeconds);
  if (periodSeconds > PERIOD_SECONDS_MAX)
    yield invalid(at, periodSeconds, `must be less than or equal to ${PERIOD_SECONDS_MAX}`);
}

export function* validateAutoscalerStatus({ status }: HorizontalPodAutoscaler): Errors {
  for (const [{ observedGeneration }, at] of withPaths(status?.conditions, 'status.conditions'))
    yield* nonNegative(`${at}.observedGeneration`, observedGeneration);
  yield* nonNegative('status.currentReplicas', status?.currentReplicas);
  yield* nonNegative('status.desiredReplicas', status?.desiredReplicas);
}
