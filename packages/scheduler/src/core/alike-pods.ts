/**
 * Caches plugin results for unchanged nodes. Similar pods usually arrive in a row, and only one node changes from one pod to the next. If a
 * plugin declares `dependsOn`, its results for the previous pod are reused for the next pod with the same inputs. This only saves CPU and
 * does not change any decision (docs/adr/0057-what-a-pod-costs-the-scheduler.md).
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

function createMemory<T>(): (needs: unknown, cluster: ClusterView, judge: Judge<T>) => Judge<T> {
  // `states` and `results` are indexed by node position. Reordering the nodes is safe, because a result is only reused if its stored state
  // is the node's current one.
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
