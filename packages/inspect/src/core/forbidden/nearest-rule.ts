/** Finds the binding and rule that allow a request, or that come closest to allowing it. */
import type { PolicyRule } from '@kubelab/api';
import { ruleAllows, userKeys } from '@kubelab/api/rbac';
import { nearest } from '@kubelab/component-base/flags';
import type { Cause } from '../why/causes.ts';
import {
  type Binding,
  bindingTitle,
  boundSubject,
  type Policy,
  roleOf,
  roleTitle,
  ruleText,
  subjectsOf,
  subjectTitle,
} from './policy.ts';
import { type AccessQuestion, isNameOf, resourceOf, subjectNamed, type User } from './request.ts';

interface Difference {
  readonly cause: Cause;
  readonly text: string;
  readonly distance: number;
}

export interface Candidate {
  readonly binding: Binding;
  readonly evidence: readonly string[];
  /** Empty if the rule allows the request. */
  readonly differences: readonly Difference[];
}

/** A likely mistake is nearer than a deliberate limit, which is nearer than a rule about something else. */
const DISTANCE = { mistake: 2, limit: 3, unrelated: 6 };

export function nearestRule(policy: Policy, user: User, question: AccessQuestion): Candidate | undefined {
  const distance = ({ differences }: Candidate) => differences.reduce((sum, each) => sum + each.distance, 0);
  return policy.bindings
    .flatMap((binding) => candidates(policy, binding, user, question))
    .filter((candidate) => distance(candidate) <= DISTANCE.unrelated)
    .sort((a, b) => distance(a) - distance(b))[0];
}

function candidates(policy: Policy, binding: Binding, user: User, question: AccessQuestion): Candidate[] {
  const own = subjectNamed(user.name);
  const bound = boundSubject(binding, userKeys(user));
  const subject =
    bound ??
    subjectsOf(binding).find(({ kind, name, namespace }) => {
      // Every namespace has an account named default, so that name alone is no hint.
      if (name === 'default' && binding.metadata.namespace !== own.namespace) return false;
      if ([own.name, user.name, ...user.groups].includes(name)) return true;
      return (
        kind === own.kind &&
        namespace === own.namespace &&
        name.length > 4 &&
        nearest(name, [own.name]) !== undefined
      );
    });
  if (subject === undefined) return [];
  const title = bindingTitle(binding);
  const ofBinding = scopeDifferences(binding, question);
  if (bound === undefined) {
    const text = `${title} names ${subjectTitle(subject)}, not ${subjectTitle(own)}.`;
    ofBinding.unshift({ cause: 'rbac-subject', text, distance: DISTANCE.limit });
  }
  const role = roleOf(policy, binding);
  if (role === undefined) {
    const text = `${title} refers to ${subjectTitle(binding.roleRef)}, which does not exist.`;
    return [
      {
        binding,
        evidence: [],
        differences: [...ofBinding, { cause: 'rbac-role', text, distance: DISTANCE.limit }],
      },
    ];
  }
  const isForEveryone = /^system:(authenticated|unauthenticated|serviceaccounts)$/.test(subject.name);
  return (role.rules ?? [])
    .filter((rule) => question.request.isResource === (rule.resources ?? []).length > 0)
    .map((rule) => ({
      binding,
      evidence: [`${title} binds ${subjectTitle(subject)} to ${roleTitle(role)}`, `rule: ${ruleText(rule)}`],
      differences: [...ofBinding, ...ruleDifferences(rule, roleTitle(role), question)],
    }))
    .filter(
      ({ differences }) =>
        !isForEveryone || differences.every(({ distance }) => distance < DISTANCE.unrelated),
    );
}

function scopeDifferences(binding: Binding, { request, served }: AccessQuestion): Difference[] {
  const { namespace = request.namespace } = binding.metadata;
  if (namespace === request.namespace) return [];
  const what = request.isResource ? request.resource : 'non-resource URLs';
  const reason =
    served?.namespaced === true
      ? 'a request for all namespaces needs'
      : `${what} are cluster-scoped and need`;
  const remark = request.namespace === '' ? `, but ${reason} a ClusterRole and a ClusterRoleBinding` : '';
  const text = `${bindingTitle(binding)} applies only in namespace ${namespace}${remark}.`;
  return [
    { cause: 'rbac-scope', text, distance: request.namespace === '' ? DISTANCE.mistake : DISTANCE.limit },
  ];
}

const EVERYTHING = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], nonResourceURLs: ['*'] };

/** Tests each field alone with the authorizer's matching, in a rule whose other fields allow everything. */
function ruleDifferences(rule: PolicyRule, role: string, { request, served }: AccessQuestion): Difference[] {
  const isRelated = (rule.resources ?? []).some((each) => {
    const [base = ''] = each.split('/');
    return (
      (served !== undefined && isNameOf(served, base)) ||
      (base[0] === request.resource[0] && nearest(base, [request.resource]) !== undefined)
    );
  });
  const fields = [
    ['apiGroups', 'rbac-api-group', request.group, isRelated ? DISTANCE.mistake : DISTANCE.unrelated],
    ['resources', 'rbac-resource', resourceOf(request), isRelated ? DISTANCE.mistake : DISTANCE.unrelated],
    ['resourceNames', 'rbac-name', request.name, DISTANCE.limit],
    ['nonResourceURLs', 'rbac-url', request.path, DISTANCE.unrelated],
    ['verbs', 'rbac-verb', request.verb, DISTANCE.limit],
  ] as const;
  return fields
    .filter(([field]) => !ruleAllows({ ...EVERYTHING, [field]: rule[field] }, request))
    .map(([field, cause, wanted, distance], index) => {
      const lack =
        field === 'resourceNames' && wanted === ''
          ? 'is limited by resourceNames, but the request names no object'
          : `lacks "${wanted}" in ${field}`;
      return {
        cause,
        distance,
        text: index === 0 ? `The nearest rule, in ${role}, ${lack}.` : `It also ${lack}.`,
      };
    });
}
