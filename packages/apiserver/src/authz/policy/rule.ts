import type { PolicyRule, Subject } from '@kubelab/api';

/** A ClusterRole that exists in every cluster, with its subjects. */
export interface BootstrapRole {
  readonly name: string;
  readonly rules?: readonly PolicyRule[];
  /**
   * Set only for aggregated roles, to a name such as `admin`. The role then includes the rules of all roles
   * that have the aggregation label for that name.
   */
  readonly aggregates?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** The subjects of the role's ClusterRoleBinding, which has the same name as the role. */
  readonly subjects?: readonly Subject[];
}

/** A namespaced Role, and the subjects that are bound to it in that namespace. */
export interface BootstrapNamespaceRole {
  readonly namespace: string;
  readonly name: string;
  readonly rules: readonly PolicyRule[];
  readonly subjects: readonly Subject[];
}

/**
 * Builds a rule from a readable form: `allow('get list').of('apps', 'deployments')`. Lists are
 * space-separated, and the core group is ''.
 */
export function allow(verbs: string) {
  const list = verbs.split(' ');
  return {
    of: (groups: string, resources: string, names?: string): PolicyRule => ({
      verbs: list,
      apiGroups: groups.split(' '),
      resources: resources.split(' '),
      ...(names === undefined ? {} : { resourceNames: names.split(' ') }),
    }),
    paths: (urls: string): PolicyRule => ({ verbs: list, nonResourceURLs: urls.split(' ') }),
  };
}

export const READ = 'get list watch';
export const WRITE = 'create delete deletecollection patch update';
export const READ_UPDATE = 'get list watch update patch';

/** Every component records events. */
export const events: PolicyRule = {
  verbs: ['create', 'patch', 'update'],
  apiGroups: ['', 'events.k8s.io'],
  resources: ['events'],
};

const RBAC_GROUP = 'rbac.authorization.k8s.io';

export function user(name: string): Subject {
  return { kind: 'User', apiGroup: RBAC_GROUP, name };
}

export function group(name: string): Subject {
  return { kind: 'Group', apiGroup: RBAC_GROUP, name };
}

export function serviceAccount(namespace: string, name: string): Subject {
  return { kind: 'ServiceAccount', namespace, name };
}
