import { aggregateMessages, errors, type PolicyRule } from '@kubelab/api';
import type { RequestInfo } from '../core/request-info.ts';
import { ANONYMOUS, GROUP_MASTERS, type User } from '../core/user.ts';

/** A request for which permission is checked. */
export interface AccessRequest extends Omit<RequestInfo, 'rest'> {
  readonly user: User;
  /** The field selector of a list or watch as text. */
  readonly selector: string | undefined;
  /** The label selector of a list or watch as text. */
  readonly labelSelector?: string | undefined;
}

export interface Decision {
  readonly allowed: boolean;
  /** The reason for the decision; may be empty. */
  readonly reason: string;
  /** An explicit denial: no further authorizers are consulted. */
  readonly isFinal?: boolean;
}

export interface Authorizer {
  authorize(request: AccessRequest): Promise<Decision> | Decision;
  /**
   * Lists what the user may do in the namespace, as far as this authorizer knows. Authorizers without this
   * method add no rules.
   */
  listRules?(user: User, namespace: string): ListedRules;
}

export interface ListedRules {
  readonly rules: readonly PolicyRule[];
  /** The reason why the list may be incomplete. */
  readonly problem?: string | undefined;
}

/**
 * Calls each authorizer in turn until one allows the request. If none does, the request is forbidden, and the
 * error includes each authorizer's reason. Members of `system:masters` may do anything.
 *
 * A role binding may have just been created through another API server. So before a request is denied, the
 * caches are synced with etcd once. If the caches changed, the request is checked again.
 */
export class UnionAuthorizer implements Authorizer {
  #authorizers: readonly Authorizer[];
  readonly #catchUp: () => Promise<boolean>;

  /** `catchUp` returns whether the caches have changed. */
  constructor(authorizers: readonly Authorizer[], catchUp: () => Promise<boolean>) {
    this.#authorizers = authorizers;
    this.#catchUp = catchUp;
  }

  /** Replaces the list of authorizers. */
  use(authorizers: readonly Authorizer[]): void {
    this.#authorizers = authorizers;
  }

  async authorize(request: AccessRequest): Promise<Decision> {
    if (request.user.groups.includes(GROUP_MASTERS)) return { allowed: true, reason: '' };
    const decision = await this.#decide(request);
    if (decision.allowed || request.user.name === ANONYMOUS || !(await this.#catchUp())) return decision;
    return this.#decide(request);
  }

  listRules(user: User, namespace: string): ListedRules {
    const found = this.#authorizers.flatMap((one) => one.listRules?.(user, namespace) ?? []);
    const problems = found.flatMap(({ problem }) => problem ?? []);
    return {
      rules: found.flatMap(({ rules }) => rules),
      problem: problems.length === 0 ? undefined : aggregateMessages(problems),
    };
  }

  async #decide(request: AccessRequest): Promise<Decision> {
    const reasons: string[] = [];
    for (const authorizer of this.#authorizers) {
      const decision = await authorizer.authorize(request);
      if (decision.allowed || decision.isFinal === true) return decision;
      if (decision.reason !== '') reasons.push(decision.reason);
    }
    return { allowed: false, reason: reasons.join(', ') };
  }
}

/**
 * Builds an additional permission check that the server makes while handling a request. The group defaults to
 * the core group, and the namespace and name default to empty.
 */
export function permission(
  user: User,
  verb: string,
  what: Partial<AccessRequest> & { readonly resource: string },
): AccessRequest {
  const whole = { group: '', version: 'v1', subresource: '', namespace: '', name: '' };
  return { user, verb, isResource: true, path: '', selector: undefined, ...whole, ...what };
}

export function accessRequestOf(user: User, info: RequestInfo, query: URLSearchParams): AccessRequest {
  return {
    user,
    isResource: info.isResource,
    verb: info.verb,
    group: info.group,
    version: info.version,
    resource: info.resource,
    subresource: info.subresource,
    namespace: info.namespace,
    name: info.name,
    path: info.path,
    selector: query.get('fieldSelector') ?? undefined,
    labelSelector: query.get('labelSelector') ?? undefined,
  };
}

/** Builds a 403 Forbidden error with upstream's message. */
export function forbiddenError(request: AccessRequest, reason: string): Error {
  const who = `User ${JSON.stringify(request.user.name)} cannot ${request.verb}`;
  const why = reason === '' ? '' : `: ${reason}`;
  if (!request.isResource)
    return errors.forbidden(undefined, '', `${who} path ${JSON.stringify(request.path)}${why}`);
  const { group, resource, subresource, namespace, name } = request;
  const what = subresource === '' ? resource : `${resource}/${subresource}`;
  const scope = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`;
  const message = `${who} resource "${what}" in API group "${group}" ${scope}${why}`;
  return errors.forbidden({ group, resource }, name, message);
}
