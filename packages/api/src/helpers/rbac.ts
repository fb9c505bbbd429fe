/** How RBAC and admission match rules and subjects. The API server and `kubelab why` share this code. */
import type { NamedRuleWithOperations, PolicyRule, Subject } from '../generated/types.ts';
import type { DeepReadonly } from './deep-readonly.ts';

/** The parts of a request that RBAC looks at. Those that do not apply are empty. */
export interface RequestAttributes {
  readonly isResource: boolean;
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  readonly path: string;
}

export function ruleAllows(rule: PolicyRule, request: RequestAttributes): boolean {
  if (!hasOrAll(rule.verbs, request.verb)) return false;
  if (!request.isResource)
    return (rule.nonResourceURLs ?? []).some((pattern) => pathMatches(pattern, request.path));
  return (
    hasOrAll(rule.apiGroups, request.group) &&
    resourceMatches(rule.resources, request.resource, request.subresource) &&
    nameMatches(rule.resourceNames, request.name)
  );
}

/**
 * Returns whether any pattern matches the resource. A pattern is `pods`, `pods/log`, `*` (everything), or
 * `*`/scale (that subresource of any resource).
 */
function resourceMatches(
  resources: readonly string[] | undefined,
  resource: string,
  subresource: string,
): boolean {
  const wanted = subresource === '' ? resource : `${resource}/${subresource}`;
  return (resources ?? []).some(
    (pattern) =>
      pattern === '*' || pattern === wanted || (subresource !== '' && pattern === `*/${subresource}`),
  );
}

function nameMatches(names: readonly string[] | undefined, name: string): boolean {
  return names === undefined || names.length === 0 || names.includes(name);
}

/** Returns whether `path` matches `pattern`, which is an exact path or a prefix followed by `*`. */
export function pathMatches(pattern: string, path: string): boolean {
  if (pattern === '*' || pattern === path) return true;
  return pattern.endsWith('*') && path.startsWith(pattern.slice(0, -1).replace(/\*+$/, ''));
}

export function hasOrAll(list: readonly string[] | undefined, wanted: string): boolean {
  return list !== undefined && (list.includes('*') || list.includes(wanted));
}

/** A binding applies to a user if one of its subjects has one of these keys. */
export function userKeys(user: { readonly name: string; readonly groups: readonly string[] }): string[] {
  return [`User:${user.name}`, ...user.groups.map((group) => `Group:${group}`)];
}

/** Returns the key of a subject in a binding of this namespace, or none if it can match nobody. */
export function subjectKeys(subject: Subject, namespace: string): string[] {
  switch (subject.kind) {
    case 'User':
      return [`User:${subject.name}`];
    case 'Group':
      return [`Group:${subject.name}`];
    case 'ServiceAccount': {
      const at = subject.namespace || namespace;
      return at === '' ? [] : [`User:system:serviceaccount:${at}:${subject.name}`];
    }
    default:
      return [];
  }
}

interface Write {
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly subresource: string;
  readonly operation: string;
  readonly namespace: string;
  readonly name: string;
}

/** Whether a rule of a webhook or an admission policy selects a write. */
export function admissionRuleMatches(
  rule: DeepReadonly<NamedRuleWithOperations>,
  attributes: Write,
): boolean {
  const { resource, subresource, operation, name } = attributes;
  const names = rule.resourceNames ?? [];
  return (
    hasOrAll(rule.operations, operation) &&
    hasOrAll(rule.apiGroups, resource.group) &&
    hasOrAll(rule.apiVersions, resource.version) &&
    (rule.resources ?? []).some((pattern) => patternMatches(pattern, resource.resource, subresource)) &&
    scopeMatches(rule.scope, attributes) &&
    (names.length === 0 || names.includes(name))
  );
}

/**
 * Matches a resource against a rule pattern such as `pods`, `pods/status`, `pods/*`, `*`/scale, `*`
 * (everything except subresources) or `*`/`*` (everything).
 */
function patternMatches(pattern: string, resource: string, subresource: string): boolean {
  const [wanted = '', sub = ''] = pattern.split('/', 2);
  return (wanted === '*' || wanted === resource) && (sub === '*' || sub === subresource);
}

function scopeMatches(scope: string | undefined, { namespace, resource }: Write): boolean {
  const isNamespaced = namespace !== '' && !(resource.group === '' && resource.resource === 'namespaces');
  return scope === undefined || scope === '*' || (scope === 'Namespaced') === isNamespaced;
}
