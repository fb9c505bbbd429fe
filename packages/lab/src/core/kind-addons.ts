/** Defines the add-ons for clusters created by `kubelab kind`. Labs created by `kubelab up` always run all built-in components. Pure. */

/** kind's workloads in `kube-system`. While a pod of one of these workloads is on a node, the node runs kubelab's equivalent component. */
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
