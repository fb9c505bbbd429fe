/** A cluster's roles and bindings, and how answers refer to them. */
import type { ClusterRole, PolicyRule, RoleBinding, Subject } from '@kubelab/api';
import { subjectKeys } from '@kubelab/api/rbac';
import type { AnyObject } from '../why/facts.ts';
import type { Kind } from '../why/kinds.ts';

export const RBAC_GROUP = 'rbac.authorization.k8s.io';

function rbacKind(kind: string): Kind {
  return { group: RBAC_GROUP, version: 'v1', resource: `${kind.toLowerCase()}s`, kind };
}

export const ROLES = rbacKind('Role');
export const CLUSTER_ROLES = rbacKind('ClusterRole');
export const ROLE_BINDINGS = rbacKind('RoleBinding');
export const CLUSTER_ROLE_BINDINGS = rbacKind('ClusterRoleBinding');

/**
 * The verbs of ordinary requests. Others, such as `bind`, may apply to resources that discovery does not
 * list.
 */
export const VERBS = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection', '*'];

/** A Role, or a ClusterRole if it has no namespace. */
export type AnyRole = Pick<ClusterRole, 'metadata' | 'rules' | 'aggregationRule'>;
/** A RoleBinding, or a ClusterRoleBinding if it has no namespace. */
export type Binding = Pick<RoleBinding, 'metadata' | 'roleRef' | 'subjects'>;

export interface Policy {
  readonly roles: readonly AnyRole[];
  readonly bindings: readonly Binding[];
}

export async function readPolicy(cluster: { list<T>(kind: Kind): Promise<T[]> }): Promise<Policy> {
  const [roles, bindings] = await Promise.all([
    Promise.all([CLUSTER_ROLES, ROLES].map((kind) => cluster.list<AnyRole>(kind))),
    Promise.all([CLUSTER_ROLE_BINDINGS, ROLE_BINDINGS].map((kind) => cluster.list<Binding>(kind))),
  ]);
  return { roles: roles.flat(), bindings: bindings.flat() };
}

export function refersTo({ metadata, roleRef }: Binding, role: AnyRole): boolean {
  const namespace = roleRef.kind === 'Role' ? metadata.namespace : undefined;
  return role.metadata.name === roleRef.name && role.metadata.namespace === namespace;
}

export function roleOf({ roles }: Policy, binding: Binding): AnyRole | undefined {
  return roles.find((role) => refersTo(binding, role));
}

/** Returns the binding's subjects. A ServiceAccount without a namespace is in that of the binding. */
export function subjectsOf({ metadata, subjects }: Binding): Subject[] {
  return (subjects ?? []).map(({ kind, name, namespace }) =>
    kind === 'ServiceAccount'
      ? { kind, name, namespace: namespace || metadata.namespace || '' }
      : { kind, name },
  );
}

/** Returns the binding's subject that has one of these keys. */
export function boundSubject(binding: Binding, keys: readonly string[]): Subject | undefined {
  return subjectsOf(binding).find((subject) => subjectKeys(subject, '').some((key) => keys.includes(key)));
}

export function roleKind({ metadata }: AnyObject): Kind {
  return metadata.namespace === undefined ? CLUSTER_ROLES : ROLES;
}

export function bindingKind({ metadata }: AnyObject): Kind {
  return metadata.namespace === undefined ? CLUSTER_ROLE_BINDINGS : ROLE_BINDINGS;
}

export function subjectTitle({ kind, namespace, name }: Subject): string {
  return `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
}

export function roleTitle(role: AnyRole): string {
  return subjectTitle({ ...role.metadata, kind: roleKind(role).kind });
}

export function bindingTitle(binding: Binding): string {
  return subjectTitle({ ...binding.metadata, kind: bindingKind(binding).kind });
}

export function ruleText(rule: PolicyRule): string {
  return (['apiGroups', 'resources', 'resourceNames', 'nonResourceURLs', 'verbs'] as const)
    .filter((field) => (rule[field] ?? []).length > 0)
    .map((field) => `${field} ${JSON.stringify(rule[field])}`)
    .join(', ');
}
