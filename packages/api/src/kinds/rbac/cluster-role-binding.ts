import type { ClusterRoleBinding } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { roleBindingRules, validateRoleAndSubjects } from './role-binding.ts';

/** A ClusterRoleBinding is a RoleBinding without a namespace, so that it cannot name a Role. */
export const clusterRoleBindingRules: KindRules<ClusterRoleBinding> = {
  ...roleBindingRules,
  validate: (binding, old) => validateRoleAndSubjects(binding, ['ClusterRole'], old),
};
