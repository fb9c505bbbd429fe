import {
  errors,
  type SelfSubjectReview,
  type SelfSubjectRulesReview,
  type SubjectAccessReview,
  type SubjectAccessReviewSpec,
  type TokenReview,
} from '@kubelab/api';
import { fieldSelectorText, labelSelectorText } from '../authz/selectors.ts';
import type { Admission } from '../contracts/admission.ts';
import type { Authenticator } from '../contracts/authenticator.ts';
import type { AccessRequest, UnionAuthorizer } from '../contracts/authorizer.ts';
import { authenticated, type User, userInfo } from '../core/user.ts';
import { objectOfBody } from '../registry/body.ts';
import type { Call } from '../registry/call.ts';
import { attributesOf } from '../registry/create.ts';
import type { Handlers } from '../registry/dispatch.ts';
import type { Outcome } from '../request/messages.ts';
import { type ReviewKind, reviewProblems } from './review-problems.ts';

/** Handlers for reviews, which are evaluated and returned but never stored. */
export function reviewHandlers(deps: {
  readonly authenticator: Authenticator;
  readonly authorizer: UnionAuthorizer;
  readonly admission: Admission;
}): Handlers {
  const { authenticator, authorizer, admission } = deps;

  /**
   * Decodes a review and runs admission for it, because webhooks match reviews if the feature gate
   * ExcludeAdmissionWebhookVirtualResources is off.
   */
  async function admitted(call: Call): Promise<object> {
    const review = await objectOfBody(call, call.resource);
    const attributes = attributesOf(call, 'CREATE', review, undefined);
    await admission.admit(attributes);
    await admission.validate(attributes);
    return review;
  }

  async function accessReview(call: Call, kind: ReviewKind): Promise<Outcome> {
    const review = (await admitted(call)) as SubjectAccessReview;
    // This field belongs to the alpha feature ConditionalAuthorization.
    delete review.spec.authorizationOptions;
    if (call.info.namespace !== '')
      review.metadata = { ...review.metadata, namespace: review.metadata?.namespace || call.info.namespace };
    const problems = [...reviewProblems(review, kind)];
    if (problems.length > 0) throw errors.invalid(call.resource, '', problems);
    const user = kind === 'SelfSubjectAccessReview' ? call.user : userOf(review.spec);
    const { allowed, reason, isFinal } = await authorizer.authorize(requestOf(review.spec, user));
    const status = {
      allowed,
      ...(!allowed && isFinal === true && { denied: true }),
      ...(reason !== '' && { reason }),
    };
    return created({ ...review, status } satisfies SubjectAccessReview);
  }

  async function tokenReview(call: Call): Promise<Outcome> {
    const review = (await admitted(call)) as TokenReview;
    if (!review.spec.token) throw errors.badRequest('token is required for TokenReview in authentication');
    const found = await authenticator.token(review.spec.token, review.spec.audiences ?? []);
    const status =
      found === undefined
        ? { user: {}, error: 'invalid bearer token' }
        : { authenticated: true, user: userInfo(authenticated(found.user)), audiences: [...found.audiences] };
    return created({ ...review, status });
  }

  async function whoAmI(call: Call): Promise<Outcome> {
    const review = (await admitted(call)) as SelfSubjectReview;
    return created({ ...review, status: { userInfo: userInfo(call.user) } });
  }

  async function rulesReview(call: Call): Promise<Outcome> {
    const review = (await admitted(call)) as SelfSubjectRulesReview;
    const namespace = review.spec.namespace ?? '';
    if (namespace === '') throw errors.badRequest('no namespace on request');
    const { rules, problem } = authorizer.listRules(call.user, namespace);
    const resourceRules = rules
      .filter((rule) => (rule.resources ?? []).length > 0)
      .map(({ verbs, apiGroups, resources, resourceNames }) => ({
        verbs,
        apiGroups,
        resources,
        ...(resourceNames === undefined ? {} : { resourceNames }),
      }));
    const nonResourceRules = rules
      .filter((rule) => (rule.nonResourceURLs ?? []).length > 0)
      .map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs }));
    const incomplete = problem !== undefined;
    const status = {
      resourceRules,
      nonResourceRules,
      incomplete,
      ...(incomplete && { evaluationError: problem }),
    };
    return created({ ...review, status });
  }

  const reviewsOf = (kind: ReviewKind) => ({ create: (call: Call) => accessReview(call, kind) });
  return {
    'selfsubjectaccessreviews.authorization.k8s.io': reviewsOf('SelfSubjectAccessReview'),
    'subjectaccessreviews.authorization.k8s.io': reviewsOf('SubjectAccessReview'),
    'localsubjectaccessreviews.authorization.k8s.io': reviewsOf('LocalSubjectAccessReview'),
    'selfsubjectrulesreviews.authorization.k8s.io': { create: rulesReview },
    'tokenreviews.authentication.k8s.io': { create: tokenReview },
    'selfsubjectreviews.authentication.k8s.io': { create: whoAmI },
  };
}

function userOf({ user, uid, groups, extra }: SubjectAccessReviewSpec): User {
  return { name: user ?? '', uid, groups: groups ?? [], extra };
}

function requestOf(spec: SubjectAccessReviewSpec, user: User): AccessRequest {
  const { resourceAttributes: resource, nonResourceAttributes: path } = spec;
  return {
    user,
    isResource: resource !== undefined,
    verb: (resource ?? path)?.verb ?? '',
    path: path?.path ?? '',
    group: resource?.group ?? '',
    version: resource?.version ?? '',
    resource: resource?.resource ?? '',
    subresource: resource?.subresource ?? '',
    namespace: resource?.namespace ?? '',
    name: resource?.name ?? '',
    selector: fieldSelectorText(resource?.fieldSelector),
    labelSelector: labelSelectorText(resource?.labelSelector),
  };
}

/**
 * Builds the 201 response for a review. An empty `metadata.name` is omitted, because the decoder fills in an
 * empty string when the request has no name.
 */
function created(review: {
  readonly metadata?: { readonly name?: string | undefined } | undefined;
  readonly status: object;
}): Outcome {
  return {
    kind: 'object',
    code: 201,
    object: { ...review, metadata: { ...review.metadata, name: review.metadata?.name || undefined } },
  };
}
