/**
 * Disruption controller — writes to the status of a PodDisruptionBudget how many of its pods may be evicted
 * now.
 * Reads: poddisruptionbudgets, pods and the controllers of pods (cache).
 * Writes: poddisruptionbudgets/status, pods/status (`stale-conditions.ts`).
 * Invariants
 *   PDB-1  disruptionsAllowed is never more than currentHealthy - desiredHealthy; if the state is unclear, it
 *          is 0
 *   PDB-2  for a controller of any kind, the expected number of pods comes from its `scale` subresource
 */
import {
  controllerOf,
  type LabelMatcher,
  labelSelectorMatcher,
  objectKey,
  Pod,
  PodDisruptionBudget,
  semanticEqual,
} from '@kubelab/api';
import {
  type ControllerDeps,
  type ControllerSpec,
  done,
  indexByLabels,
  indexBySelector,
} from '@kubelab/client';
import { assert, errorMessage, rfc3339 } from '@kubelab/component-base';
import type { CachedPod } from '../shared/pods.ts';
import { printSelector } from '../shared/print-selector.ts';
import { restAfter } from '../shared/rest.ts';
import { enqueueSelf, onAny, onLatest } from '../shared/watching.ts';
import { budgetStatus, failedStatus, type CachedBudget } from './plan.ts';
import { ownerScales } from './owner-scales.ts';
import { pendingDisruption, resetIfStale } from './stale-conditions.ts';

/** Prefix of queue keys for pods that have a `DisruptionTarget` condition. */
const POD = 'pod:';

export function disruptionController(deps: ControllerDeps): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const budgets = informers.of(PodDisruptionBudget);
  const pods = informers.of(Pod);
  const podsMatching = indexByLabels(pods);
  const budgetsOf = indexBySelector(budgets, selectorOf);
  const scaleOf = ownerScales(deps);

  return {
    name: 'disruption',
    workers: 2,
    watch(enqueue) {
      enqueueSelf(budgets, enqueue);
      onAny(pods, (pod) => {
        if (pendingDisruption(pod) !== undefined) enqueue(POD + objectKey(pod));
        for (const budget of budgetsOf(pod)) enqueue(objectKey(budget));
      });
      onLatest(pods, warnOfOverlap);
    },
    async reconcile(key) {
      if (key.startsWith(POD)) {
        const pod = pods.get(key.slice(POD.length));
        return pod === undefined ? done : await resetIfStale(deps, pod);
      }
      const budget = budgets.get(key);
      if (budget === undefined) return done;
      const own = podsMatching(budget.metadata.namespace, selectorOf(budget));
      if (own.length === 0) events.event(budget, 'Normal', 'NoPods', 'No matching pods found');
      const nowMs = clock.now();
      const { expectedCount, failure } = await expected(budget, own);
      const view = { budget, pods: own, expectedCount, nowMs, nowText: rfc3339(nowMs) };
      const status = failure === undefined ? budgetStatus(view) : failedStatus(view, errorMessage(failure));
      const room = Math.max(0, (status.currentHealthy ?? 0) - (status.desiredHealthy ?? 0));
      assert((status.disruptionsAllowed ?? 0) <= room, 'PDB-1');
      if (!semanticEqual(budget.status, status))
        await client.updateStatus(PodDisruptionBudget, { ...budget, status });
      if (failure !== undefined) throw failure;
      return restAfter(own.length, status.disruptedPods === undefined ? undefined : 30_000);
    },
  };

  /** The API server rejects the eviction of a pod that has several budgets. */
  function warnOfOverlap(pod: CachedPod): void {
    const names = budgetsOf(pod).map(({ metadata }) => `"${metadata.name}"`);
    if (names.length < 2) return;

    const { namespace, name } = pod.metadata;
    const what = `Pod "${namespace}"/"${name}" matches multiple PodDisruptionBudgets [${names.toSorted().join(' ')}]`;
    events.event(
      pod,
      'Warning',
      'MultiplePodDisruptionBudgets',
      `${what}. Overlapping PDBs are unsupported for eviction.`,
    );
  }

  /**
   * Sums the desired replicas of the pods' controllers, counting each controller once. Pods without a
   * controller are not counted, because nothing would replace them.
   */
  async function expected(
    budget: CachedBudget,
    own: readonly CachedPod[],
  ): Promise<{ readonly expectedCount: number; readonly failure?: unknown }> {
    // If `minAvailable` is a number, the replica counts of the pods' controllers are not needed.
    const { minAvailable, maxUnavailable } = budget.spec;
    if (maxUnavailable === undefined && typeof minAvailable !== 'string')
      return { expectedCount: minAvailable === undefined ? 0 : own.length };
    const owners = new Map(own.map((pod) => [controllerOf(pod)?.uid, pod]));
    // Pods without a controller are under the key `undefined`.
    if (owners.delete(undefined)) events.event(budget, 'Warning', 'UnmanagedPods', unmanaged(budget));
    try {
      const wanted = new Map<string, number>();
      for (const pod of owners.values()) {
        const { uid, replicas } = await scaleOf(pod);
        wanted.set(uid, replicas);
      }
      return { expectedCount: [...wanted.values()].reduce((total, replicas) => total + replicas, 0) };
    } catch (failure) {
      const why = `Failed to calculate the number of expected pods: ${errorMessage(failure)}`;
      events.event(budget, 'Warning', 'CalculateExpectedPodCountFailed', why);
      return { expectedCount: 0, failure };
    }
  }
}

function unmanaged({ spec: { selector } }: CachedBudget): string {
  return [
    `Pods selected by this PodDisruptionBudget (selector: ${printSelector(selector)}) were found to be unmanaged.`,
    'As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior.',
    'To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.',
  ].join(' ');
}

/** A budget without a selector matches no pods; one with an empty selector matches all in its namespace. */
function selectorOf(budget: CachedBudget): LabelMatcher {
  return labelSelectorMatcher(budget.spec.selector);
}
