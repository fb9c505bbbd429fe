import { invalid, required, validateEach } from '../../field-errors.ts';
import type { PolicyRule, Role } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { pathSegmentErrors } from '../../names.ts';
import type { Errors } from '../shared/checks.ts';

export const roleRules: KindRules<Role> = {
  allowsCreateOnUpdate: true,
  nameErrors: pathSegmentErrors,
  validate: ({ rules }) => validateEach(rules, 'rules', (rule, at) => validateRule(rule, true, at)),
};

/** Validates an RBAC rule. A rule may list either resources or `nonResourceURLs`, but not both. */
export function* validateRule(rule: PolicyRule, isNamespaced: boolean, path: string): Errors {
  const { nonResourceURLs = [], apiGroups = [], resources = [], resourceNames = [] } = rule;
  if ((rule.verbs ?? []).length === 0) yield required(`${path}.verbs`);
  if (nonResourceURLs.length > 0) {
    if (isNamespaced) {
      yield invalid(
        `${path}.nonResourceURLs`,
        nonResourceURLs,
        'namespaced rules cannot apply to non-resource URLs',
      );
    }
    if (apiGroups.length > 0 || resources.length > 0 || resourceNames.length > 0) {
      const why = 'rules cannot apply to both regular resources and non-resource URLs';
      yield invalid(`${path}.nonResourceURLs`, nonResourceURLs, why);
    }
    return;
  }
  if (apiGroups.length === 0)
    yield required(`${path}.apiGroups`, 'resource rules must supply at least one api group');
  if (resources.length === 0)
    yield required(`${path}.resources`, 'resource rules must supply at least one resource');
}
