export const PROXY_MODES: readonly string[] = ['nftables', 'iptables', 'ipvs', 'userspace'];

/**
 * The kernel's algorithms for choosing a real server, such as round robin, least connections and source
 * hashing.
 */
export const IPVS_SCHEDULERS: readonly string[] =
  'rr wrr lc wlc lblc lblcr sh dh sed nq mh fo ovf twos'.split(' ');
