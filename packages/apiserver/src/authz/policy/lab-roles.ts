import type { PolicyRule, Subject } from '@kubelab/api';
import { bootstrapRoles, namespaceRoles } from './roles.ts';
import { allow, group } from './rule.ts';

export { uncovered } from '../rules.ts';

/**
 * An RBAC binding that kubelab creates when the lab runs the upstream API server. If `role` is set, it binds
 * that existing upstream role. If `rules` is set, it binds a new role that has the same name as the binding.
 */
export interface AddedBinding {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly rules?: readonly PolicyRule[] | undefined;
  readonly role?: string | undefined;
  readonly subjects: readonly Subject[];
}

/** Roles that upstream's API server does not create. */
const OWN = /^(kubelab:|kubeadm:|system:coredns$|system:controller:(cluster-dns-controller|.*-installer)$)/;

/** Roles that upstream's API server creates but does not bind. */
const UNBOUND: ReadonlySet<string> = new Set([
  'system:auth-delegator',
  'system:node-bootstrapper',
  'system:certificates.k8s.io:certificatesigningrequests:nodeclient',
  'system:certificates.k8s.io:certificatesigningrequests:selfnodeclient',
]);

/**
 * Returns the extra roles and bindings that a lab's components need when the lab runs upstream's API server.
 * Upstream's roles and bindings are not changed.
 */
export function additionsToUpstream(): AddedBinding[] {
  const all: readonly Partial<AddedBinding>[] = [...bootstrapRoles, ...namespaceRoles];
  return [
    ...all.flatMap(({ name = '', namespace, rules, subjects = [] }): AddedBinding[] => {
      if (OWN.test(name)) return [{ name, namespace, rules, subjects }];
      // kubelab's DNS server gets a separate role, because upstream's `system:kube-dns` role only allows
      // reading Services and Endpoints.
      if (name === 'system:kube-dns') return [{ name: 'kubelab:dns', namespace, rules, subjects }];
      return UNBOUND.has(name) ? [{ name: `kubelab:${name.split(':').at(-1)}`, role: name, subjects }] : [];
    }),
    // Upstream's node authorizer only lets a kubelet read its own Node. kubelab's kubelet reads all Nodes to
    // route to their pods.
    {
      name: 'kubelab:node-routes',
      rules: [allow('list watch').of('', 'nodes')],
      subjects: [group('system:nodes')],
    },
  ];
}
