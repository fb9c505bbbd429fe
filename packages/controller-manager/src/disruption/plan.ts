import {
  type Condition,
  isPodReady,
  type PodDisruptionBudget,
  scaledValue,
  setCondition,
} from '@kubelab/api';
import { type Cached, timeMs, withoutZeros } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';

export type CachedBudget = Cached<PodDisruptionBudget>;
type BudgetStatus = NonNullable<PodDisruptionBudget['status']>;

/** If an evicted pod is not marked for deletion within this time, the eviction is considered failed. */
const DELETION_TIMEOUT_MS = 120_000;

export interface BudgetView {
  readonly budget: CachedBudget;
  readonly pods: readonly CachedPod[];
  /** The total desired replica count of the pods' controllers. */
  readonly expectedCount: number;
  readonly nowMs: number;
  readonly nowText: string;
}

/**
 * Computes how many pods may be evicted now (PDB-1: evictions never take the healthy count below
 * desiredHealthy).
 */
export function budgetStatus({ budget, pods, expectedCount, nowMs, nowText }: BudgetView): BudgetStatus {
  const disruptedPods = stillDisrupted(budget, pods, nowMs);
  const alive = pods.filter((pod) => pod.metadata.deletionTimestamp === undefined);
  const currentHealthy = alive.filter(
    (pod) => isPodReady(pod) && disruptedPods[pod.metadata.name] === undefined,
  ).length;
  const { minAvailable, maxUnavailable } = budget.spec;
  const expectedPods = typeof minAvailable === 'number' ? pods.length : expectedCount;
  const desiredHealthy =
    maxUnavailable === undefined
      ? (scaledValue(minAvailable ?? 0, expectedPods, 'up') ?? 0)
      : Math.max(0, expectedPods - (scaledValue(maxUnavailable, expectedPods, 'up') ?? 0));
  const room = Math.max(0, currentHealthy - desiredHealthy);
  const disruptionsAllowed = expectedPods <= 0 ? 0 : room;
  const verdict = disruptionsAllowed > 0 ? SUFFICIENT : INSUFFICIENT;
  return {
    observedGeneration: budget.metadata.generation ?? 0,
    currentHealthy,
    desiredHealthy,
    expectedPods,
    disruptionsAllowed,
    ...(Object.keys(disruptedPods).length === 0 ? {} : { disruptedPods }),
    conditions: conditionsWith(verdict, budget, nowText),
  };
}

/**
 * Returns the SyncFailed status, which allows no evictions because the expected number of pods is unknown.
 * The counts and `observedGeneration` remain those of the last successful pass.
 */
export function failedStatus({ budget, nowText }: BudgetView, message: string): BudgetStatus {
  const {
    observedGeneration = 0,
    currentHealthy = 0,
    desiredHealthy = 0,
    expectedPods = 0,
    disruptedPods,
  } = budget.status ?? {};
  const verdict = { status: 'False', reason: 'SyncFailed', message, observedGeneration };
  return {
    ...withoutZeros({ observedGeneration }),
    currentHealthy,
    desiredHealthy,
    expectedPods,
    disruptionsAllowed: 0,
    ...(disruptedPods && { disruptedPods }),
    conditions: conditionsWith(verdict, budget, nowText),
  };
}

const SUFFICIENT = { status: 'True', reason: 'SufficientPods', message: '' };
const INSUFFICIENT = { status: 'False', reason: 'InsufficientPods', message: '' };

function conditionsWith(verdict: typeof SUFFICIENT, { metadata, status }: CachedBudget, now: string) {
  const seen = { observedGeneration: metadata.generation ?? 0, lastTransitionTime: now };
  const old = status?.conditions?.map((condition) => ({ ...condition }));
  return setCondition<Condition>(old, { type: 'DisruptionAllowed', ...seen, ...verdict }, now);
}

/**
 * Returns the `disruptedPods` entries to retain: recently allowed evictions whose pods are not yet marked for
 * deletion.
 */
function stillDisrupted(
  budget: CachedBudget,
  pods: readonly CachedPod[],
  nowMs: number,
): Record<string, string> {
  const waiting = new Set(
    pods
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata.name),
  );
  return Object.fromEntries(
    Object.entries(budget.status?.disruptedPods ?? {}).filter(
      ([name, since]) => waiting.has(name) && timeMs(since) + DELETION_TIMEOUT_MS > nowMs,
    ),
  );
}
