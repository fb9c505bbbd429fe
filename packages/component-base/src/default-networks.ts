/** The default networks and DNS domain of a cluster, which are the same as kind's. */

export const DEFAULT_POD_CIDRS = { IPv4: '10.244.0.0/16', IPv6: 'fd00:10:244::/56' } as const;
export const DEFAULT_SERVICE_CIDRS = { IPv4: '10.96.0.0/16', IPv6: 'fd00:10:96::/112' } as const;
/** The ClusterIP of `kube-dns`, which is the tenth address in the Service CIDR. */
export const DEFAULT_CLUSTER_DNS = '10.96.0.10';
export const DEFAULT_CLUSTER_DOMAIN = 'cluster.local';

/**
 * The address of the kubelet's local registry, from which a CRI runtime pulls loaded images. The port is
 * fixed, because the runtime must be configured to allow this registry without TLS.
 */
export const ARCHIVE_REGISTRY = { host: '127.0.0.1', port: 10_260 } as const;
