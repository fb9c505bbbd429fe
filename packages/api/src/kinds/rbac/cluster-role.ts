import { invalid, required, withPaths } from '../../field-errors.ts';
import type { ClusterRole } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { pathSegmentErrors } from '../../names.ts';
import type { Errors } from '../shared/checks.ts';
import { validateLabelSelector } from '../shared/labels.ts';
import { validateRule } from './role.ts';

export const clusterRoleRules: KindRules<ClusterRole> = {
  allowsCreateOnUpdate: true,
  nameErrors: pathSegmentErrors,
  validate: validateClusterRole,
};

function* validateClusterRole(role: ClusterRole): Errors {
  for (const [index, rule] of (role.rules ?? []).entries())
    yield* validateRule(rule, false, `rules[${index}]`);
  if (role.aggregationRule === undefined) return;
  const selectors = role.aggregationRule.clusterRoleSelectors ?? [];
  if (selectors.length === 0) {
    yield required(
      'aggregationRule.clusterRoleSelectors',
      'at least one clusterRoleSelector required if aggregationRule is non-nil',
    );
  }
  for (const [selector, at] of withPaths(selectors, 'aggregationRule.clusterRoleSelectors')) {
    const found = [...validateLabelSelector(selector, at)];
    yield* found;
    if (found.length > 0) yield invalid(at, null, 'invalid label selector.');
  }
}
