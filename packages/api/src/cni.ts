/**
 * The Node annotations that show which CNI plugin a user has installed, and which program enforces
 * NetworkPolicies.
 */

/**
 * The kubelet sets this to the types in the node's CNI configuration, such as `flannel,portmap`. It is absent
 * on kubelab's pod network.
 */
export const CNI_PLUGINS = 'kubelab.dev/cni-plugins';
/**
 * Users set this to the name of the program that enforces NetworkPolicies on the node, or to `kubelab`. It
 * overrides `ENFORCERS`.
 */
export const POLICY_ENFORCER = 'kubelab.dev/policy-enforcer';
/**
 * kube-proxy sets this to the reason why kubelab's pod network cannot enforce NetworkPolicies on the node.
 */
export const POLICY_GAP = 'kubelab.dev/policies-not-enforced';

/** The network providers that enforce NetworkPolicies, by the type of their CNI plugin. */
const ENFORCERS = new Map([
  ['antrea', 'Antrea'],
  ['calico', 'Calico'],
  ['cilium-cni', 'Cilium'],
  ['kube-ovn', 'Kube-OVN'],
  ['ovn-k8s-cni-overlay', 'OVN-Kubernetes'],
  ['weave-net', 'Weave Net'],
]);

interface Annotated {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
}

export function cniPluginsOf(node: Annotated | undefined): string[] {
  return node?.metadata.annotations?.[CNI_PLUGINS]?.split(',') ?? [];
}

/**
 * Returns the name of the program that enforces NetworkPolicies on the node in place of kubelab, if there is
 * one.
 */
export function otherEnforcerOf(node: Annotated | undefined): string | undefined {
  const chosen = node?.metadata.annotations?.[POLICY_ENFORCER];
  if (chosen) return chosen === 'kubelab' ? undefined : chosen;
  return cniPluginsOf(node).flatMap((type) => ENFORCERS.get(type) ?? [])[0];
}
