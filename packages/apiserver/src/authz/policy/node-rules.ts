import type { PolicyRule } from '@kubelab/api';
import { allow, events, READ } from './rule.ts';

/**
 * The rules of the role `system:node` (upstream: `NodeRules`). The node authorizer limits many of them to a
 * node's own objects.
 */
export const NODE_RULES: readonly PolicyRule[] = [
  allow('create').of('authentication.k8s.io', 'tokenreviews'),
  allow('create').of('authorization.k8s.io', 'subjectaccessreviews localsubjectaccessreviews'),
  allow(READ).of('', 'services'),
  // kubelab's kubelet reads all Nodes, because it sets up routes to pods on other nodes. It only writes its
  // own Node.
  allow('create get list watch').of('', 'nodes'),
  allow('update patch').of('', 'nodes/status nodes'),
  events,
  allow(READ).of('', 'pods'),
  allow('create delete').of('', 'pods'),
  allow('update patch').of('', 'pods/status'),
  allow('create').of('', 'pods/eviction'),
  allow('get').of('', 'persistentvolumes persistentvolumeclaims endpoints'),
  allow('create get list watch').of('certificates.k8s.io', 'certificatesigningrequests'),
  allow(READ).of('node.k8s.io', 'runtimeclasses'),
  allow(READ).of('storage.k8s.io', 'csidrivers'),
  allow('get').of('storage.k8s.io', 'volumeattachments'),
  allow(READ).of('', 'secrets configmaps'),
  allow('get').of('', 'serviceaccounts'),
  allow('create').of('', 'serviceaccounts/token'),
  allow('get update patch').of('', 'persistentvolumeclaims/status'),
  allow('get create update patch delete').of('coordination.k8s.io', 'leases'),
  allow('get create update patch delete').of('storage.k8s.io', 'csinodes'),
  allow('get').of('resource.k8s.io', 'resourceclaims'),
  allow('deletecollection').of('resource.k8s.io', 'resourceslices'),
  allow(READ).of('certificates.k8s.io', 'clustertrustbundles'),
  allow('create get list watch').of('certificates.k8s.io', 'podcertificaterequests'),
  allow('get').paths(
    '/api /api/* /apis /apis/* /healthz /livez /openapi /openapi/* /readyz /version /version/',
  ),
];
