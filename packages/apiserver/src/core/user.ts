/** The user of a request (upstream: `user.Info`). */
export interface User {
  readonly name: string;
  readonly uid?: string | undefined;
  readonly groups: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>> | undefined;
}

export const ANONYMOUS = 'system:anonymous';
export const GROUP_MASTERS = 'system:masters';
export const GROUP_AUTHENTICATED = 'system:authenticated';
export const GROUP_UNAUTHENTICATED = 'system:unauthenticated';
export const GROUP_NODES = 'system:nodes';
export const GROUP_SERVICE_ACCOUNTS = 'system:serviceaccounts';

export const anonymous: User = { name: ANONYMOUS, groups: [GROUP_UNAUTHENTICATED] };

/** Returns the user with the `system:authenticated` group added. */
export function authenticated(user: User): User {
  if (user.groups.includes(GROUP_AUTHENTICATED)) return user;
  return { ...user, groups: [...user.groups, GROUP_AUTHENTICATED] };
}

const SERVICE_ACCOUNT_PREFIX = 'system:serviceaccount:';
const NODE_PREFIX = 'system:node:';

export function serviceAccountUserName(namespace: string, name: string): string {
  return `${SERVICE_ACCOUNT_PREFIX}${namespace}:${name}`;
}

export function serviceAccountGroups(namespace: string): string[] {
  return [GROUP_SERVICE_ACCOUNTS, `${GROUP_SERVICE_ACCOUNTS}:${namespace}`];
}

/** Converts a user to the API's `UserInfo`. */
export function userInfo({ name, uid, groups, extra }: User): object {
  return {
    username: name,
    ...(uid === undefined ? {} : { uid }),
    groups: [...groups],
    ...(extra === undefined || Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

/** Returns the namespace and name of a service account user, or undefined for any other user. */
export function serviceAccountOf(
  user: User,
): { readonly namespace: string; readonly name: string } | undefined {
  if (!user.name.startsWith(SERVICE_ACCOUNT_PREFIX)) return undefined;
  const [namespace, name, ...rest] = user.name.slice(SERVICE_ACCOUNT_PREFIX.length).split(':');
  return namespace && name && rest.length === 0 ? { namespace, name } : undefined;
}

/**
 * Returns the node name if the user is a kubelet, which requires both the `system:nodes` group and the
 * `system:node:` name prefix.
 */
export function nodeOf(user: User): string | undefined {
  if (!user.groups.includes(GROUP_NODES) || !user.name.startsWith(NODE_PREFIX)) return undefined;
  const node = user.name.slice(NODE_PREFIX.length);
  return node === '' ? undefined : node;
}
