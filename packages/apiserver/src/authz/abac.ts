import { isObject } from '@kubelab/api/server';
import { attempt } from '@kubelab/component-base';
import type { AccessRequest, Authorizer, Decision, ListedRules } from '../contracts/authorizer.ts';
import { GROUP_AUTHENTICATED, type User } from '../core/user.ts';
import type { Rule } from './rules.ts';

interface Policy {
  readonly user?: string;
  readonly group?: string;
  readonly readonly?: boolean;
  readonly apiGroup?: string;
  readonly resource?: string;
  readonly namespace?: string;
  readonly nonResourcePath?: string;
}

const READING = new Set(['get', 'list', 'watch']);

/**
 * The ABAC authorizer. `--authorization-policy-file` contains one JSON policy per line, and each policy
 * grants some access (upstream: `abac.authorization.kubernetes.io`).
 */
export class Abac implements Authorizer {
  readonly #policies: readonly Policy[];

  /** Parses the policy file. Throws an Error with the line number if a line is invalid. */
  constructor(text: string) {
    this.#policies = text.split('\n').flatMap((line, index) => {
      const trimmed = line.trim();
      if (trimmed === '' || trimmed.startsWith('#')) return [];
      const value = attempt(() => JSON.parse(trimmed) as unknown);
      if (isObject(value) && value['kind'] === undefined) return [fromUnversioned(value)];
      if (isObject(value) && value['kind'] === 'Policy' && isObject(value['spec'])) return [value['spec']];
      throw new Error(
        `authorization policy file line ${index + 1}: expected an object of kind Policy with a spec`,
      );
    });
  }

  listRules(user: User, namespace: string): ListedRules {
    const rules = this.#policies
      .filter((policy) => isSubject(policy, { user }))
      .flatMap((policy): Rule[] => {
        const verbs = policy.readonly === true ? [...READING] : ['*'];
        const { resource, apiGroup = '', nonResourcePath } = policy;
        if (resource && (policy.namespace === '*' || policy.namespace === namespace))
          return [{ verbs, apiGroups: [apiGroup], resources: [resource] }];
        return nonResourcePath ? [{ verbs, nonResourceURLs: [nonResourcePath] }] : [];
      });
    return { rules };
  }

  authorize(request: AccessRequest): Decision {
    const isAllowed = this.#policies.some((policy) => isSubject(policy, request) && covers(policy, request));
    return { allowed: isAllowed, reason: isAllowed ? '' : 'No policy matched.' };
  }
}

/**
 * Converts a policy in the old format without `kind` and `spec`, in which an omitted field matches
 * everything.
 */
function fromUnversioned(policy: Policy): Policy {
  const { user, group, namespace, resource } = policy;
  return {
    ...policy,
    ...(!user && !group && { group: '*' }),
    apiGroup: '*',
    namespace: namespace || '*',
    resource: resource || '*',
    nonResourcePath: namespace || resource ? '' : '*',
  };
}

function isSubject({ user, group }: Policy, { user: who }: Pick<AccessRequest, 'user'>): boolean {
  if (!user && !group) return false;
  // A wildcard does not include anonymous requests.
  if (user === '*' || group === '*') return who.groups.includes(GROUP_AUTHENTICATED);
  return (!user || user === who.name) && (!group || who.groups.includes(group));
}

function covers(policy: Policy, request: AccessRequest): boolean {
  const is = (wanted: string | undefined, given: string) => wanted === '*' || (wanted ?? '') === given;
  if (policy.readonly === true && !READING.has(request.verb)) return false;
  if (request.isResource)
    return (
      is(policy.namespace, request.namespace) &&
      is(policy.resource, request.resource) &&
      is(policy.apiGroup, request.group)
    );
  const path = policy.nonResourcePath ?? '';
  return is(path, request.path) || (path.endsWith('*') && request.path.startsWith(path.slice(0, -1)));
}
