import { NODE_RULES } from './node-rules.ts';
import {
  allow,
  type BootstrapRole,
  events,
  group,
  READ,
  READ_UPDATE,
  serviceAccount,
  user,
  WRITE,
} from './rule.ts';

const leases = (name: string) => [
  allow('create').of('coordination.k8s.io', 'leases'),
  allow('get update').of('coordination.k8s.io', 'leases', name),
];

/** Roles of kubelab's own processes, with the names of their upstream counterparts. */
export const componentRoles: readonly BootstrapRole[] = [
  // This role is not bound to any user. The node authorizer grants each kubelet these permissions instead,
  // but only for its own node.
  { name: 'system:node', rules: NODE_RULES },
  {
    name: 'system:kube-scheduler',
    rules: [
      events,
      ...leases('kube-scheduler'),
      allow(READ).of('coordination.k8s.io', 'leases'),
      allow(`${READ} ${WRITE}`).of('coordination.k8s.io', 'leasecandidates'),
      allow(READ).of('', 'nodes namespaces'),
      allow('get list watch delete').of('', 'pods'),
      allow('create').of('', 'bindings pods/binding'),
      allow('patch update').of('', 'pods/status'),
      allow(READ).of('', 'replicationcontrollers services'),
      allow(READ).of('apps', 'replicasets statefulsets'),
      allow(READ).of('policy', 'poddisruptionbudgets'),
      allow(READ_UPDATE).of('', 'persistentvolumeclaims persistentvolumes'),
      allow('create').of('authentication.k8s.io', 'tokenreviews'),
      allow('create').of('authorization.k8s.io', 'subjectaccessreviews'),
      allow(READ).of(
        'storage.k8s.io',
        'csinodes csidrivers csistoragecapacities storageclasses volumeattachments',
      ),
      allow(READ).of('resource.k8s.io', 'deviceclasses devicetaintrules resourceslices'),
      allow(READ_UPDATE).of('resource.k8s.io', 'resourceclaims resourceclaims/status'),
      allow('update patch').of('resource.k8s.io', 'resourceclaims/binding'),
      // The scheduler creates ResourceClaims for pods that request a device as an extended resource.
      allow('create delete').of('resource.k8s.io', 'resourceclaims'),
      allow('update').of('', 'pods/finalizers'),
      allow(READ).of('scheduling.k8s.io', 'priorityclasses podgroups'),
    ],
    subjects: [user('system:kube-scheduler')],
  },
  {
    name: 'system:volume-scheduler',
    rules: [
      allow(READ_UPDATE).of('', 'persistentvolumes persistentvolumeclaims'),
      allow(READ).of('storage.k8s.io', 'storageclasses'),
    ],
    subjects: [user('system:kube-scheduler')],
  },
  {
    name: 'system:kube-controller-manager',
    rules: [
      events,
      ...leases('kube-controller-manager'),
      allow('create').of('', 'secrets serviceaccounts serviceaccounts/token'),
      allow('delete').of('', 'secrets'),
      allow('get').of('', 'configmaps namespaces secrets serviceaccounts'),
      allow('update').of('', 'secrets serviceaccounts'),
      allow('create').of('authentication.k8s.io', 'tokenreviews'),
      allow('create').of('authorization.k8s.io', 'subjectaccessreviews'),
      allow('list watch').of('*', '*'),
    ],
    subjects: [user('system:kube-controller-manager')],
  },
  {
    name: 'system:node-proxier',
    rules: [
      allow('list watch').of('', 'services endpoints'),
      allow(READ).of('', 'nodes'),
      events,
      allow('list watch').of('discovery.k8s.io', 'endpointslices'),
      allow('list watch').of('networking.k8s.io', 'servicecidrs'),
    ],
    subjects: [user('system:kube-proxy')],
  },
  {
    // In upstream, the network add-on brings its own role for reading NetworkPolicies. In kubelab, kube-proxy
    // reads them.
    name: 'kubelab:network-policies',
    rules: [
      allow('list watch').of('networking.k8s.io', 'networkpolicies'),
      allow('list watch').of('', 'pods namespaces'),
      allow('patch').of('', 'nodes/status'),
    ],
    subjects: [user('system:kube-proxy')],
  },
  {
    name: 'kubelab:trace-reporter',
    rules: [allow('post').paths('/debug/traces')],
    subjects: [user('system:kube-proxy')],
  },
  {
    // Kubelets may not set role labels on their own Node, so the lab's supervisor needs permission to patch
    // Nodes.
    name: 'kubelab:node-roles',
    rules: [allow('get list watch patch').of('', 'nodes')],
    subjects: [user('kubelab:members')],
  },
  {
    name: 'kubelab:publisher',
    rules: [
      allow('list watch').of('', 'services'),
      allow('list').of('discovery.k8s.io', 'endpointslices'),
      allow('create').of('', 'events'),
    ],
    subjects: [user('kubelab:members')],
  },
  {
    name: 'kubelab:stopwatch',
    rules: [
      allow('list watch').of('', 'pods'),
      allow('list watch').of('discovery.k8s.io', 'endpointslices'),
      allow('list watch').of('coordination.k8s.io', 'leases'),
    ],
    subjects: [user('kubelab:members')],
  },
  {
    name: 'kubelab:ingress',
    rules: [
      allow('list watch').of('networking.k8s.io', 'ingresses ingressclasses'),
      allow('list watch').of('', 'pods'),
      allow('create patch').of('networking.k8s.io', 'ingressclasses'),
      allow('patch update').of('networking.k8s.io', 'ingresses/status'),
      allow('list watch').of('apiextensions.k8s.io', 'customresourcedefinitions'),
      allow('list watch').of(
        'gateway.networking.k8s.io',
        'gatewayclasses gateways listenersets referencegrants httproutes grpcroutes tlsroutes tcproutes udproutes ' +
          'backendtlspolicies',
      ),
      allow('patch update').of(
        'gateway.networking.k8s.io',
        'gatewayclasses/status gateways/status listenersets/status httproutes/status grpcroutes/status tlsroutes/status ' +
          'tcproutes/status udproutes/status backendtlspolicies/status',
      ),
      allow('list watch').of('', 'secrets configmaps namespaces nodes'),
      // Gateways and Ingresses get their addresses from Services whose endpoints are the nodes.
      allow('get list watch create patch delete').of('', 'services'),
      allow('list watch create patch').of('discovery.k8s.io', 'endpointslices'),
      events,
    ],
    subjects: [user('kubelab:ingress')],
  },
  {
    name: 'system:kube-dns',
    rules: [allow('list watch').of('', 'endpoints services'), events],
    subjects: [user('system:kube-dns'), serviceAccount('kube-system', 'kube-dns')],
  },
  // kubeadm creates this role. The subjects are the DNS servers on the lab's nodes, on joined nodes and in
  // pods.
  {
    name: 'system:coredns',
    rules: [
      allow('list watch').of('', 'endpoints services pods namespaces'),
      allow('list watch').of('discovery.k8s.io', 'endpointslices'),
    ],
    subjects: [
      user('system:kube-dns'),
      serviceAccount('kube-system', 'kube-dns'),
      serviceAccount('kube-system', 'coredns'),
    ],
  },
  // The permissions that the API servers need when they call kubelets. The kubelets check them with a
  // SubjectAccessReview.
  {
    name: 'system:kubelet-api-admin',
    rules: [
      allow(READ).of('', 'nodes'),
      allow('proxy').of('', 'nodes'),
      allow('*').of(
        '',
        'nodes/proxy nodes/log nodes/metrics nodes/stats nodes/spec nodes/configz nodes/healthz nodes/pods',
      ),
    ],
    subjects: [user('kube-apiserver-kubelet-client')],
  },
  { name: 'system:kube-aggregator', rules: [allow(READ).of('', 'endpoints services')] },
  {
    name: 'system:node-problem-detector',
    rules: [allow('get').of('', 'nodes'), allow('patch').of('', 'nodes/status'), events],
  },
  {
    name: 'system:node-bootstrapper',
    rules: [allow('create get list watch').of('certificates.k8s.io', 'certificatesigningrequests')],
    subjects: [group('system:bootstrappers')],
  },
  {
    name: 'system:persistent-volume-provisioner',
    rules: [
      allow('get list watch create delete').of('', 'persistentvolumes'),
      allow(READ_UPDATE).of('', 'persistentvolumeclaims'),
      allow(READ).of('storage.k8s.io', 'storageclasses'),
      allow('watch').of('', 'events'),
      events,
    ],
  },
  {
    name: 'system:certificates.k8s.io:certificatesigningrequests:nodeclient',
    rules: [allow('create').of('certificates.k8s.io', 'certificatesigningrequests/nodeclient')],
    subjects: [group('system:bootstrappers')],
  },
  {
    name: 'system:certificates.k8s.io:certificatesigningrequests:selfnodeclient',
    rules: [allow('create').of('certificates.k8s.io', 'certificatesigningrequests/selfnodeclient')],
    subjects: [group('system:nodes')],
  },
  approver('kube-apiserver-client'),
  approver('kube-apiserver-client-kubelet'),
  // The controller manager needs this role for `--approve-kubelet-serving-certificates`. With that flag, it
  // approves a certificate request only if all requested addresses belong to the node.
  { ...approver('kubelet-serving'), subjects: [user('system:kube-controller-manager')] },
  approver('legacy-unknown'),
  {
    name: 'kubeadm:cluster-admins',
    rules: [allow('*').of('*', '*'), allow('*').paths('*')],
    subjects: [group('kubeadm:cluster-admins')],
  },
];

function approver(signer: string): BootstrapRole {
  const rules = [allow('approve').of('certificates.k8s.io', 'signers', `kubernetes.io/${signer}`)];
  return { name: `system:certificates.k8s.io:${signer}-approver`, rules };
}
