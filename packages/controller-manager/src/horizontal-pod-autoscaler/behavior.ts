/** Limits how fast an autoscaler reacts to its metrics, using stabilization windows and rate limits. */
import type { HorizontalPodAutoscalerBehavior, HPAScalingRules } from '@kubelab/api';
import { type Cached, sum } from '../shared/objects.ts';

type Rules = Cached<HPAScalingRules>;

/** Recent recommendations and changes, the only state of an autoscaler. */
export interface ScalingHistory {
  readonly recommendations: { readonly atMs: number; readonly replicas: number }[];
  /**
   * The recent scaling events. `count` is the number of replicas that were added, and is negative for a
   * scale-down.
   */
  readonly changes: { readonly atMs: number; readonly count: number }[];
}

const HISTORY_MS = 3_600_000;
/** If the autoscaler has no `behavior`, one pass scales up to at most max(2 × current replicas, 4). */
const PLAIN_FACTOR = 2;
const PLAIN_MIN = 4;

export interface Bounds {
  readonly min: number;
  readonly max: number;
  readonly current: number;
}

export interface Limited {
  readonly replicas: number;
  readonly ableToScale: { readonly reason: string; readonly message: string };
  readonly scalingLimited: {
    readonly status: 'True' | 'False';
    readonly reason: string;
    readonly message: string;
  };
}

export interface LimitRules {
  readonly behavior: Cached<HorizontalPodAutoscalerBehavior> | undefined;
  /** The stabilization window for scaling down if `behavior` does not set one. */
  readonly downscaleStabilizationMs: number;
}

/** Creates an autoscaler's history, with the current replica count as the first recommendation. */
export function newHistory(currentReplicas: number, nowMs: number): ScalingHistory {
  return { recommendations: [{ atMs: nowMs, replicas: currentReplicas }], changes: [] };
}

export function limitReplicas(
  wanted: number,
  bounds: Bounds,
  { behavior, downscaleStabilizationMs }: LimitRules,
  history: ScalingHistory,
  nowMs: number,
): Limited {
  const within = (windowMs: number) =>
    history.recommendations.filter(({ atMs }) => atMs > nowMs - windowMs).map(({ replicas }) => replicas);
  if (behavior === undefined) {
    const stabilized = Math.max(wanted, ...within(downscaleStabilizationMs));
    remember(history, wanted, nowMs);
    const ableToScale = stabilized === wanted ? READY : STABILIZED_DOWN;
    return { ableToScale, ...limitPlainly(stabilized, bounds) };
  }
  const { scaleUp: up = NO_RULES, scaleDown: down = NO_RULES } = behavior;
  const downWindowMs =
    down.stabilizationWindowSeconds === undefined
      ? downscaleStabilizationMs
      : down.stabilizationWindowSeconds * 1000;
  const least = Math.min(wanted, ...within((up.stabilizationWindowSeconds ?? 0) * 1000));
  const most = Math.max(wanted, ...within(downWindowMs));
  const stabilized = Math.min(Math.max(bounds.current, least), most);
  remember(history, wanted, nowMs);
  const stabilizedBy = wanted >= bounds.current ? STABILIZED_UP : STABILIZED_DOWN;
  return {
    ableToScale: stabilized === wanted ? READY : stabilizedBy,
    ...limitRate(stabilized, bounds, { up, down }, history, nowMs),
  };
}

/** A fallback for a missing `scaleUp` or `scaleDown`. Normally the API server sets defaults for both. */
const NO_RULES: Rules = { policies: [] };
const READY = { reason: 'ReadyForNewScale', message: 'recommended size matches current size' };
const STABILIZED_DOWN = {
  reason: 'ScaleDownStabilized',
  message: 'recent recommendations were higher than current one, applying the highest recent recommendation',
};
const STABILIZED_UP = {
  reason: 'ScaleUpStabilized',
  message: 'recent recommendations were lower than current one, applying the lowest recent recommendation',
};

type RateLimited = Omit<Limited, 'ableToScale'>;
const LIMITS = {
  ScaleUpLimit: 'the desired replica count is increasing faster than the maximum scale rate',
  ScaleDownLimit: 'the desired replica count is decreasing faster than the maximum scale rate',
  TooManyReplicas: 'the desired replica count is more than the maximum replica count',
  TooFewReplicas: 'the desired replica count is less than the minimum replica count',
} as const;

function limited(replicas: number, reason: keyof typeof LIMITS): RateLimited {
  return { replicas, scalingLimited: { status: 'True', reason, message: LIMITS[reason] } };
}

function unlimited(replicas: number): RateLimited {
  const message = 'the desired count is within the acceptable range';
  return { replicas, scalingLimited: { status: 'False', reason: 'DesiredWithinRange', message } };
}

function limitPlainly(wanted: number, { min, max, current }: Bounds): RateLimited {
  const fastest = Math.max(current * PLAIN_FACTOR, PLAIN_MIN);
  if (wanted < min) return limited(min, 'TooFewReplicas');
  if (wanted <= Math.min(max, fastest)) return unlimited(wanted);
  return max > fastest ? limited(fastest, 'ScaleUpLimit') : limited(max, 'TooManyReplicas');
}

function limitRate(
  wanted: number,
  { min, max, current }: Bounds,
  { up, down }: { readonly up: Rules; readonly down: Rules },
  history: ScalingHistory,
  nowMs: number,
): RateLimited {
  if (wanted > current) {
    const limit = Math.max(current, rateLimit(up, current, history, nowMs, 1));
    if (wanted > Math.min(max, limit))
      return limit < max ? limited(limit, 'ScaleUpLimit') : limited(max, 'TooManyReplicas');
  } else if (wanted < current) {
    const limit = Math.min(current, rateLimit(down, current, history, nowMs, -1));
    if (wanted < Math.max(min, limit))
      return limit > min ? limited(limit, 'ScaleDownLimit') : limited(min, 'TooFewReplicas');
  }
  return unlimited(wanted);
}

/**
 * Returns the replica limit that the scaling policies allow, based on the replica count at the start of each
 * policy's period.
 */
function rateLimit(
  rules: Rules,
  current: number,
  history: ScalingHistory,
  nowMs: number,
  sign: 1 | -1,
): number {
  const { policies = [], selectPolicy = 'Max' } = rules;
  if (selectPolicy === 'Disabled') return current;
  const limits = policies.map(({ type, value, periodSeconds }) => {
    const recent = history.changes.filter(({ atMs }) => atMs > nowMs - periodSeconds * 1000);
    const before = current - sum(recent, ({ count }) => count);
    if (type === 'Pods') return before + sign * value;
    return sign > 0 ? Math.ceil(before * (1 + value / 100)) : Math.trunc(before * (1 - value / 100));
  });
  const isFarthest = (selectPolicy === 'Max') === sign > 0;
  return isFarthest ? Math.max(...limits) : Math.min(...limits);
}

function remember(history: ScalingHistory, wanted: number, nowMs: number): void {
  const { recommendations, changes } = history;
  recommendations.push({ atMs: nowMs, replicas: wanted });
  for (const list of [recommendations, changes])
    while ((list[0]?.atMs ?? nowMs) < nowMs - HISTORY_MS) list.shift();
}
