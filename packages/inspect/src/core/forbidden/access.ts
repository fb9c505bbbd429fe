/** Explains the result of an access review. The API server decides; the policy only supplies the reason. */
import type { PolicyRule, SubjectAccessReviewStatus } from '@kubelab/api';
import { type RequestAttributes, userKeys } from '@kubelab/api/rbac';
import { plainText } from '../plain-text.ts';
import type { Cause } from '../why/causes.ts';
import { advise, type Steps } from '../why/changes.ts';
import { type Diagnosis, sanitizedSteps } from '../why/explain.ts';
import { some } from '../why/facts.ts';
import { grantCommand } from './grant.ts';
import { nearestRule } from './nearest-rule.ts';
import { bindingTitle, boundSubject, type Policy, subjectTitle } from './policy.ts';
import { type AccessQuestion, resourceOf, subjectNamed, type User } from './request.ts';

export function explainAccess(
  policy: Policy,
  user: User,
  question: AccessQuestion,
  review: SubjectAccessReviewStatus,
): Diagnosis {
  const { request, served, notes } = question;
  const subject = subjectNamed(user.name);
  const found = nearestRule(policy, user, question);
  const granted = found?.differences.length === 0 ? found : undefined;
  const verdict = `${subjectTitle(subject)} ${review.allowed ? 'can' : 'cannot'} ${actionText(question)}.`;
  const reviewed = [
    'access review',
    review.allowed ? 'allowed' : 'not allowed',
    granted && review.allowed ? '' : review.reason,
    review.evaluationError,
  ];
  const remarks = [reviewed.filter(Boolean).join(': '), ...notes.map((note) => `note: ${note}`)];
  if (review.allowed) {
    const otherwise = user.groups.includes('system:masters')
      ? 'Members of system:masters may do anything.'
      : 'No RBAC rule was found for it, so another authorizer probably allows it.';
    const summary = safe(`${verdict} ${granted ? `${bindingTitle(granted.binding)} allows it.` : otherwise}`);
    const details = [...(granted?.evidence ?? []), ...remarks].map(safe);
    return { outcome: 'healthy', summary, details, unread: [], explanation: undefined };
  }
  const problem = (cause: Cause, reason: string, evidence: readonly string[], next: Steps): Diagnosis => {
    const answer = safe(`${verdict} ${reason}`);
    const explanation = {
      cause,
      answer,
      evidence: [...evidence, ...remarks].map(safe),
      ...sanitizedSteps(next),
    };
    return { outcome: 'problem', summary: answer, details: [], unread: [], explanation };
  };
  if (granted !== undefined || review.denied === true)
    return problem(
      'authorizer',
      'RBAC is not the reason: another authorizer denies the request, or RBAC is disabled.',
      granted?.evidence ?? [],
      advise`Check the API server's --authorization-mode or --authorization-config.`,
    );
  const grant = {
    rule: exactRule(request),
    subjects: [subject],
    namespace: request.namespace,
    isServed: served !== undefined,
  };
  const next = question.isMisspelled
    ? advise`Correct the question as the note says, and ask again.`
    : advise`${notes.length > 0 ? 'Check the note above.' : ''} To grant this permission, run ${grantCommand(policy, grant)}.`;
  if (found?.differences[0] !== undefined)
    return problem(
      found.differences[0].cause,
      found.differences.map(({ text }) => text).join(' '),
      found.evidence,
      next,
    );
  const keys = userKeys(user).filter((key) => !/^Group:system:(authenticated|serviceaccounts)$/.test(key));
  const own = policy.bindings.filter((binding) => boundSubject(binding, keys) !== undefined);
  return own.length === 0
    ? problem(
        'rbac-binding',
        'No binding lists it as a subject.',
        [`groups: ${user.groups.join(', ')}`],
        next,
      )
    : problem(
        'rbac-resource',
        'None of its roles has a similar rule.',
        [`bindings: ${some(own.map(bindingTitle))}`],
        next,
      );
}

function exactRule(request: RequestAttributes): PolicyRule {
  const { verb, group, name, path } = request;
  if (!request.isResource) return { nonResourceURLs: [path], verbs: [verb] };
  return {
    apiGroups: [group],
    resources: [resourceOf(request)],
    verbs: [verb],
    ...(name === '' ? {} : { resourceNames: [name] }),
  };
}

function actionText({ request, served }: AccessQuestion): string {
  const { verb, name, namespace, path } = request;
  if (!request.isResource) return `${verb} ${path}`;
  const scope = namespace === '' ? served?.namespaced && 'in all namespaces' : `in namespace ${namespace}`;
  return [verb, resourceOf(request), name && `"${name}"`, scope].filter(Boolean).join(' ');
}

/** The names of roles and users can contain any character. */
function safe(text: string): string {
  return plainText(text.replaceAll('\n', '␊'));
}
