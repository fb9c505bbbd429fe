/** What the DNS server, its controller and the installer of add-ons must agree on. Pure. */
import type { DeepReadonly } from '../helpers/deep-readonly.ts';
import type { Deployment } from '../index.ts';

/** The ConfigMap with the Corefile, and the Deployment. */
export const COREDNS = { namespace: 'kube-system', name: 'coredns' } as const;

/** Where CoreDNS's pod mounts that ConfigMap. */
export const COREDNS_FOLDER = '/etc/coredns';

/** The ConfigMap whose keys k3s imports into its Corefile. */
export const COREDNS_CUSTOM = 'coredns-custom';

/** The ports of the Service `kube-dns`. */
export const DNS_PORTS = [
  { name: 'dns', protocol: 'UDP', port: 53 },
  { name: 'dns-tcp', protocol: 'TCP', port: 53 },
  { name: 'metrics', protocol: 'TCP', port: 9153 },
] as const;

/** The annotations by which Prometheus' usual configuration discovers the Service `kube-dns`. */
export const DNS_SCRAPE_ANNOTATIONS = { 'prometheus.io/port': '9153', 'prometheus.io/scrape': 'true' };

/** The image that the pods `dns-<node>` show. */
export const NODE_DNS_IMAGE = 'kubelab';

/**
 * Whether the Deployment represents the DNS servers that run on the nodes. It then has no ReplicaSets: the
 * cluster DNS controller writes its status. With any other image it is an ordinary Deployment.
 */
export function isNodeDnsDeployment({ metadata, spec }: DeepReadonly<Deployment>): boolean {
  return (
    metadata.name === COREDNS.name &&
    metadata.namespace === COREDNS.namespace &&
    spec.template.spec?.containers[0]?.image === NODE_DNS_IMAGE
  );
}

/** Returns the time of the last `kubectl rollout restart`, as kubectl wrote it. */
export function requestedRestart({ spec }: DeepReadonly<Deployment>): string | undefined {
  return spec.template.metadata?.annotations?.['kubectl.kubernetes.io/restartedAt'];
}

/** Returns the condition that a node's DNS server adds to the Deployment's status when it has restarted. */
export function restartedCondition(nodeName: string, restart: string) {
  const message = `The DNS server on ${nodeName} has restarted, as requested at ${restart}.`;
  return { type: `kubelab.dev/${nodeName}`, status: 'True', reason: 'Restarted', message };
}

/**
 * Returns the Corefile with kubeadm's lines and indentation, because scripts that edit it with `sed` rely on
 * them.
 */
export function defaultCorefile(clusterDomain: string): string {
  return `.:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes ${clusterDomain} in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30 {
       disable success ${clusterDomain}
       disable denial ${clusterDomain}
    }
    loop
    reload
    loadbalance
}
`;
}
