/** Defines the add-ons for clusters created by `kubelab kind`. Pure. */

/**
 * The workloads that kind runs in `kube-system`. kubelab has a built-in equivalent of each. A node runs that
 * equivalent only while a pod of the workload is on the node.
 */
export const KIND_WORKLOADS = ['coredns', 'kube-proxy', 'kindnet'] as const;
/**
 * The add-ons that a regular kubelab lab has but a kind cluster does not. `ingress` includes the Gateway API.
 */
export const KIND_EXTRAS = ['ingress', 'load-balancer', 'metrics'] as const;

export type KindWorkload = (typeof KIND_WORKLOADS)[number];

export interface KindAddons {
  /** Absent in labs created by `kubelab up`, and in kind clusters created by earlier versions. */
  readonly kindAddons?: readonly KindWorkload[] | undefined;
}

/**
 * Whether the lab contains the objects that a cluster created by the kind tool has, instead of kubelab's
 * default objects.
 */
export function hasKindObjects({ kindAddons }: KindAddons): boolean {
  return kindAddons !== undefined;
}
