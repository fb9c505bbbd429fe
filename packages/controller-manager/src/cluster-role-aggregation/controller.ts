/**
 * ClusterRole aggregation controller — gives a role with an aggregationRule the rules of all roles that its
 * selectors match.
 * Reads: clusterroles (cache). Writes: clusterroles.
 */
import {
  type AggregationRule,
  ClusterRole,
  canonicalJson,
  labelSelectorMatcher,
  type PolicyRule,
  semanticEqual,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { compareText } from '@kubelab/component-base/text';
import type { Cached } from '../shared/objects.ts';
import { onAny } from '../shared/watching.ts';

type CachedRole = Cached<ClusterRole>;

export function clusterRoleAggregationController({ client, informers }: ControllerDeps): ControllerSpec {
  const roles = informers.of(ClusterRole);

  return {
    name: 'clusterrole-aggregation-controller',
    workers: 2,
    watch(enqueue) {
      // Any role may be part of any aggregate, so all aggregates are checked; there are only a few.
      onAny(roles, () => {
        for (const role of roles.list()) if (role.aggregationRule !== undefined) enqueue(role.metadata.name);
      });
    },
    async reconcile(name) {
      const role = roles.get(name);
      if (role?.aggregationRule === undefined) return done;
      const rules = aggregate(role, role.aggregationRule, roles.list());
      if (!semanticEqual(role.rules, rules)) await client.update(ClusterRole, { ...role, rules });
      return done;
    },
  };
}

/** Returns the rules of the matching roles, ordered by role name and without duplicates. */
export function aggregate(
  role: CachedRole,
  { clusterRoleSelectors = [] }: Cached<AggregationRule>,
  all: readonly CachedRole[],
): Cached<PolicyRule>[] {
  const matchers = clusterRoleSelectors.map((selector) => labelSelectorMatcher(selector));
  const parts = all
    .filter((other) => other.metadata.name !== role.metadata.name)
    .filter((other) => matchers.some((matcher) => matcher.matches(other.metadata.labels)))
    .toSorted((a, b) => compareText(a.metadata.name, b.metadata.name));
  const unique = new Map<string, Cached<PolicyRule>>();
  for (const rule of parts.flatMap((part) => part.rules ?? [])) unique.set(canonicalJson(rule), rule);
  return [...unique.values()];
}
