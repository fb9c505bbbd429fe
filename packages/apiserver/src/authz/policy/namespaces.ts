import { allow, type BootstrapNamespaceRole, events, READ, serviceAccount, user } from './rule.ts';

const leaderElection = allow('create get list update watch').of(
  'coordination.k8s.io',
  'leases leasecandidates',
);

/** Bootstrap Roles in the system namespaces. */
export const namespaceRoles: readonly BootstrapNamespaceRole[] = [
  {
    // The role for the lab's supervisor, which creates a Pod object for each of the lab's processes.
    namespace: 'kube-system',
    name: 'kubelab:members',
    rules: [allow('get list watch create delete').of('', 'pods'), allow('patch').of('', 'pods/status')],
    subjects: [user('kubelab:members')],
  },
  {
    // Lets the DNS server read the ConfigMaps that its Deployment may mount, and follow and report restarts.
    namespace: 'kube-system',
    name: 'system:kube-dns',
    rules: [
      allow(READ).of('', 'configmaps'),
      allow(READ).of('apps', 'deployments', 'coredns'),
      allow('patch').of('apps', 'deployments/status', 'coredns'),
    ],
    subjects: [user('system:kube-dns'), serviceAccount('kube-system', 'kube-dns')],
  },
  {
    namespace: 'kube-system',
    name: 'extension-apiserver-authentication-reader',
    rules: [allow(READ).of('', 'configmaps', 'extension-apiserver-authentication')],
    subjects: [user('system:kube-controller-manager'), user('system:kube-scheduler')],
  },
  {
    namespace: 'kube-system',
    name: 'system::leader-locking-kube-controller-manager',
    rules: [leaderElection],
    subjects: [
      user('system:kube-controller-manager'),
      serviceAccount('kube-system', 'kube-controller-manager'),
      serviceAccount('kube-system', 'leader-election-controller'),
    ],
  },
  {
    namespace: 'kube-system',
    name: 'system::leader-locking-kube-scheduler',
    rules: [leaderElection],
    subjects: [user('system:kube-scheduler'), serviceAccount('kube-system', 'kube-scheduler')],
  },
  {
    namespace: 'kube-system',
    name: 'system:controller:bootstrap-signer',
    rules: [allow(READ).of('', 'secrets')],
    subjects: [serviceAccount('kube-system', 'bootstrap-signer'), user('system:kube-controller-manager')],
  },
  {
    namespace: 'kube-system',
    name: 'system:controller:cloud-provider',
    rules: [allow('create get list watch').of('', 'configmaps')],
    subjects: [serviceAccount('kube-system', 'cloud-provider')],
  },
  {
    namespace: 'kube-system',
    name: 'system:controller:token-cleaner',
    rules: [allow('delete get list watch').of('', 'secrets'), events],
    subjects: [serviceAccount('kube-system', 'token-cleaner')],
  },
  {
    namespace: 'kube-public',
    name: 'system:controller:bootstrap-signer',
    rules: [allow(READ).of('', 'configmaps'), allow('update').of('', 'configmaps', 'cluster-info'), events],
    subjects: [serviceAccount('kube-system', 'bootstrap-signer'), user('system:kube-controller-manager')],
  },
];
