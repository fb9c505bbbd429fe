/**
 * Schedules a pod with the help of extenders: HTTP services that filter and score nodes after the plugins,
 * and may also bind the pod. The cluster can change while they are called, so the chosen node is checked
 * again.
 *
 * In Kubernetes: `findNodesThatPassExtenders`, `prioritizeNodes` and `extendersBinding` in
 * pkg/scheduler/schedule_one.go.
 */
import { errorMessage, isInternalError } from '@kubelab/component-base';
import type { ClusterView } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { pickBest, prepareFilters, runFilters, scoreByRule, totalsOf } from '../core/select-node.ts';
import { askExtenders, type Extender } from '../shell/extender.ts';
import type { AttemptResult } from '../shell/prometheus-metrics.ts';
import type { Attempt } from './attempt.ts';
import { assumeAndBind } from './binding.ts';
import { markUnschedulable, retryAfterError } from './failure.ts';

export async function scheduleWithExtenders(
  attempt: Attempt,
  extenders: readonly Extender[],
): Promise<AttemptResult> {
  const { state, queued, profile } = attempt;
  const cluster = state.cluster();

  // An extender may reject the nominated node, so it needs the other nodes too.
  const prefersNominated = false;
  const found = state.filterNodes(queued.info, profile, cluster, prefersNominated);
  if (found.diagnosis !== undefined) return markUnschedulable(attempt, found.diagnosis);

  try {
    return await placeByExtenders(attempt, extenders, cluster, found.feasible);
  } catch (error) {
    if (isInternalError(error)) throw error;
    retryAfterError(state, queued, errorMessage(error));
    return 'error';
  }
}

async function placeByExtenders(
  attempt: Attempt,
  extenders: readonly Extender[],
  cluster: ClusterView,
  feasible: readonly NodeInfo[],
): Promise<AttemptResult> {
  const { state, queued, profile } = attempt;
  const { info } = queued;
  const changesBefore = state.changeCount;
  const answer = await askExtenders(info.pod, feasible, extenders);

  const { nodes, verdicts } = answer;
  if (nodes.length === 0) {
    markUnschedulable(attempt, { nodeCount: cluster.nodes.length, verdicts });
    // The pod was out of the queue during the calls, so it missed any cluster events. If there were any,
    // simulate a `NodeAdd` event to retry it.
    if (state.changeCount !== changesBefore) state.queue.moveOn('NodeAdd', state.deps.clock.monotonic());
    return 'unschedulable';
  }

  const totals = totalsOf(scoreByRule(info, profile, cluster, nodes), nodes.length);
  const scores = totals.map((total, index) => total + (answer.scores[index] ?? 0));
  const node = pickBest(nodes, scores, state.deps.random);

  const filters = prepareFilters(info, profile, state.cluster());
  if (!node.isKnown || !Array.isArray(filters) || runFilters(node, filters) !== undefined)
    throw new Error(`node ${node.name} changed while the extenders were being called`);

  // An extender may bind the pod in place of the scheduler.
  const binder = extenders.reduceRight((next, extender) => extender.before(next), state.binder);
  const rules = [{ plugin: 'RulesAndExtenders', scores }];
  assumeAndBind(attempt, node, { refused: verdicts, nodes, rules }, binder);
  return 'scheduled';
}
