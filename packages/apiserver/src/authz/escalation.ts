import { ClusterRole, errors, Role, type RoleBinding, type RoleRef } from '@kubelab/api';
import type { AdmissionPlugin, Attributes } from '../contracts/admission.ts';
import { type Authorizer, permission } from '../contracts/authorizer.ts';
import { changesOnlyOwners } from '../core/owner-changes.ts';
import { GROUP_MASTERS } from '../core/user.ts';
import type { Lookup } from '../objects/lookup.ts';
import { type Rbac, RBAC_GROUP } from './rbac.ts';
import { EVERYTHING, type Rule, uncovered } from './rules.ts';

/**
 * Users cannot grant more permissions than they have (upstream: `rbac/escalation_check.go`).
 * Invariants
 *   RBAC-1  to write a role, a user must have all of its permissions or the `escalate` verb; to bind a role,
 *           all of its permissions or the `bind` verb
 */
export function escalationGuard(rbac: Rbac, authorizer: Authorizer, lookup: Lookup): AdmissionPlugin {
  return {
    name: 'RBACEscalation',
    async validate(attributes) {
      const { resource, user, object, old, operation, namespace } = attributes;
      if (resource.group !== RBAC_GROUP || object === undefined || operation === 'DELETE') return;
      if (user.groups.includes(GROUP_MASTERS)) return;
      // Skip the escalation check if only owner references or finalizers change. Label changes still need it,
      // because a label can cause a role to be aggregated into other roles.
      if (old !== undefined && changesOnlyOwners(object, old)) return;
      switch (resource.resource) {
        case 'roles':
        case 'clusterroles': {
          const name = operation === 'CREATE' ? '' : object.metadata.name;
          if (await may('escalate', attributes, resource.resource, name)) return;
          refuse(rbac, attributes, (object as Role).rules ?? []);
          // Only users with all permissions may write a role with an `aggregationRule`, because it also gains
          // the rules of roles that are created later.
          if (
            (isAggregated(object) || isAggregated(old)) &&
            missingFor(rbac, attributes, EVERYTHING).length > 0
          ) {
            const why = 'must have cluster-admin privileges to use the aggregationRule';
            throw errors.forbidden(resource, object.metadata.name, why);
          }
          return;
        }
        case 'rolebindings':
        case 'clusterrolebindings': {
          const { roleRef } = object as RoleBinding;
          if (await may('bind', attributes, roleRef.kind === 'Role' ? 'roles' : 'clusterroles', roleRef.name))
            return;
          await expectRole(roleRef, namespace);
          refuse(rbac, attributes, rbac.rulesOf(roleRef, namespace));
          return;
        }
      }
    },
  };

  /**
   * Throws ApiError 404 if the role does not exist. Otherwise the role could be created later, with
   * permissions that were never checked.
   */
  async function expectRole({ kind, name }: RoleRef, namespace: string): Promise<void> {
    const found = await (kind === 'Role'
      ? lookup.fresh(Role, `${namespace}/${name}`)
      : lookup.fresh(ClusterRole, name));
    if (found === undefined) throw errors.notFound(kind === 'Role' ? Role : ClusterRole, name);
  }

  async function may(
    verb: string,
    { user, namespace }: Attributes,
    resource: string,
    name: string,
  ): Promise<boolean> {
    const request = permission(user, verb, { group: RBAC_GROUP, resource, namespace, name });
    return (await authorizer.authorize(request)).allowed;
  }
}

function missingFor(rbac: Rbac, { user, namespace }: Attributes, wanted: readonly Rule[]): readonly Rule[] {
  return uncovered(rbac.listRules(user, namespace).rules, wanted);
}

function refuse(rbac: Rbac, attributes: Attributes, wanted: readonly Rule[]): void {
  const { user, resource, object } = attributes;
  const missing = missingFor(rbac, attributes, wanted);
  if (missing.length === 0) return;
  const groups = user.groups.map((group) => JSON.stringify(group)).join(' ');
  const list = missing.map(compact).join('\n');
  const why = `user ${JSON.stringify(user.name)} (groups=[${groups}]) is attempting to grant RBAC permissions not currently held:\n${list}`;
  throw errors.forbidden(resource, object?.metadata.name ?? '', why);
}

const COMPACT_FIELDS = {
  APIGroups: 'apiGroups',
  Resources: 'resources',
  NonResourceURLs: 'nonResourceURLs',
  ResourceNames: 'resourceNames',
  Verbs: 'verbs',
} as const;

/** Formats a rule like upstream: `{APIGroups:[""], Resources:["pods"], Verbs:["get" "list"]}`. */
function compact(rule: Rule): string {
  const parts = Object.entries(COMPACT_FIELDS).flatMap(([label, field]) => {
    const values = rule[field] ?? [];
    return values.length === 0 ? [] : [`${label}:[${values.map((text) => JSON.stringify(text)).join(' ')}]`];
  });
  return `{${parts.join(', ')}}`;
}

function isAggregated(role: ClusterRole | undefined): boolean {
  return (role?.aggregationRule?.clusterRoleSelectors ?? []).length > 0;
}
