import { dns1123SubdomainErrors, errors } from '@kubelab/api';
import { type AccessRequest, permission } from '../contracts/authorizer.ts';
import {
  GROUP_MASTERS,
  GROUP_NODES,
  serviceAccountGroups,
  serviceAccountOf,
  type User,
} from '../core/user.ts';

/**
 * An impersonation mode. Every mode except the legacy one requires two permissions: `impersonate:<mode>` for
 * the impersonated user, and `impersonate-on:<mode>:<verb>` for the requested resource.
 */
export interface Mode {
  readonly constraint: string | undefined;
  appliesTo(wanted: User, requester: User): boolean;
  /**
   * Returns the permissions that the requester must have. Throws ApiError 403 for identities that can never
   * be impersonated.
   */
  needs(wanted: User, access: AccessRequest): Iterable<AccessRequest>;
  /** Returns the impersonated user's default groups, which apply if the request specifies no groups. */
  groupsOf(wanted: User): readonly string[];
}

const NODE_PREFIX = 'system:node:';
const NODE_NAME = 'authentication.kubernetes.io/node-name';
const AUTHENTICATION = 'authentication.k8s.io';
/** A domain and a path, in lower case. */
const EXTRA_KEY = /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?\/[a-z0-9/._~%!$&'()*+,;=:-]+$/;

function nodeNameOf({ name }: User): string | undefined {
  const node = name.startsWith(NODE_PREFIX) ? name.slice(NODE_PREFIX.length) : '';
  return node !== '' && dns1123SubdomainErrors(node).length === 0 ? node : undefined;
}

const hasOnlyName = ({ uid, groups, extra }: User): boolean =>
  uid === undefined && groups.length === 0 && extra === undefined;

/**
 * Returns whether the requester is a service account whose pod runs on the node that it wants to impersonate.
 */
function isNodeOf(wanted: User, requester: User): boolean {
  const nodes = requester.extra?.[NODE_NAME] ?? [];
  return serviceAccountOf(requester) !== undefined && nodes.length === 1 && nodes[0] === nodeNameOf(wanted);
}

function constrained(name: string, appliesTo: Mode['appliesTo']): Mode {
  const constraint = `impersonate:${name}`;
  return {
    constraint,
    appliesTo,
    *needs(wanted, access) {
      yield { ...access, verb: `impersonate-on:${name}:${access.verb}` };
      for (const needed of partsOf(wanted, access.user, constraint)) {
        rejectDangerous(needed);
        yield { ...needed, group: AUTHENTICATION };
      }
    },
    groupsOf: (wanted) => (nodeNameOf(wanted) === undefined ? groupsOfAccount(wanted) : [GROUP_NODES]),
  };
}

/**
 * Rejects identities that can never be impersonated through constrained impersonation, whatever the caller's
 * permissions.
 */
function rejectDangerous({ resource, name, subresource }: AccessRequest): void {
  const why =
    resource === 'groups' && name === GROUP_MASTERS
      ? 'impersonating the system:masters group is not allowed'
      : resource === 'userextras' && !EXTRA_KEY.test(subresource)
        ? `impersonating an invalid key in extra is not allowed: ${JSON.stringify(subresource)}`
        : undefined;
  if (why !== undefined) throw errors.forbidden({ group: AUTHENTICATION, resource }, name, why);
}

/**
 * The mode in which a pod impersonates the node that it runs on. The required permission does not name the
 * node, so one RBAC rule covers all pods of a DaemonSet.
 */
const associatedNode: Mode = {
  ...constrained(
    'associated-node',
    (wanted, requester) => hasOnlyName(wanted) && isNodeOf(wanted, requester),
  ),
  *needs(wanted, access) {
    const keys = Object.keys(access.user.extra ?? {}).toSorted();
    const user = { ...access.user, extra: { 'authentication.kubernetes.io/associated-node-keys': keys } };
    yield { ...access, user, verb: `impersonate-on:associated-node:${access.verb}` };
    for (const needed of partsOf(wanted, user, 'impersonate:associated-node'))
      yield { ...needed, group: AUTHENTICATION, name: '*' };
  },
};

/** The constrained impersonation modes, in upstream's order. */
export const MODES: readonly Mode[] = [
  associatedNode,
  constrained('arbitrary-node', (wanted) => hasOnlyName(wanted) && nodeNameOf(wanted) !== undefined),
  constrained('serviceaccount', (wanted) => hasOnlyName(wanted) && serviceAccountOf(wanted) !== undefined),
  constrained(
    'user-info',
    (wanted) => nodeNameOf(wanted) === undefined && serviceAccountOf(wanted) === undefined,
  ),
];

/**
 * The legacy mode, in which the `impersonate` verb allows every request that the impersonated user may make.
 */
export const legacyMode: Mode = {
  constraint: undefined,
  appliesTo: () => true,
  *needs(wanted, access) {
    for (const needed of partsOf(wanted, access.user, 'impersonate'))
      yield needed.resource === 'nodes' ? { ...needed, resource: 'users', name: wanted.name } : needed;
  },
  groupsOf: groupsOfAccount,
};

function groupsOfAccount(wanted: User): readonly string[] {
  const account = serviceAccountOf(wanted);
  return account === undefined ? [] : serviceAccountGroups(account.namespace);
}

/** Yields one permission check for each attribute of the impersonated user. */
function* partsOf(wanted: User, requester: User, verb: string): Iterable<AccessRequest> {
  const about = (what: Partial<AccessRequest> & { resource: string; name: string }) =>
    permission(requester, verb, what);
  const account = serviceAccountOf(wanted);
  const node = nodeNameOf(wanted);
  if (account !== undefined) yield about({ resource: 'serviceaccounts', ...account });
  else if (node !== undefined) yield about({ resource: 'nodes', name: node });
  else yield about({ resource: 'users', name: wanted.name });
  const group = AUTHENTICATION;
  if (wanted.uid !== undefined) yield about({ group, resource: 'uids', name: wanted.uid });
  for (const name of wanted.groups) yield about({ resource: 'groups', name });
  for (const [subresource, values] of Object.entries(wanted.extra ?? {}))
    for (const name of values) yield about({ group, resource: 'userextras', subresource, name });
}
