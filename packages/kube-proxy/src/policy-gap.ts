/** Tells the cluster if this node cannot enforce NetworkPolicies. */
import { type DeepReadonly, Node } from '@kubelab/api';
import { POLICY_GAP } from '@kubelab/api/cni';
import type { KubeClient } from '@kubelab/client';
import { logFailure } from '@kubelab/component-base';
import type { NodeDeps } from './deps.ts';

interface Facts {
  readonly hasNftables: boolean;
  readonly isUserspace: boolean;
  readonly bridgeBypass: boolean;
}

/** Returns the reason why this node cannot enforce all NetworkPolicies, or undefined if it can. */
export function policyGap({ hasNftables, isUserspace, bridgeBypass }: Facts): string | undefined {
  if (!hasNftables) return 'nftables is not available';
  if (isUserspace) return 'kube-proxy is in userspace mode, which hides the clients of Services';
  return bridgeBypass
    ? 'br_netfilter is not loaded, so packets between local pods are not filtered'
    : undefined;
}

/**
 * Keeps the Node's annotation equal to `gap`. The API server rejects new policies while a node has one. A
 * failed patch is repeated when the kubelet next updates the Node.
 */
export function publishGap(
  { client, informers, log, nodeName }: NodeDeps & { readonly client: KubeClient },
  gap: string | undefined,
): void {
  const publish = ({ metadata }: DeepReadonly<Node>) => {
    if (metadata.annotations?.[POLICY_GAP] === gap) return;
    const patch = { metadata: { annotations: { [POLICY_GAP]: gap ?? null } } };
    void client
      .patch(Node, { name: nodeName }, patch, { type: 'merge', subresource: 'status' })
      .catch((err: unknown) => logFailure(log, 'failed to report whether policies are enforced', err));
  };
  informers
    .filtered(Node, { fieldSelector: `metadata.name=${nodeName}` })
    .addHandler({ onAdd: publish, onUpdate: (_, node) => publish(node) });
}
