import { servingFlags } from '@kubelab/client';
import type { FlagSpecs, Flags } from '@kubelab/component-base';
import { DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import { nodePortAddressesProblem } from './core/node-port-addresses.ts';

export const flags = {
  kubeconfig: { type: 'string', required: true, description: 'the kubeconfig file for the API server' },
  master: { type: 'list', description: "the URLs of the API servers, in place of the kubeconfig's" },
  'hostname-override': { type: 'string', required: true, description: 'the name of this node' },
  'node-ip': { type: 'string', description: 'the address of this node, or one of each IP family' },
  'proxy-mode': {
    type: 'string',
    default: '',
    description:
      'nftables, iptables, ipvs or userspace; by default the first of nftables, iptables and userspace that works',
  },
  'ipvs-scheduler': {
    type: 'string',
    default: 'rr',
    description:
      'the scheduling algorithm in ipvs mode, such as rr (round robin), lc (least connections) or sh (source hashing)',
  },
  'nodeport-addresses': {
    type: 'list',
    default: [],
    check: nodePortAddressesProblem,
    description: "the node's addresses on which node ports are open: CIDRs, primary, localhost or all",
  },
  'network-policies': { type: 'boolean', default: true, description: 'also enforce NetworkPolicies' },
  'other-cni': {
    type: 'boolean',
    default: false,
    description: "the pod network is not kubelab's, and may need br_netfilter",
  },
  'cluster-cidr': {
    type: 'string',
    default: DEFAULT_POD_CIDRS.IPv4,
    description: 'the range of pod addresses, or one of each IP family',
  },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description: 'the range of ClusterIPs, or one of each IP family',
  },
  'conntrack-tcp-timeout-established': {
    type: 'duration',
    default: 0,
    description: "how long an idle TCP connection is tracked; 0 keeps the kernel's setting",
  },
  'conntrack-tcp-timeout-close-wait': {
    type: 'duration',
    default: 0,
    description: "how long a TCP connection in the state CLOSE_WAIT is tracked; 0 keeps the kernel's setting",
  },
  'healthz-bind-address': {
    type: 'string',
    default: '',
    description: 'IP:PORT for /healthz and /livez over plain HTTP; nodes use 0.0.0.0:10256',
  },
  'metrics-bind-address': {
    type: 'string',
    default: '',
    description:
      'IP:PORT for /metrics and /proxyMode over plain HTTP, without authentication; nodes use 127.0.0.1:10249',
  },
  ...featureGatesFlag,
  ...servingFlags(10_249),
} as const satisfies FlagSpecs;

export type ProxyFlags = Flags<typeof flags>;
