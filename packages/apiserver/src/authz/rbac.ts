/**
 * Role-based access control (RBAC). A role lists rules, such as "get pods", and a binding grants a role to
 * users and groups. A request is allowed if it matches a rule of any role that is bound to the user or to one
 * of the user's groups. There are no deny rules.
 *
 * Start reading at `authorize`. `rulesFor` finds a user's roles and bindings in the watch cache.
 *
 * In Kubernetes: `RBACAuthorizer` in plugin/pkg/auth/authorizer/rbac/rbac.go, and `VisitRulesFor` in
 * pkg/registry/rbac/validation/rule.go.
 */
import {
  aggregateMessages,
  ClusterRole,
  ClusterRoleBinding,
  labelSelectorMatcher,
  Role,
  RoleBinding,
  type RoleRef,
} from '@kubelab/api';
import { subjectKeys, userKeys } from '@kubelab/api/rbac';
import type { ResourceCache } from '../cache/resource-cache.ts';
import type { AccessRequest, Authorizer, Decision, ListedRules } from '../contracts/authorizer.ts';
import type { User } from '../core/user.ts';
import type { Lookup } from '../objects/lookup.ts';
import { type Rule, ruleAllows } from './rules.ts';

export const RBAC_GROUP = 'rbac.authorization.k8s.io';
const BY_SUBJECT = 'subject';

/** Rules, together with the binding that grants them. */
export interface BoundRules {
  readonly binding: string;
  readonly rules: readonly Rule[];
  readonly roleRef: RoleRef;
}

export class Rbac implements Authorizer {
  readonly #caches: Record<'roles' | 'clusterRoles' | 'roleBindings' | 'clusterRoleBindings', ResourceCache>;
  readonly #aggregates: boolean;
  /** A cache of the rules of aggregated ClusterRoles. It is valid until any ClusterRole changes. */
  #aggregated = new Map<string, readonly Rule[]>();
  #aggregatedAt = -1;

  /** The constructor adds cache indexes, so it must be called before the caches are loaded. */
  constructor(lookup: Lookup, { aggregates = true } = {}) {
    this.#aggregates = aggregates;
    const caches = {
      roles: lookup.cache(Role),
      clusterRoles: lookup.cache(ClusterRole),
      roleBindings: lookup.cache(RoleBinding),
      clusterRoleBindings: lookup.cache(ClusterRoleBinding),
    };
    this.#caches = caches;
    caches.roleBindings.addIndex(BY_SUBJECT, (object) => {
      const { metadata, subjects } = object as RoleBinding;
      const namespace = metadata.namespace ?? '';
      return (subjects ?? [])
        .flatMap((subject) => subjectKeys(subject, namespace))
        .map((key) => `${namespace}/${key}`);
    });
    caches.clusterRoleBindings.addIndex(BY_SUBJECT, (object) =>
      ((object as ClusterRoleBinding).subjects ?? []).flatMap((subject) => subjectKeys(subject, '')),
    );
  }

  // #region rbac
  authorize(request: AccessRequest): Decision {
    const missing: string[] = [];
    for (const { binding, rules, roleRef } of this.rulesFor(request.user, request.namespace)) {
      if (rules.some((rule) => ruleAllows(rule, request))) {
        return { allowed: true, reason: `RBAC: allowed by ${binding}` };
      }
      if (rules.length === 0 && !this.#exists(roleRef, request.namespace))
        missing.push(`${roleRef.kind.toLowerCase()}.${RBAC_GROUP} "${roleRef.name}" not found`);
    }
    return { allowed: false, reason: missing.length === 0 ? '' : `RBAC: ${aggregateMessages(missing)}` };
  }
  // #endregion

  #exists({ kind, name }: RoleRef, namespace: string): boolean {
    const { roles, clusterRoles } = this.#caches;
    return (kind === 'Role' ? roles.get(`${namespace}/${name}`) : clusterRoles.get(name)) !== undefined;
  }

  listRules(user: User, namespace: string): ListedRules {
    return { rules: [...this.rulesFor(user, namespace)].flatMap(({ rules }) => rules) };
  }

  /**
   * Yields all of the user's rules that apply in the namespace. If `namespace` is empty, yields only the
   * cluster-wide rules.
   */
  *rulesFor(user: User, namespace: string): Generator<BoundRules> {
    const { clusterRoleBindings, roleBindings } = this.#caches;
    for (const key of userKeys(user)) {
      for (const entry of clusterRoleBindings.byIndex(BY_SUBJECT, key)) {
        const { roleRef } = entry.object as ClusterRoleBinding;
        yield { binding: `ClusterRoleBinding "${entry.key}"`, rules: this.rulesOf(roleRef, ''), roleRef };
      }
      if (namespace === '') continue;
      for (const entry of roleBindings.byIndex(BY_SUBJECT, `${namespace}/${key}`)) {
        const { roleRef } = entry.object as RoleBinding;
        yield { binding: `RoleBinding "${entry.key}"`, rules: this.rulesOf(roleRef, namespace), roleRef };
      }
    }
  }

  rulesOf(roleRef: Pick<RoleRef, 'kind' | 'name'>, namespace: string): readonly Rule[] {
    const { roles, clusterRoles } = this.#caches;
    if (roleRef.kind === 'Role') {
      const role: Role | undefined = roles.get(`${namespace}/${roleRef.name}`)?.object;
      return role?.rules ?? [];
    }
    const role: ClusterRole | undefined = clusterRoles.get(roleRef.name)?.object;
    if (role === undefined) return [];
    return !this.#aggregates || role.aggregationRule === undefined || role.aggregationRule === null
      ? (role.rules ?? [])
      : this.#aggregate(role);
  }

  /**
   * Returns the role's own rules plus the rules of every ClusterRole that its aggregation selectors match.
   * The result is correct even before the aggregation controller has updated the role.
   */
  #aggregate(role: ClusterRole): readonly Rule[] {
    const { clusterRoles } = this.#caches;
    if (this.#aggregatedAt !== clusterRoles.version) {
      this.#aggregated = new Map();
      this.#aggregatedAt = clusterRoles.version;
    }
    const known = this.#aggregated.get(role.metadata.name);
    if (known !== undefined) return known;
    const rules = aggregatedRules(role, clusterRoles);
    this.#aggregated.set(role.metadata.name, rules);
    return rules;
  }
}

/**
 * Collects the rules of an aggregated role recursively, because aggregation can be nested: `admin` includes
 * `edit`, which includes `view`.
 */
function aggregatedRules(
  role: ClusterRole,
  clusterRoles: ResourceCache,
  visited: ReadonlySet<string> = new Set(),
): Rule[] {
  const path = new Set([...visited, role.metadata.name]);
  const matchers = (role.aggregationRule?.clusterRoleSelectors ?? []).map((selector) =>
    labelSelectorMatcher(selector),
  );
  const rules = new Map((role.rules ?? []).map((rule) => [JSON.stringify(rule), rule]));
  for (const entry of clusterRoles.list()) {
    const other = entry.object as ClusterRole;
    if (path.has(entry.key)) continue;
    if (!matchers.some((matcher) => matcher.matches(other.metadata.labels ?? {}))) continue;
    const gathered = other.aggregationRule ? aggregatedRules(other, clusterRoles, path) : (other.rules ?? []);
    for (const rule of gathered) rules.set(JSON.stringify(rule), rule);
  }
  return [...rules.values()];
}
