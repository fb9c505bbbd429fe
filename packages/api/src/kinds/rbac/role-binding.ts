import { notSupported, required } from '../../field-errors.ts';
import type { ClusterRoleBinding, RoleBinding, Subject } from '../../generated/types.ts';
import type { KindRules } from '../../kind-rules.ts';
import { pathSegmentErrors } from '../../names.ts';
import { dnsSubdomain, type Errors, pathSegment, requiredAs, unchanged } from '../shared/checks.ts';
import { withNameAndAge } from '../shared/table.ts';

const RBAC_GROUP = 'rbac.authorization.k8s.io';

export const roleBindingRules: KindRules<RoleBinding> = {
  allowsCreateOnUpdate: true,
  nameErrors: pathSegmentErrors,
  applyDefaults: defaultRoleBinding,
  validate: (binding, old) => validateRoleAndSubjects(binding, ['Role', 'ClusterRole'], old),
  printer: withNameAndAge(
    ['Name', 'Role', 'Age', '|Users', '|Groups', '|ServiceAccounts'],
    ({ roleRef, subjects }) => [
      `${roleRef.kind}/${roleRef.name}`,
      subjectNames(subjects, 'User'),
      subjectNames(subjects, 'Group'),
      subjectNames(subjects, 'ServiceAccount'),
    ],
  ),
};

/**
 * A ClusterRoleBinding is validated like a RoleBinding, but it has no namespace and so cannot refer to a
 * Role.
 */
export const clusterRoleBindingRules: KindRules<ClusterRoleBinding> = {
  ...roleBindingRules,
  validate: (binding, old) => validateRoleAndSubjects(binding, ['ClusterRole'], old),
};

function defaultRoleBinding(binding: RoleBinding | ClusterRoleBinding): void {
  if (binding.roleRef !== undefined) binding.roleRef.apiGroup ||= RBAC_GROUP;
  for (const subject of binding.subjects ?? []) {
    if (subject.kind === 'User' || subject.kind === 'Group') subject.apiGroup ||= RBAC_GROUP;
  }
}

function* validateRoleAndSubjects(
  binding: RoleBinding | ClusterRoleBinding,
  kinds: readonly string[],
  old: RoleBinding | ClusterRoleBinding | undefined,
): Errors {
  const { apiGroup, kind, name } = binding.roleRef ?? {};
  if (apiGroup !== RBAC_GROUP) yield notSupported('roleRef.apiGroup', apiGroup ?? '', [RBAC_GROUP]);
  if (!kinds.includes(kind)) yield notSupported('roleRef.kind', kind ?? '', kinds);
  yield* requiredAs(pathSegment, 'roleRef.name', name);
  const isNamespaced = kinds.includes('Role');
  for (const [index, subject] of (binding.subjects ?? []).entries()) {
    yield* validateSubject(subject, isNamespaced, `subjects[${index}]`);
  }
  if (old !== undefined) yield* unchanged('roleRef', binding.roleRef, old.roleRef);
}

function* validateSubject(subject: Subject, isNamespaced: boolean, path: string): Errors {
  if (!subject.name) yield required(`${path}.name`);
  switch (subject.kind) {
    case 'ServiceAccount':
      if (subject.name) yield* dnsSubdomain(`${path}.name`, subject.name);
      if (subject.apiGroup) yield notSupported(`${path}.apiGroup`, subject.apiGroup, ['']);
      if (!isNamespaced && !subject.namespace) yield required(`${path}.namespace`);
      return;
    case 'User':
    case 'Group':
      if (subject.apiGroup !== RBAC_GROUP)
        yield notSupported(`${path}.apiGroup`, subject.apiGroup ?? '', [RBAC_GROUP]);
      return;
    default:
      yield notSupported(`${path}.kind`, subject.kind ?? '', ['ServiceAccount', 'User', 'Group']);
  }
}

function subjectNames(subjects: readonly Subject[] | undefined, kind: string): string {
  const ofKind = (subjects ?? []).filter((subject) => subject.kind === kind);
  return ofKind.map(({ name, namespace }) => (namespace ? `${namespace}/${name}` : name)).join(', ');
}
