import { delegationFlags, servingFlags } from '@kubelab/client';
import type { Flags, FlagSpecs } from '@kubelab/component-base';
import {
  DEFAULT_CLUSTER_DNS,
  DEFAULT_CLUSTER_DOMAIN,
  DEFAULT_POD_CIDRS,
  DEFAULT_SERVICE_CIDRS,
} from '@kubelab/component-base/default-networks';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';

/** kube-controller-manager's own names and defaults. The last three and `approve-kubelet-serving-certificates` only exist in kubelab. */
export const flagSpecs = {
  ...servingFlags(10257),
  ...delegationFlags,
  ...featureGatesFlag,
  kubeconfig: { type: 'string', required: true, description: 'kubeconfig file with the identity to use' },
  master: {
    type: 'list',
    default: [],
    description: "API servers (https:// or grpcs://), instead of the kubeconfig's",
  },
  'cluster-name': {
    type: 'string',
    default: 'kubernetes',
    description: 'has no effect, because only cloud providers use it',
  },
  controllers: {
    type: 'list',
    default: ['*'],
    description: "controllers to run: '*' all, 'name' this one, '-name' not this one",
  },
  'bind-volumes': {
    type: 'boolean',
    default: true,
    description:
      "false: another controller manager binds claims, and this one only makes and deletes the lab's own volumes",
  },
  'use-service-account-credentials': {
    type: 'boolean',
    default: false,
    description: 'each controller writes as a service account of its own, with its own role',
  },

  'leader-elect': { type: 'boolean', default: true, description: 'work only while holding the lease' },
  'leader-elect-lease-duration': {
    type: 'duration',
    default: 15_000,
    description: 'others wait this long for a renewal',
  },
  'leader-elect-renew-deadline': {
    type: 'duration',
    default: 10_000,
    description: 'give up after failing to renew for this long',
  },
  'leader-elect-retry-period': { type: 'duration', default: 2_000, description: 'time between two attempts' },
  'leader-elect-resource-namespace': {
    type: 'string',
    default: 'kube-system',
    description: 'where the lease is',
  },
  'leader-elect-identity': {
    type: 'string',
    description: 'name in the lease (default: host name and a random part)',
  },

  'allocate-node-cidrs': { type: 'boolean', default: true, description: 'give every node a pod network' },
  'cluster-cidr': {
    type: 'string',
    default: DEFAULT_POD_CIDRS.IPv4,
    description: 'where pod networks are taken from; with a comma one range of each family',
  },
  'node-cidr-mask-size': {
    type: 'number',
    default: 24,
    description: "prefix length of a node's pod network",
  },
  'node-cidr-mask-size-ipv4': {
    type: 'number',
    description: "prefix length of a node's IPv4 pod network; default: --node-cidr-mask-size",
  },
  'node-cidr-mask-size-ipv6': {
    type: 'number',
    default: 64,
    description: "prefix length of a node's IPv6 pod network",
  },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description: 'ClusterIPs; kept out of pod networks',
  },

  'node-monitor-period': {
    type: 'duration',
    default: 5_000,
    description: 'how often a silent node is looked at again',
  },
  'node-monitor-grace-period': {
    type: 'duration',
    default: 50_000,
    description: 'silence after which a node is not ready',
  },
  'node-startup-grace-period': {
    type: 'duration',
    default: 60_000,
    description: 'the same for a node that never reported',
  },
  'node-eviction-rate': {
    type: 'number',
    default: 0.1,
    description: 'nodes per second that may be tainted for eviction',
  },
  'secondary-node-eviction-rate': {
    type: 'number',
    default: 0.01,
    description: 'the same in a large disrupted zone',
  },
  'unhealthy-zone-threshold': {
    type: 'number',
    default: 0.55,
    description: 'share of silent nodes that disrupts a zone; above 1: never',
  },
  'large-cluster-size-threshold': {
    type: 'number',
    default: 50,
    description: 'zones up to this size stop evicting when disrupted',
  },
  'terminated-pod-gc-threshold': {
    type: 'number',
    default: 12_500,
    description: 'ended pods to keep; 0: all',
  },

  'horizontal-pod-autoscaler-sync-period': {
    type: 'duration',
    default: 15_000,
    description: "time between two looks at an autoscaler's metrics",
  },
  'horizontal-pod-autoscaler-tolerance': {
    type: 'number',
    default: 0.1,
    description: 'change of a metric, as a share of its target, that scales nothing',
  },
  'horizontal-pod-autoscaler-downscale-stabilization': {
    type: 'duration',
    default: 300_000,
    description: 'replicas follow the highest recommendation of this period',
  },
  'horizontal-pod-autoscaler-cpu-initialization-period': {
    type: 'duration',
    default: 300_000,
    description: "time after a pod's start in which its CPU counts only since it became ready",
  },
  'horizontal-pod-autoscaler-initial-readiness-delay': {
    type: 'duration',
    default: 30_000,
    description: 'a pod that became unready this soon after its start counts as one that was never ready',
  },

  'root-ca-file': { type: 'string', description: 'CA to publish as kube-root-ca.crt in every namespace' },
  'service-account-private-key-file': {
    type: 'string',
    description: 'signs tokens of secrets of type kubernetes.io/service-account-token',
  },
  'cluster-signing-cert-file': {
    type: 'string',
    description: 'CA certificate that signs certificate requests',
  },
  'cluster-signing-key-file': { type: 'string', description: 'its private key' },
  'cluster-signing-duration': {
    type: 'duration',
    default: 31_536_000_000,
    description: 'the longest life of a certificate signed by request',
  },
  'approve-kubelet-serving-certificates': {
    type: 'boolean',
    default: true,
    description:
      "approve requests for kubelets' serving certificates that name the node's own addresses only",
  },

  'cluster-dns-ip': {
    type: 'string',
    default: DEFAULT_CLUSTER_DNS,
    description: 'ClusterIP of kube-system/kube-dns, or one of each family; empty: no such Service',
  },
  'load-balancer-range': {
    type: 'string',
    default: '',
    description:
      'addresses for Services of type LoadBalancer: first-last, one range a family; auto for the end of the own network; empty: none',
  },
  'gateway-api': {
    type: 'boolean',
    default: false,
    description: 'give a new cluster the kinds of the Gateway API and the class kubelab',
  },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    description: 'DNS domain of the cluster',
  },
  'orphaned-pod-quarantine': {
    type: 'duration',
    default: 40_000,
    description: 'how long a node must be missing before its pods are removed',
  },
} as const satisfies FlagSpecs;

export type ControllerManagerFlags = Flags<typeof flagSpecs>;
