/** Defines the add-ons for clusters created by `kubelab kind`. Labs created by `kubelab up` always run all built-in components. Pure. */

/**
 * The workloads that kind runs in `kube-system`. A node runs kubelab's equivalent of a workload for as long as one of that workload's pods
 * is on the node.
 */
export const KIND_WORKLOADS = ['coredns', 'kube-proxy', 'kindnet'] as const;
/** The add-ons that other labs have but kind does not. `ingress` includes the Gateway API. */
export const KIND_EXTRAS = ['ingress', 'load-balancer', 'metrics'] as const;

export type KindWorkload = (typeof KIND_WORKLOADS)[number];
export type KindExtra = (typeof KIND_EXTRAS)[number];
export type KindAddon = KindExtra | KindWorkload;

export interface KindAddons {
  /** Absent in labs created by `kubelab up`, and in kind clusters created by earlier versions. */
  readonly kindAddons?: readonly KindAddon[] | undefined;
}

/** Whether the lab has the objects of a kind cluster instead of kubelab's defaults. */
export function hasKindObjects({ kindAddons }: KindAddons): boolean {
  return kindAddons !== undefined;
}

export function hasExtra({ kindAddons }: KindAddons, extra: KindExtra): boolean {
  return kindAddons?.includes(extra) ?? true;
}
