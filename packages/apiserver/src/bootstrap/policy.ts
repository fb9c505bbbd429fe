import {
  ClusterRole,
  ClusterRoleBinding,
  type KubeObject,
  type PolicyRule,
  Role,
  RoleBinding,
  type RoleRef,
  semanticEqual,
  type Subject,
} from '@kubelab/api';
import { bootstrapRoles, namespaceRoles } from '../authz/policy/roles.ts';
import { type BootstrapRole, group } from '../authz/policy/rule.ts';
import { RBAC_GROUP } from '../authz/rbac.ts';
import { uncovered } from '../authz/rules.ts';
import { GROUP_MASTERS } from '../core/user.ts';
import { wanted, type Wanted } from './ensure.ts';

const BOOTSTRAPPING_LABEL = { 'kubernetes.io/bootstrapping': 'rbac-defaults' };
/** If this annotation is `"false"`, the server does not update the role or binding. */
const AUTOUPDATE = 'rbac.authorization.kubernetes.io/autoupdate';

type RoleLike = KubeObject & { rules?: PolicyRule[] | null; aggregationRule?: unknown };
type BindingLike = KubeObject & { roleRef: RoleRef; subjects?: Subject[] };

/**
 * Returns the bootstrap roles and bindings. When one of them already exists in the cluster, bootstrapping
 * adds its missing rules or subjects and removes nothing. `discovery` is the stored binding
 * `system:discovery`.
 */
export function wantedPolicy(discovery: ClusterRoleBinding | undefined): Wanted[] {
  const list: Wanted[] = [];
  for (const role of bootstrapRoles) {
    list.push(wanted<RoleLike>(ClusterRole, clusterRole(role), completeRole));
    const subjects = role.name === 'cluster-admin' ? [group(GROUP_MASTERS)] : role.subjects;
    if (subjects === undefined) continue;
    const roleRef = { apiGroup: RBAC_GROUP, kind: 'ClusterRole', name: role.name };
    const bound = binding('ClusterRoleBinding', role.name, roleRef, subjects);
    const first = role.name === 'system:public-info-viewer' ? likeDiscovery(bound, discovery) : bound;
    list.push(wanted<BindingLike>(ClusterRoleBinding, first, (stored) => completeBinding(stored, bound)));
  }
  for (const { namespace, name, rules, subjects } of namespaceRoles) {
    const role = { ...base('Role', name, undefined), rules: [...rules] };
    const bound = binding('RoleBinding', name, { apiGroup: RBAC_GROUP, kind: 'Role', name }, subjects);
    list.push(wanted<RoleLike>(Role, inNamespace(role, namespace), completeRole));
    list.push(wanted<BindingLike>(RoleBinding, inNamespace(bound, namespace), completeBinding));
  }
  return list;
}

/**
 * The binding was split off from `system:discovery`, so it inherits any restrictions that an administrator
 * has made there.
 */
function likeDiscovery(bound: BindingLike, discovery: ClusterRoleBinding | undefined): BindingLike {
  if (discovery === undefined) return bound;
  const { labels, annotations } = discovery.metadata;
  return {
    ...bound,
    metadata: { ...bound.metadata, labels, annotations },
    subjects: discovery.subjects ?? [],
  };
}

function clusterRole(role: BootstrapRole): RoleLike {
  const object = base('ClusterRole', role.name, role.labels);
  if (role.aggregates === undefined) return { ...object, rules: [...(role.rules ?? [])] };
  const matchLabels = { [`rbac.authorization.k8s.io/aggregate-to-${role.aggregates}`]: 'true' };
  return { ...object, aggregationRule: { clusterRoleSelectors: [{ matchLabels }] }, rules: null };
}

function binding(kind: string, name: string, roleRef: RoleRef, subjects: readonly Subject[]): BindingLike {
  return { ...base(kind, name, undefined), roleRef, subjects: [...subjects] };
}

function base(kind: string, name: string, labels: BootstrapRole['labels']): KubeObject {
  const metadata = {
    name,
    labels: { ...BOOTSTRAPPING_LABEL, ...labels },
    annotations: { [AUTOUPDATE]: 'true' },
  };
  // The server sets the rest of the metadata.
  return { kind, apiVersion: `${RBAC_GROUP}/v1`, metadata: metadata as unknown as KubeObject['metadata'] };
}

function inNamespace<T extends KubeObject>(object: T, namespace: string): T {
  return { ...object, metadata: { ...object.metadata, namespace } };
}

function completeRole(stored: RoleLike, wanted: RoleLike): RoleLike | undefined {
  if (stored.metadata.annotations?.[AUTOUPDATE] === 'false') return undefined;
  const missing = uncovered(stored.rules ?? [], wanted.rules ?? []);
  const labels = { ...wanted.metadata.labels, ...stored.metadata.labels };
  const aggregationRule = wanted.aggregationRule ?? stored.aggregationRule;
  const isComplete =
    missing.length === 0 &&
    semanticEqual(labels, stored.metadata.labels) &&
    semanticEqual(aggregationRule, stored.aggregationRule);
  if (isComplete) return undefined;
  const rules = missing.length === 0 ? stored.rules : [...(stored.rules ?? []), ...missing];
  const completed: RoleLike = { ...stored, metadata: { ...stored.metadata, labels }, rules: rules ?? null };
  return aggregationRule === undefined ? completed : { ...completed, aggregationRule };
}

function completeBinding(stored: BindingLike, wanted: BindingLike): BindingLike | undefined {
  if (stored.metadata.annotations?.[AUTOUPDATE] === 'false') return undefined;
  const has = (subject: Subject) => (stored.subjects ?? []).some((other) => semanticEqual(other, subject));
  const missing = (wanted.subjects ?? []).filter((subject) => !has(subject));
  return missing.length === 0 ? undefined : { ...stored, subjects: [...(stored.subjects ?? []), ...missing] };
}
