import type {
  FlowcontrolV1Subject,
  FlowSchema,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
} from '@kubelab/api';
import { hasOrAll } from '@kubelab/api/rbac';
import type { RequestInfo } from '../core/request-info.ts';
import { serviceAccountOf, type User } from '../core/user.ts';

/**
 * Returns the FlowSchema for a request. If several match, the lowest precedence value wins, with ties broken
 * by name.
 */
export function schemaFor(
  schemas: readonly FlowSchema[],
  user: User,
  info: RequestInfo,
): FlowSchema | undefined {
  return schemas.find(({ spec }) => (spec?.rules ?? []).some((rule) => ruleMatches(rule, user, info)));
}

export function inOrder(schemas: readonly FlowSchema[]): FlowSchema[] {
  const precedence = ({ spec }: FlowSchema) => spec?.matchingPrecedence ?? 1000;
  return schemas.toSorted(
    (a, b) => precedence(a) - precedence(b) || (a.metadata.name < b.metadata.name ? -1 : 1),
  );
}

/**
 * Returns the request's flow distinguisher: the user name, the namespace or an empty string. A request queues
 * behind requests of the same flow, but not behind other flows.
 */
export function flowOf({ spec }: FlowSchema, user: User, info: RequestInfo): string {
  const by = spec?.distinguisherMethod?.type;
  return by === 'ByUser' ? user.name : by === 'ByNamespace' ? info.namespace : '';
}

function ruleMatches(rule: PolicyRulesWithSubjects, user: User, info: RequestInfo): boolean {
  if (!rule.subjects.some((subject) => isSubject(subject, user))) return false;
  if (info.isResource) return (rule.resourceRules ?? []).some((one) => resourceMatches(one, info));
  return (rule.nonResourceRules ?? []).some(
    ({ verbs, nonResourceURLs }) =>
      hasOrAll(verbs, info.verb) && nonResourceURLs.some((url) => pathMatches(url, info.path)),
  );
}

function isSubject({ kind, user: named, group, serviceAccount }: FlowcontrolV1Subject, user: User): boolean {
  switch (kind) {
    case 'User':
      return named?.name === '*' || named?.name === user.name;
    case 'Group':
      return group?.name === '*' || user.groups.includes(group?.name ?? '');
    case 'ServiceAccount': {
      const account = serviceAccountOf(user);
      return (
        account !== undefined &&
        account.namespace === serviceAccount?.namespace &&
        (serviceAccount.name === '*' || serviceAccount.name === account.name)
      );
    }
    default:
      return false;
  }
}

function resourceMatches(
  { verbs, apiGroups, resources, namespaces, clusterScope }: ResourcePolicyRule,
  info: RequestInfo,
): boolean {
  const name = info.subresource === '' ? info.resource : `${info.resource}/${info.subresource}`;
  if (!hasOrAll(verbs, info.verb) || !hasOrAll(apiGroups, info.group) || !hasOrAll(resources, name))
    return false;
  return info.namespace === '' ? clusterScope === true : hasOrAll(namespaces, info.namespace);
}

function pathMatches(pattern: string, path: string): boolean {
  return (
    pattern === '*' || pattern === path || (pattern.endsWith('/*') && path.startsWith(pattern.slice(0, -1)))
  );
}
