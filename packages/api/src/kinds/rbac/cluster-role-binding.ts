import type { ClusterRoleBinding } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { roleBindingRules, validateRoleAndSubjects } from './role-binding.ts';

/** A ClusterRoleBinding is validated like a RoleBinding, but it has no namespace and so cannot refer to a Role. */
export const clusterRoleBindingRules: KindRules<ClusterRoleBinding> = {
  ...roleBindingRules,
  validate: (binding, old) => validateRoleAndSubjects(binding, ['ClusterRole'], old),
};
