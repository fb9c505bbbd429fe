/**
 * Horizontal pod autoscaler — sets the replicas of any object with a `scale` subresource according to the
 * metrics of its pods.
 * Reads: horizontalpodautoscalers, pods (cache), the metrics APIs.
 * Writes: the target's scale, horizontalpodautoscalers/status.
 * Invariants
 *   HPA-1  the replicas stay between minReplicas and maxReplicas
 *   HPA-2  if a metric cannot be read, the replicas are never reduced
 *   HPA-3  a target with zero replicas is only scaled up if the autoscaler itself scaled it to zero
 */
import {
  getCondition,
  HorizontalPodAutoscaler,
  type HorizontalPodAutoscalerCondition as Condition,
  type HorizontalPodAutoscalerStatus,
  type MetricStatus,
  isStatus,
  type LabelMatcher,
  objectKey,
  parseLabelSelector,
  Pod,
  removeCondition,
  type Scale,
  semanticEqual,
  setCondition,
} from '@kubelab/api';
import {
  type ControllerDeps,
  type ControllerSpec,
  done,
  indexByLabels,
  type ObjectKey,
  type Result,
} from '@kubelab/client';
import { assert, errorMessage, rfc3339 } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { compareText } from '@kubelab/component-base/text';
import type { ControllerManagerFlags } from '../flags.ts';
import { copyOf } from '../shared/objects.ts';
import { ownWrites } from '../shared/own-writes.ts';
import type { CachedPod } from '../shared/pods.ts';
import { ScaleClient } from '../shared/scale-client.ts';
import { type Bounds, limitReplicas, newHistory, type ScalingHistory } from './behavior.ts';
import { MetricsClient } from './metrics-client.ts';
import { type Measured, measure, MetricError, type CachedAutoscaler } from './measure.ts';

type AutoscalerFlag = keyof ControllerManagerFlags & `horizontal-pod-autoscaler-${string}`;
type AutoscalerFlags = Pick<ControllerManagerFlags, AutoscalerFlag>;

interface Outcome {
  readonly desiredReplicas: number;
  readonly currentReplicas: number;
  readonly currentMetrics?: MetricStatus[] | undefined;
  readonly lastScaleTime?: string;
}
type Proposed = { replicas?: number; reason: string; statuses?: MetricStatus[] };
/** Sets the status condition of this type. */
type Tell = (type: string, status: 'True' | 'False', reason: string, message: string) => void;

export function horizontalPodAutoscaler(
  deps: ControllerDeps,
  flags: AutoscalerFlags,
  gates = new FeatureGates([]),
): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const autoscalers = informers.of(HorizontalPodAutoscaler);
  const latest = ownWrites(autoscalers);
  const canScaleToZero = gates.enabled('HPAScaleToZero');
  const pods = informers.of(Pod);
  const podsMatching = indexByLabels(pods);
  const scales = new ScaleClient(client, clock);
  const metrics = new MetricsClient(client, scales);
  const histories = new Map<ObjectKey, ScalingHistory>();
  /** The selector of each autoscaler's target, used to detect pods that more than one autoscaler selects. */
  const selectors = new Map<ObjectKey, LabelMatcher>();

  return {
    name: 'horizontalpodautoscaling',
    workers: 5,
    watch(enqueue) {
      autoscalers.addHandler({
        onAdd: (hpa) => enqueue(objectKey(hpa)),
        // Status updates do not need another pass.
        onUpdate: (old, hpa) => !semanticEqual(old.spec, hpa.spec) && enqueue(objectKey(hpa)),
        onDelete: (hpa) => {
          histories.delete(objectKey(hpa));
          selectors.delete(objectKey(hpa));
        },
      });
    },
    async reconcile(key): Promise<Result> {
      const hpa = latest.get(key);
      if (hpa?.spec === undefined) return done;

      let conditions: Condition[] = (hpa.status?.conditions ?? []).map((one) => ({ ...one }));
      if (!canScaleToZero) conditions = removeCondition(conditions, ZERO);
      const tell: Tell = (type, status, reason, message) => {
        conditions = setCondition(conditions, { type, status, reason, message }, rfc3339(clock.now()));
      };
      let seen = hpa;
      const save = async (outcome?: Outcome) => {
        seen = await writeStatus(seen, outcome, conditions);
      };

      await save(await scaleOnce(hpa, key, tell, save));
      return { requeueAfterMs: flags['horizontal-pod-autoscaler-sync-period'] };
    },
  };

  async function scaleOnce(
    hpa: CachedAutoscaler,
    key: ObjectKey,
    tell: Tell,
    save: () => Promise<void>,
  ): Promise<Outcome | undefined> {
    const { namespace = '' } = hpa.metadata;
    const { scaleTargetRef, minReplicas: min = 1, maxReplicas: max, behavior } = hpa.spec;
    const about = `${scaleTargetRef.kind}/${namespace}/${scaleTargetRef.name}`;
    let scale: Scale;
    try {
      scale = await scales.get(scaleTargetRef, namespace);
    } catch (error) {
      const why = errorMessage(error);
      warn(hpa, 'FailedGetScale', why);
      tell(ABLE, 'False', 'FailedGetScale', `${UNABLE} get the target's current scale: ${why}`);
      return undefined;
    }
    tell(ABLE, 'True', 'SucceededGetScale', "the HPA controller was able to get the target's current scale");
    const current = scale.spec?.replicas ?? 0;
    const desired = hpa.status?.desiredReplicas ?? 0;
    const history = histories.getOrInsertComputed(key, () => newHistory(current, clock.monotonic()));
    const bounds = { min, max, current };

    // HPA-3: scaling a workload to zero by hand pauses its autoscaler.
    const isScaledToZero = canScaleToZero && getCondition(hpa.status?.conditions, ZERO)?.status === 'True';
    if (current === 0 && !(isScaledToZero && (min > 0 || hasMetricWithoutPods(hpa)))) {
      const message = 'scaling is disabled since the replica count of the target is zero';
      tell(ACTIVE, 'False', 'ScalingDisabled', message);
      return { desiredReplicas: 0, currentReplicas: current, currentMetrics: undefined };
    }
    const range = outOfRange(bounds);
    const measured = range ?? (await measureAll(hpa, key, scale, tell));
    const { reason, statuses: currentMetrics } = measured;
    if (measured.replicas === undefined)
      return { desiredReplicas: desired, currentReplicas: current, currentMetrics };
    let { replicas } = measured;
    if (range === undefined) {
      const downscaleStabilizationMs = flags['horizontal-pod-autoscaler-downscale-stabilization'];
      const limits = { behavior, downscaleStabilizationMs };
      const limited = limitReplicas(replicas, bounds, limits, history, clock.monotonic());
      replicas = limited.replicas;
      tell(ABLE, 'True', limited.ableToScale.reason, limited.ableToScale.message);
      const { scalingLimited: told } = limited;
      tell(LIMITED, told.status, told.reason, told.message);
    }
    if (replicas === current) return { desiredReplicas: replicas, currentReplicas: current, currentMetrics };
    assert(replicas >= min && (replicas <= max || replicas < current), 'HPA-1');

    // Store the condition before scaling to zero. If it were lost afterwards, the workload would look as if
    // it had been scaled to zero by hand, and would never be scaled up again.
    if (canScaleToZero && replicas === 0) {
      tell(ZERO, 'True', ZERO, 'the HPA controller scaled the workload to zero');
      await save();
    }

    try {
      await scales.setReplicas(scaleTargetRef, namespace, replicas);
    } catch (error) {
      const why = errorMessage(error);
      warn(hpa, 'FailedRescale', `New size: ${replicas}; reason: ${reason}; error: ${why}`);
      tell(ABLE, 'False', 'FailedUpdateScale', `${UNABLE} update the target scale: ${why}`);
      // Only a rejection is certain. After a timeout, the write may still have taken effect.
      if (canScaleToZero && replicas === 0 && isStatus(error, 'Forbidden', 'Invalid')) tell(...NOT_ZERO);
      return { desiredReplicas: desired, currentReplicas: current, currentMetrics };
    }
    history.changes.push({ atMs: clock.monotonic(), count: replicas - current });
    const message = `the HPA controller was able to update the target scale to ${replicas}`;
    tell(ABLE, 'True', 'SucceededRescale', message);
    if (canScaleToZero && replicas > 0) tell(...NOT_ZERO);
    events.event(hpa, 'Normal', 'SuccessfulRescale', `New size: ${replicas}; reason: ${reason}`);
    deps.log.info('scaled', { target: about, from: current, to: replicas });
    return {
      desiredReplicas: replicas,
      currentReplicas: current,
      lastScaleTime: rfc3339(clock.now()),
      currentMetrics,
    };
  }

  /**
   * Returns the highest replica count that any metric proposes. Returns no count if the result is uncertain
   * because some metrics could not be read (HPA-2).
   */
  async function measureAll(
    hpa: CachedAutoscaler,
    key: ObjectKey,
    scale: Scale,
    tell: Tell,
  ): Promise<Proposed> {
    const { namespace = '' } = hpa.metadata;
    const refuse = (reason: string, message: string) => {
      warn(hpa, reason, message);
      warn(hpa, 'FailedComputeMetricsReplicas', message);
      return { reason: message };
    };
    const selector = scale.status?.selector ?? '';
    if (selector === '') {
      tell(ACTIVE, 'False', 'InvalidSelector', "the HPA target's scale is missing a selector");
      return refuse('SelectorRequired', 'selector is required');
    }
    const matcher = parseLabelSelector(selector);
    selectors.set(key, matcher);
    const own = podsMatching(namespace, matcher);
    const rivals = [...selectors.keys()].filter((other) => other === key || isRival(other, namespace, own));
    if (rivals.length > 1) {
      const names = rivals.toSorted(compareText).slice(0, 2).join(' ');
      const message = `pods by selector ${selector} are controlled by more than one HPA (e.g. [${names}])`;
      tell(ACTIVE, 'False', 'AmbiguousSelector', message);
      return refuse('AmbiguousSelector', message);
    }
    const currentReplicas = scale.spec?.replicas ?? 0;
    const view = {
      currentReplicas,
      existingReplicas: scale.status?.replicas ?? 0,
      pods: own,
      selector,
      nowMs: clock.now(),
      start: {
        cpuInitializationMs: flags['horizontal-pod-autoscaler-cpu-initialization-period'],
        initialReadinessDelayMs: flags['horizontal-pod-autoscaler-initial-readiness-delay'],
      },
      tolerance: flags['horizontal-pod-autoscaler-tolerance'],
    };
    let best: Measured | undefined;
    const failures: MetricError[] = [];
    // kubectl matches statuses to `spec.metrics` by index, so a failed metric needs a placeholder.
    const statuses: MetricStatus[] = [];
    const { metrics: specs = [] } = hpa.spec;
    for (const spec of specs) {
      try {
        const found = await measure(hpa, spec, view, metrics);
        statuses.push(found.status);
        if (best === undefined || found.replicas > best.replicas) best = found;
      } catch (error) {
        if (!(error instanceof MetricError)) throw error;
        statuses.push({ type: '' });
        failures.push(error);
        warn(hpa, error.reason, error.message);
      }
    }
    const [failure] = failures;
    if (failure !== undefined && (best === undefined || best.replicas < currentReplicas)) {
      const message = `the HPA was unable to compute the replica count: ${failure.message}`;
      tell(ACTIVE, 'False', failure.reason, message);
      const total = `invalid metrics (${failures.length} invalid out of ${specs.length})`;
      warn(hpa, 'FailedComputeMetricsReplicas', `${total}, first error is: ${failure.summary}`);
      return { reason: message, statuses };
    }
    if (best === undefined) return { reason: 'no metrics', statuses };
    const message = `the HPA was able to successfully calculate a replica count from ${best.name}`;
    tell(ACTIVE, 'True', 'ValidMetricFound', message);
    return { replicas: best.replicas, reason: reasonOf(best, currentReplicas), statuses };
  }

  /** Whether another autoscaler in the namespace also selects one of these pods. */
  function isRival(other: ObjectKey, namespace: string, own: readonly CachedPod[]): boolean {
    const matcher = selectors.get(other);
    if (matcher === undefined || autoscalers.get(other)?.metadata.namespace !== namespace) return false;
    return own.some((pod) => matcher.matches(pod.metadata.labels));
  }

  async function writeStatus(
    hpa: CachedAutoscaler,
    outcome: Outcome | undefined,
    conditions: Condition[],
  ): Promise<CachedAutoscaler> {
    const old = copyOf<HorizontalPodAutoscalerStatus>(hpa.status ?? { desiredReplicas: 0 });
    const observed = outcome && { ...outcome, observedGeneration: hpa.metadata.generation };
    const status = { ...old, ...observed, conditions };
    if (semanticEqual(hpa.status, status)) return hpa;

    const written = await client.updateStatus(HorizontalPodAutoscaler, { ...hpa, status });
    latest.remember(written);
    return written;
  }

  function warn(hpa: CachedAutoscaler, reason: string, message: string): void {
    events.event(hpa, 'Warning', reason, message);
  }
}

const ABLE = 'AbleToScale';
const ACTIVE = 'ScalingActive';
const LIMITED = 'ScalingLimited';
const ZERO = 'ScaledToZero';
const NOT_ZERO = [
  ZERO,
  'False',
  'NotScaledToZero',
  'the HPA controller did not scale the workload to zero',
] as const;
const UNABLE = 'the HPA controller was unable to';

/** Whether the autoscaler has a metric that can be read while the target has no pods. */
function hasMetricWithoutPods({ spec }: CachedAutoscaler): boolean {
  return spec.metrics?.some(({ type }) => type === 'Object' || type === 'External') === true;
}

function reasonOf({ name, replicas }: Measured, currentReplicas: number): string {
  if (replicas === currentReplicas) return '';
  return replicas > currentReplicas ? `${name} above target` : 'All metrics below target';
}

/**
 * Proposes `minReplicas` or `maxReplicas` if the current replica count is outside that range, regardless of
 * the metrics.
 */
function outOfRange({ min, max, current }: Bounds): Proposed | undefined {
  if (current > max) return { replicas: max, reason: 'Current number of replicas above Spec.MaxReplicas' };
  if (current < min) return { replicas: min, reason: 'Current number of replicas below Spec.MinReplicas' };
  return undefined;
}
