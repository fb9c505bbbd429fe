import type { ConfigMap, Endpoint, EndpointSubset, NewObject, Node, Service } from '@kubelab/api';
import { COREDNS, defaultCorefile, DNS_PORTS, DNS_SCRAPE_ANNOTATIONS } from '@kubelab/api/cluster-dns';
import { isNodeReady } from '@kubelab/api/conditions';
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';
import { compareText } from '@kubelab/component-base/text';
import { canonicalAddress } from '../shared/endpoint-address.ts';
import type { Cached } from '../shared/objects.ts';
import { MIGRATED } from './migrations.ts';

export const NAMESPACE = 'kube-system';
export const NAME = 'kube-dns';
const LABELS = {
  'k8s-app': 'kube-dns',
  'kubernetes.io/cluster-service': 'true',
  'kubernetes.io/name': 'kube-dns',
};

/**
 * Builds the Service that pods use to resolve names. It has no selector, because the DNS servers run directly
 * on every node, not in pods.
 */
export function dnsService(clusterIPs: readonly string[]): NewObject<Service> {
  const both =
    clusterIPs.length > 1 ? { clusterIPs: [...clusterIPs], ipFamilyPolicy: 'PreferDualStack' } : {};
  const ports = DNS_PORTS.map((port) => ({ ...port, targetPort: port.port }));
  const annotations = { ...DNS_SCRAPE_ANNOTATIONS, [MIGRATED]: 'true' };
  return {
    metadata: { namespace: NAMESPACE, name: NAME, labels: LABELS, annotations },
    spec: { type: 'ClusterIP', clusterIP: clusterIPs[0], ...both, ports },
  };
}

/**
 * Builds the Corefile ConfigMap. As in other clusters, users edit it to add DNS names or to forward domains
 * to other DNS servers.
 */
export function corefile(clusterDomain: string): NewObject<ConfigMap> {
  return { metadata: { ...COREDNS }, data: { Corefile: defaultCorefile(clusterDomain) } };
}

/**
 * KUBEDNS-1: returns one endpoint for each Ready node. The DNS server on a node that is not Ready may not
 * respond.
 */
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
          addresses: [canonicalAddress(address)],
          conditions: { ready: true, serving: true, terminating: false },
          nodeName,
          // Pods ask their own node's server. Their queries then do not depend on another node, or on its
          // host ports.
          hints: { forNodes: [{ name: nodeName }] },
        },
      ];
    })
    .sort((a, b) => compareText(a.nodeName, b.nodeName));
}

/** Converts the endpoints to the subsets of an Endpoints object. */
export function dnsSubsets(endpoints: readonly Endpoint[]): EndpointSubset[] {
  if (endpoints.length === 0) return [];
  const addresses = endpoints.map(({ addresses: [ip = ''], nodeName }) => ({ ip, nodeName }));
  return [{ addresses, ports: DNS_PORTS.map((port) => ({ ...port })) }];
}
