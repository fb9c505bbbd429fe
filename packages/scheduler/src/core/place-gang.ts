import type { Random } from '@kubelab/component-base';
import type { Comparison } from '../decisions/decision-log.ts';
import type { SchedulerCache } from './cache.ts';
import type { ClusterObjects, Profile } from './framework.ts';
import { domainFilter, type GangState } from './gang.ts';
import type { NodeInfo } from './node-info.ts';
import type { Nominator } from './nominations.ts';
import type { QueuedPod } from './queue.ts';
import { type Diagnosis, findFeasible, pickBest, scoreByRule, totalsOf } from './select-node.ts';

interface Cluster {
  readonly cache: SchedulerCache;
  readonly objects: ClusterObjects;
  readonly nominator: Nominator;
  readonly random: Random;
}

export interface GangPlaces {
  readonly placed: readonly {
    readonly queued: QueuedPod;
    readonly node: NodeInfo;
    readonly comparison: Comparison;
  }[];
  readonly left: readonly { readonly queued: QueuedPod; readonly diagnosis: Diagnosis }[];
}

/**
 * Simulates scheduling all pods of a gang, and picks the domain that fits the most pods. The first domain
 * wins a tie.
 */
export function placeGang(
  pods: readonly QueuedPod[],
  domains: Extract<GangState, { is: 'complete' }>['domains'],
  profile: Profile,
  cluster: Cluster,
): GangPlaces {
  const profiles = domains?.map((domain) => ({
    ...profile,
    filters: [domainFilter(domain), ...profile.filters],
  }));
  return (profiles ?? [profile])
    .map((each) => placeTogether(pods, each, cluster))
    .reduce((best, next) => (next.placed.length > best.placed.length ? next : best));
}

/**
 * Places the pods one by one, assuming each pod in the cache before placing the next. The cache is restored
 * at the end.
 */
function placeTogether(pods: readonly QueuedPod[], profile: Profile, cluster: Cluster): GangPlaces {
  const { cache, objects, nominator, random } = cluster;
  const placed: GangPlaces['placed'][number][] = [];
  const left: GangPlaces['left'][number][] = [];
  try {
    for (const queued of pods) {
      const now = { nodes: cache.nodes(), objects };
      const found = findFeasible(queued.info, profile, { cluster: now, nominations: nominator.all() });
      if (found.diagnosis !== undefined) {
        left.push({ queued, diagnosis: found.diagnosis });
        continue;
      }
      const rules = scoreByRule(queued.info, profile, now, found.feasible);
      const node = pickBest(found.feasible, totalsOf(rules, found.feasible.length), random);
      cache.assume(queued.info, node.name);
      placed.push({ queued, node, comparison: { refused: found.verdicts, nodes: found.feasible, rules } });
    }
  } finally {
    for (const { queued } of placed) cache.forget(queued.info.key, queued.info.pod.metadata.uid);
  }
  return { placed, left };
}
