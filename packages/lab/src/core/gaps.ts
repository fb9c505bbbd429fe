/** Optional kernel features, and what a lab loses when they are missing. Pure. */

const EFFECTS = {
  cgroups:
    'CPU and memory limits are not enforced, "kubectl top" is not accurate, and device access is not restricted',
  cpu: 'CPU requests and limits are not enforced',
  memory: 'memory limits are not enforced, and "kubectl top" is not accurate',
  nftables: 'NetworkPolicies are rejected',
  iptables:
    "pods cannot reach other machines, host ports do not work, and no firewall protects the lab's addresses from the local network",
  forwarding: 'pods cannot reach other machines',
  br_netfilter: 'Flannel cannot be used as the CNI plugin',
  overlay: 'every container gets a full copy of its image, which takes time and disk space',
  root: 'block volumes, NFS mounts and ipvs mode are not available',
} as const;

/**
 * An optional kernel feature. `iptables` is only reported as missing if `nftables` is missing too. `root`
 * means root on the host, not root in a user namespace.
 */
export type Feature = keyof typeof EFFECTS;

export interface Gap {
  readonly feature: Feature;
  /** What the probe found, such as "the memory cgroup controller is not available". */
  readonly why: string;
}

export function isFeature(name: string): name is Feature {
  return Object.hasOwn(EFFECTS, name);
}

export function effectOf({ feature }: Gap): string {
  return EFFECTS[feature];
}

export function controllerGap(feature: 'cpu' | 'memory'): Gap {
  return { feature, why: `the ${feature} cgroup controller is not available` };
}

export const BRIDGE_GAP: Gap = { feature: 'br_netfilter', why: 'br_netfilter is not loaded' };

/** Formats the warning about missing kernel features that `up` prints once. */
export function gapsNotice(gaps: readonly Gap[]): string {
  const lines = gaps.map((gap) => `  - ${effectOf(gap)} (${gap.why})`);
  return ['this machine restricts the lab; run "kubelab doctor" for advice:', ...lines].join('\n');
}

/** Returns a copy of the plan with its list of missing kernel features replaced by `gaps`. */
export function withGaps<Plan extends { readonly gaps?: readonly Gap[] | undefined }>(
  plan: Plan,
  gaps: readonly Gap[],
): Plan {
  const { gaps: _, ...rest } = plan;
  return (gaps.length > 0 ? { ...rest, gaps } : rest) as Plan;
}
