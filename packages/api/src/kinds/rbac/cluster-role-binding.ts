import type { ClusterRoleBinding } from '../../generated/types.ts';
import type { Errors } from '../shared/checks.ts';
import { validateRoleAndSubjects } from './role-binding.ts';

export function* validateClusterRoleBinding(binding: ClusterRoleBinding, old?: ClusterRoleBinding): Errors {
  yield* validateRoleAndSubjects(binding, ['ClusterRole'], old);
}
