/**
 * The RBAC objects that kubeadm creates, mostly to let nodes join. kubelab's own tokens are in another group.
 * Pure.
 */
import { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '@kubelab/api';
import { BOOTSTRAPPED, NAMESPACE } from './kubeadm-workloads.ts';

const RBAC = 'rbac.authorization.k8s.io';
const CSR = 'system:certificates.k8s.io:certificatesigningrequests';
const JOINING = { apiGroup: RBAC, kind: 'Group', name: 'system:bootstrappers:kubeadm:default-node-token' };
const NODES = { ...JOINING, name: 'system:nodes' };
const API_SERVER = { apiGroup: RBAC, kind: 'User', name: 'kube-apiserver-kubelet-client' };
const ANONYMOUS = { apiGroup: RBAC, kind: 'User', name: 'system:anonymous' };

/** Each role, and its binding of the same name, lets these subjects read one ConfigMap. */
const READERS = [
  ['kubeadm:nodes-kubeadm-config', NAMESPACE, 'kubeadm-config', [JOINING, NODES]],
  ['kubeadm:kubelet-config', NAMESPACE, 'kubelet-config', [NODES, JOINING]],
  ['kube-proxy', NAMESPACE, 'kube-proxy', [JOINING]],
  ['kubeadm:bootstrap-signer-clusterinfo', 'kube-public', 'cluster-info', [ANONYMOUS]],
] as const;

const CLUSTER_BINDINGS = [
  ['kubeadm:apiserver-kubelet-client', 'system:kubelet-api-admin', API_SERVER],
  ['kubeadm:get-nodes', 'kubeadm:get-nodes', JOINING],
  ['kubeadm:kubelet-bootstrap', 'system:node-bootstrapper', JOINING],
  ['kubeadm:node-autoapprove-bootstrap', `${CSR}:nodeclient`, JOINING],
  ['kubeadm:node-autoapprove-certificate-rotation', `${CSR}:selfnodeclient`, NODES],
] as const;

export function kubeadmRoles() {
  const named = (name: string, namespace?: string) => ({ name, namespace, labels: BOOTSTRAPPED });
  const get = (resource: string) => ({ apiGroups: [''], resources: [resource], verbs: ['get'] });
  const roleRef = (kind: string, name: string) => ({ apiGroup: RBAC, kind, name });
  return [
    ...READERS.flatMap(([name, namespace, configMap, subjects]) => {
      const metadata = named(name, namespace);
      return [
        { type: Role, object: { metadata, rules: [{ ...get('configmaps'), resourceNames: [configMap] }] } },
        { type: RoleBinding, object: { metadata, roleRef: roleRef('Role', name), subjects } },
      ];
    }),
    { type: ClusterRole, object: { metadata: named('kubeadm:get-nodes'), rules: [get('nodes')] } },
    ...CLUSTER_BINDINGS.map(([name, role, subject]) => ({
      type: ClusterRoleBinding,
      object: { metadata: named(name), roleRef: roleRef('ClusterRole', role), subjects: [subject] },
    })),
  ];
}
