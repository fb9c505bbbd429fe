import { servingFlags } from '@kubelab/client';
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN } from '@kubelab/component-base/default-networks';

export const flags = {
  ...servingFlags(10_254),
  kubeconfig: { type: 'string', required: true, description: 'the kubeconfig file for the API server' },
  master: { type: 'list', description: "the URLs of the API servers, in place of the kubeconfig's" },
  'node-name': {
    type: 'string',
    description: 'the name of this node, whose hostNetwork pods may take over the ports',
  },
  'node-ip': {
    type: 'string',
    required: true,
    description: 'the address to listen on; if several are given, all addresses of the node are used',
  },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    description: "the cluster's DNS domain",
  },
  'http-port': { type: 'number', default: 80, description: 'the port for plain HTTP' },
  'https-port': { type: 'number', default: 443, description: 'the port for HTTPS' },
  'tls-cert-file': {
    type: 'string',
    required: true,
    description: 'the default certificate, for hosts that have none of their own',
  },
  'tls-private-key-file': {
    type: 'string',
    required: true,
    description: 'the private key of the default certificate',
  },
  'ingress-class': {
    type: 'string',
    default: 'kubelab',
    description: 'the name of the default IngressClass, which is created if it is missing',
  },
  'published-ports': {
    type: 'string',
    description: 'the ports at which clients reach HTTP and HTTPS, such as 6080:6043; redirects use them',
  },
  'publish-status-address': {
    type: 'list',
    default: [],
    description:
      'the addresses to write into the status of Ingresses and Gateways; default: those of Services that the controller creates',
  },
  'load-balancer': {
    type: 'boolean',
    default: true,
    description: 'give Ingresses and Gateways load balancer addresses; if false, they get cluster IPs',
  },
} as const satisfies FlagSpecs;

export type IngressFlags = Flags<typeof flags>;
