/** Finds the entries of a role that no request can match. */
import type { PolicyRule } from '@kubelab/api';
import type { DiscoveredResource } from '@kubelab/api/discovery';
import { hasOrAll, subjectKeys } from '@kubelab/api/rbac';
import { advise, change } from '../why/changes.ts';
import { type Advice, because, type Explanation, kubectlIn } from '../why/facts.ts';
import { grantCommand } from './grant.ts';
import {
  type AnyRole,
  boundSubject,
  type Policy,
  refersTo,
  roleKind,
  roleOf,
  roleTitle,
  ruleText,
  subjectsOf,
  VERBS,
} from './policy.ts';
import { isNameOf } from './request.ts';

export interface Mistake {
  readonly cause: 'rbac-api-group' | 'rbac-resource' | 'rbac-scope';
  readonly rule: PolicyRule;
  /** The entry of the rule's `resources`, and its correct form. */
  readonly entry: string;
  readonly group: string;
  readonly resource: string;
}

/**
 * Groups that no CRD adds resources to, and API versions written in place of a group. Any other group may be
 * a former one, such as `extensions`, or belong to a CRD that is not installed.
 */
const FIXED_GROUP =
  /^(|core|v1|apps|batch|autoscaling|policy|(rbac\.authorization|networking|storage)\.k8s\.io|.*\/.*)$/;

export function findMistakes(role: AnyRole, served: readonly DiscoveredResource[]): Mistake[] {
  // The rules of an aggregated role belong to other roles.
  const rules = role.aggregationRule ? [] : (role.rules ?? []);
  const isFromChart = role.metadata.labels?.['app.kubernetes.io/managed-by'] === 'Helm';
  const mistakes = rules
    .filter(({ verbs }) => verbs.some((verb) => VERBS.includes(verb)))
    .flatMap((rule) => {
      const found = (rule.resources ?? []).flatMap((entry) => mistakeIn(role, rule, entry, served) ?? []);
      // Charts often share one list of resources between a Role and a ClusterRole, or between API groups.
      return isFromChart && found.length !== rule.resources?.length ? [] : found;
    });
  return mistakes.filter((mistake) => mistake.cause === 'rbac-scope' || !mentions(role, mistake));
}

function mistakeIn(
  role: AnyRole,
  rule: PolicyRule,
  entry: string,
  served: readonly DiscoveredResource[],
): Mistake | undefined {
  const [base = ''] = entry.split('/');
  const named = served.filter((each) => isNameOf(each, base));
  const inGroups = named.filter(({ group }) => hasOrAll(rule.apiGroups, group));
  const isFixed = (rule.apiGroups ?? []).every((group) => FIXED_GROUP.test(group));
  const meant =
    inGroups.find(({ namespaced }) => namespaced) ?? inGroups[0] ?? (isFixed ? named[0] : undefined);
  if (meant === undefined) return undefined;
  const found = { rule, entry, group: meant.group, resource: meant.resource + entry.slice(base.length) };
  // A Role can grant access to its own namespace.
  const isOwnNamespace =
    meant.resource === 'namespaces' && rule.verbs.some((verb) => !['list', 'watch', 'create'].includes(verb));
  if (role.metadata.namespace !== undefined && !meant.namespaced && !isOwnNamespace)
    return { ...found, cause: 'rbac-scope' };
  if (inGroups.length === 0) return { ...found, cause: 'rbac-api-group' };
  return meant.resource === base ? undefined : { ...found, cause: 'rbac-resource' };
}

function mentions(role: AnyRole | undefined, { group, resource }: Mistake): boolean {
  return (role?.rules ?? []).some(
    (rule) => hasOrAll(rule.apiGroups, group) && hasOrAll(rule.resources, resource),
  );
}

/**
 * Returns undefined if the mistake is harmless, because other bindings give the role's subjects that
 * resource.
 */
export function explainMistake(role: AnyRole, mistake: Mistake, policy: Policy): Explanation | undefined {
  const { cause, rule, entry, group, resource } = mistake;
  const bindings = policy.bindings.filter((binding) => refersTo(binding, role));
  const subjects = bindings.flatMap((binding) => {
    const scopes = cause === 'rbac-scope' ? [undefined] : [undefined, binding.metadata.namespace];
    const others = policy.bindings.filter(({ metadata }) => scopes.includes(metadata.namespace));
    return subjectsOf(binding).filter(
      (subject) =>
        !others.some(
          (other) =>
            boundSubject(other, subjectKeys(subject, '')) !== undefined &&
            mentions(roleOf(policy, other), mistake),
        ),
    );
  });
  if (bindings.length > 0 && subjects.length === 0) return undefined;
  const value = { ...rule, apiGroups: [group], resources: [resource] };
  const explained = (reason: string, next: Advice) =>
    because(
      cause,
      `${roleTitle(role)} grants no access to ${resource}: ${reason}.`,
      [`rule: ${ruleText(rule)}`],
      next,
    );
  const grant = { rule: value, subjects, namespace: '', isServed: true };
  if (cause === 'rbac-scope')
    return explained(
      'they are cluster-scoped, and a Role applies only in its namespace',
      subjects.length === 0
        ? 'Move the rule to a ClusterRole, and bind that with a ClusterRoleBinding.'
        : advise`If that access is needed, grant it with ${grantCommand(policy, grant)}. Otherwise, remove the entry.`,
    );
  const patch =
    rule.resources?.length === 1
      ? { op: 'replace', path: `/rules/${role.rules?.indexOf(rule)}`, value }
      : { op: 'add', path: '/rules/-', value };
  const target = `${roleKind(role).resource}/${role.metadata.name}`;
  const command = kubectlIn(
    role.metadata.namespace,
    'patch',
    target,
    '--type=json',
    '-p',
    JSON.stringify([patch]),
  );
  return explained(
    cause === 'rbac-api-group'
      ? `they are in the API group "${group}", which the rule does not list`
      : `the rule says "${entry}", but RBAC accepts only the lowercase plural`,
    advise`If that access is needed, correct the role with ${change('correct-role', command)}. Otherwise, remove the entry.`,
  );
}
