/**
 * Caches plugin results for unchanged nodes. This pays off because similar pods usually arrive one after
 * another, and scheduling a pod changes only one node. If a plugin declares its inputs in `dependsOn`, its
 * results are reused when the next pod has the same inputs. The cache only saves CPU time and never changes a
 * decision (docs/internals/adr/0057-per-pod-cost.md).
 */
import type { ClusterView, FilterPlugin, Profile, Rejection, ScorePlugin } from './framework.ts';
import type { NodeInfo } from './node-info.ts';

export function rememberingResults(profile: Profile): Profile {
  return {
    ...profile,
    filters: profile.filters.map(rememberingFilter),
    scores: profile.scores.map(({ plugin, weight }) => ({ plugin: rememberingScore(plugin), weight })),
  };
}

function rememberingFilter(plugin: FilterPlugin): FilterPlugin {
  if (plugin.dependsOn === undefined) return plugin;
  const remember = createMemory<Rejection | undefined>();
  return {
    ...plugin,
    filter(pod, cluster) {
      const check = plugin.filter(pod, cluster);
      return typeof check === 'function' ? remember(plugin.dependsOn?.(pod), cluster, check) : check;
    },
  };
}

function rememberingScore(plugin: ScorePlugin): ScorePlugin {
  if (plugin.dependsOn === undefined) return plugin;
  const remember = createMemory<number>();
  return {
    ...plugin,
    score(pod, cluster, nodes) {
      const scorer = plugin.score(pod, cluster, nodes);
      return scorer && { ...scorer, score: remember(plugin.dependsOn?.(pod), cluster, scorer.score) };
    },
  };
}

type Judge<T> = (node: NodeInfo) => T;

/**
 * Returns a function that wraps `judge`, so that it is only asked again if `needs` or the node has changed.
 */
export function createMemory<T>(): (needs: unknown, cluster: ClusterView, judge: Judge<T>) => Judge<T> {
  // `states` and `results` are indexed by the node's position in the list. It is safe if positions change,
  // because a result is reused only if the state stored with it is the node's current state.
  let last = { inputKey: '', states: [] as (object | undefined)[], results: [] as (T | undefined)[] };
  return (needs, { nodes }, judge) => {
    if (needs === undefined) return judge;
    const inputKey = JSON.stringify(needs);
    if (inputKey !== last.inputKey || nodes.length > last.states.length)
      last = { inputKey, states: nodes.map(() => undefined), results: nodes.map(() => undefined) };
    const { states, results } = last;
    return (node) => {
      const { position, state } = node;
      if (states[position] === state) return results[position] as T;
      const result = judge(node);
      if (position < states.length) {
        states[position] = state;
        results[position] = result;
      }
      return result;
    };
  };
}
