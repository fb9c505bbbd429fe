import type { PolicyRule } from '@kubelab/api';
import { allow, events, READ } from './rule.ts';

/** The permissions that every kubelet has, regardless of which pods it runs (upstream: `NodeRules`). Only the node authorizer uses them. */
export const NODE_RULES: readonly PolicyRule[] = [
  allow('create').of('authentication.k8s.io', 'tokenreviews'),
  allow('create').of('authorization.k8s.io', 'subjectaccessreviews localsubjectaccessreviews'),
  allow(READ).of('', 'services'),
  // kubelab's kubelet reads all Nodes, because it sets up routes to pods on other nodes. It only writes its own Node.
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
  allow('get').paths(
    '/api /api/* /apis /apis/* /healthz /livez /openapi /openapi/* /readyz /version /version/',
  ),
];
