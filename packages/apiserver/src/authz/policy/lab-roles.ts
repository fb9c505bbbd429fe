import type { PolicyRule, Subject } from '@kubelab/api';
import { bootstrapRoles, namespaceRoles } from './roles.ts';
import { allow } from './rule.ts';
import { group } from './subjects.ts';

export { uncovered } from '../rules.ts';

/** A binding, with the rules of a role of the same name or with the name of a role of upstream's. */
export interface AddedBinding {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly rules?: readonly PolicyRule[] | undefined;
  readonly role?: string | undefined;
  readonly subjects: readonly Subject[];
}

/** Roles that upstream's API server does not make. */
const OWN = /^(kubelab:|kubeadm:|system:controller:(cluster-dns-controller|.*-installer)$)/;

/** Roles that it makes, but binds to nobody. */
const UNBOUND: ReadonlySet<string> = new Set([
  'system:auth-delegator',
  'system:node-bootstrapper',
  'system:certificates.k8s.io:certificatesigningrequests:nodeclient',
  'system:certificates.k8s.io:certificatesigningrequests:selfnodeclient',
]);

/** What a lab's members need beyond the roles and bindings of upstream's API server. None of upstream's objects is changed. */
export function additionsToUpstream(): AddedBinding[] {
  const all: readonly Partial<AddedBinding>[] = [...bootstrapRoles, ...namespaceRoles];
  return [
    ...all.flatMap(({ name = '', namespace, rules, subjects = [] }): AddedBinding[] => {
      if (OWN.test(name)) return [{ name, namespace, rules, subjects }];
      // Upstream's role of this name is that of a DNS server which read only Services and Endpoints.
      if (name === 'system:kube-dns') return [{ name: 'kubelab:dns', namespace, rules, subjects }];
      return UNBOUND.has(name) ? [{ name: `kubelab:${name.split(':').at(-1)}`, role: name, subjects }] : [];
    }),
    // Upstream's node authorizer shows a kubelet only its own Node. Ours also keeps the routes to the other nodes' pods.
    {
      name: 'kubelab:node-routes',
      rules: [allow('list watch').of('', 'nodes')],
      subjects: [group('system:nodes')],
    },
  ];
}
