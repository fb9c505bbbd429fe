import type { ConfigMap, Endpoint, EndpointSubset, NewObject, Node, Service } from '@kubelab/api';
import { isNodeReady } from '@kubelab/api/conditions';
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';
import { compareText } from '@kubelab/component-base/text';
import { sliceAddress } from '../shared/endpoint-address.ts';
import type { Cached } from '../shared/objects.ts';

export const NAMESPACE = 'kube-system';
export const NAME = 'kube-dns';
const DNS_PORT = 53;
const LABELS = {
  'k8s-app': 'kube-dns',
  'kubernetes.io/cluster-service': 'true',
  'kubernetes.io/name': 'kube-dns',
};
export const PORTS = [
  { name: 'dns', protocol: 'UDP', port: DNS_PORT },
  { name: 'dns-tcp', protocol: 'TCP', port: DNS_PORT },
];

/**
 * Builds the Service that pods use to resolve names. It has no selector, because the DNS servers run directly on every node, not in pods.
 */
export function dnsService(clusterIPs: readonly string[]): NewObject<Service> {
  const both =
    clusterIPs.length > 1 ? { clusterIPs: [...clusterIPs], ipFamilyPolicy: 'PreferDualStack' } : {};
  const ports = PORTS.map((port) => ({ ...port, targetPort: DNS_PORT }));
  return {
    metadata: { namespace: NAMESPACE, name: NAME, labels: LABELS },
    spec: { type: 'ClusterIP', clusterIP: clusterIPs[0], ...both, ports },
  };
}

/** Builds the Corefile ConfigMap. As in other clusters, users edit it to add DNS names or to forward domains to other DNS servers. */
export function corefile(clusterDomain: string): NewObject<ConfigMap> {
  const lines = [
    '.:53 {',
    `    kubernetes ${clusterDomain} in-addr.arpa ip6.arpa`,
    '    forward . /etc/resolv.conf',
    '    cache 30',
    '}',
    '',
  ];
  return { metadata: { namespace: NAMESPACE, name: 'coredns' }, data: { Corefile: lines.join('\n') } };
}

/** DNS-1: returns one endpoint for each Ready node. The DNS server on a node that is not Ready may not respond. */
export function dnsEndpoints(nodes: readonly Cached<Node>[], family: IpFamily = 'IPv4'): Endpoint[] {
  return nodes
    .filter((node) => isNodeReady(node) && node.metadata.deletionTimestamp === undefined)
    .flatMap((node) => {
      const address = node.status?.addresses?.find(
        ({ type, address: one }) => type === 'InternalIP' && ipFamilyOf(one) === family,
      )?.address;
      // Skip hollow nodes, which have no address at which a DNS server could be reached.
      if (address === undefined || address.startsWith('127.')) return [];
      const nodeName = node.metadata.name;
      return [
        {
          addresses: [sliceAddress(address)],
          conditions: { ready: true, serving: true, terminating: false },
          nodeName,
        },
      ];
    })
    .sort((a, b) => compareText(a.nodeName, b.nodeName));
}

/** Converts the endpoints to the subsets of an Endpoints object. */
export function dnsSubsets(endpoints: readonly Endpoint[]): EndpointSubset[] {
  if (endpoints.length === 0) return [];
  const addresses = endpoints.map(({ addresses: [ip = ''], nodeName }) => ({ ip, nodeName }));
  return [{ addresses, ports: PORTS.map((port) => ({ ...port })) }];
}
