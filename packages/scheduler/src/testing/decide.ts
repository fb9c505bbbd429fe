import { SchedulerCache } from '../core/cache.ts';
import type { ClusterObjects } from '../core/framework.ts';
import { podInfoOf } from '../core/pod-info.ts';
import { planPreemption } from '../core/preemption.ts';
import { findFeasible, scoreByRule } from '../core/select-node.ts';
import { explainDecision } from '../decisions/explain.ts';
import { buildProfile } from '../profile.ts';
import { clusterOf } from './fixtures.ts';
import { randomCluster } from './random-cluster.ts';

export const current = {
  SchedulerCache,
  podInfoOf,
  planPreemption,
  findFeasible,
  scoreByRule,
  explainDecision,
  buildProfile,
};

/**
 * Returns everything that a version of the scheduler decides and explains for one pod in a random cluster.
 */
export function decide(seed: number, code = current) {
  const { nodes, pods, claims, volumes, storageClass, budget, nodeName, randomPod } = randomCluster(seed);
  const cache = new code.SchedulerCache();
  for (const node of nodes) cache.setNode(node);
  for (const pod of pods) cache.setPod(pod);
  const objects: ClusterObjects = {
    ...clusterOf([]).objects,
    volumeClaim: (_, name) => claims.find(({ metadata }) => metadata.name === name),
    volumes: () => volumes,
    storageClass: () => storageClass,
    disruptionBudgets: () => [budget],
  };
  const cluster = { nodes: cache.nodes(), objects };
  const nominations = new Map([[nodeName(), [code.podInfoOf(randomPod('nominated'))]]]);
  const info = code.podInfoOf(randomPod('incoming', { priority: 2 }));
  // Earlier releases do not score storage.
  const profile = code.buildProfile({ plugins: { score: { disabled: [{ name: 'VolumeBinding' }] } } });
  const table = code.explainDecision({ info, timeMs: 0 }, profile, cluster);
  const scores = code.scoreByRule(info, profile, cluster, cluster.nodes);
  const found = code.findFeasible(info, profile, { cluster, nominations });
  if (found.diagnosis === undefined) return { table, scores, verdicts: found.verdicts };
  const { diagnosis } = found;
  const plan = code.planPreemption(info, { profile, cluster, nominations, diagnosis });
  if (plan.nodeName === undefined) return { table, scores, diagnosis, message: plan.message };
  return { table, scores, diagnosis, ...plan, victims: plan.victims.map(({ key }) => key) };
}
