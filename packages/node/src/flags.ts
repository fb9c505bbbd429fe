import type { FlagSpecs, Flags } from '@kubelab/component-base';
import {
  DEFAULT_CLUSTER_DNS,
  DEFAULT_CLUSTER_DOMAIN,
  DEFAULT_POD_CIDRS,
  DEFAULT_SERVICE_CIDRS,
} from '@kubelab/component-base/default-networks';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';
import { type FlagValues, settingsFor } from '@kubelab/lab/plan';

/** The flags for the settings of `kubelab up` that the node passes on. */
const settingFlags: object = Object.fromEntries(
  [...settingsFor('kubelet'), ...settingsFor('kube-proxy')].map(({ flag, description }) => [
    flag,
    { type: 'string', description },
  ]),
);

export const nodeFlags = {
  name: {
    type: 'string',
    required: true,
    description: 'the name of the Node object, which must match its certificates',
  },
  runtime: {
    type: 'string',
    default: 'docker',
    description: 'the container runtime: docker, containerd, crio, or hollow for a node without containers',
  },
  cni: {
    type: 'string',
    default: 'kubelab',
    description: 'the CNI plugin: kubelab, or none for whichever is configured in /etc/cni/net.d',
  },
  init: {
    type: 'string',
    default: 'kubelab',
    description: 'what runs the kubelet and the container runtime: kubelab, or systemd',
  },
  'prepare-only': {
    type: 'boolean',
    default: false,
    description: 'with --init=systemd: prepare the node, write its units and exit, so that systemd can start',
  },
  'config-dir': {
    type: 'string',
    required: true,
    description:
      'the folder with pki/ and the kubeconfigs kubelet.conf, kube-proxy.conf, dns.conf and ingress.conf',
  },
  'data-dir': {
    type: 'string',
    required: true,
    description: 'the folder for the images, containers and volumes of the node',
  },
  master: { type: 'string', required: true, description: 'the URLs of the API servers' },
  'node-ip': {
    type: 'string',
    description:
      'the address of the node, or one of each IP family; default: its first address of each family of the cluster',
  },
  'listen-ips': {
    type: 'string',
    description: 'the addresses on which DNS and Ingresses are served; default: --node-ip',
  },
  'kubelet-port': { type: 'number', default: 10250, description: "the kubelet's port" },
  'cluster-cidr': {
    type: 'string',
    default: DEFAULT_POD_CIDRS.IPv4,
    description: 'the range of all pod addresses',
  },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description: 'the range of ClusterIPs',
  },
  'cluster-dns': { type: 'string', default: DEFAULT_CLUSTER_DNS, description: 'the ClusterIP of kube-dns' },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    description: 'the DNS domain of the cluster',
  },
  'addon-pods': {
    type: 'list',
    default: [],
    description: 'the add-ons that run in pods instead of on the node: coredns, kube-proxy',
  },
  'pod-bound-helpers': {
    type: 'boolean',
    default: false,
    description:
      'run kube-proxy, DNS and network policies only while the node has their pods, as in a kind cluster',
  },
  ingress: { type: 'boolean', default: true, description: 'run the ingress controller' },
  'load-balancer': {
    type: 'boolean',
    default: true,
    description: 'give Ingresses and Gateways load balancer addresses; if false, they get cluster IPs',
  },
  'node-capacity': {
    type: 'string',
    default: 'cpu=4,memory=4Gi,pods=110',
    description: 'the capacity that the Node object declares',
  },
  'node-lease-duration-seconds': {
    type: 'number',
    default: 40,
    description: "the duration of the node's Lease; the kubelet renews it every quarter of this time",
  },
  'node-status-update-frequency': {
    type: 'duration',
    default: 10_000,
    description: 'how often the kubelet computes the status of the node',
  },
  'images-endpoint': { type: 'string', description: "the URL of the lab's image server" },
  'published-web-ports': {
    type: 'string',
    description: 'the host ports that are forwarded to ports 80 and 443 of the node, such as 6080:6043',
  },
  'registry-forward': {
    type: 'string',
    description:
      "forwards addresses on the node to the lab's registry: host:port,…=host:port, with the registry after the equals sign",
  },
  'bootstrap-kubeconfig': {
    type: 'string',
    description: 'the kubeconfig with the bootstrap token, for a node that joins',
  },
  'pod-cidr': {
    type: 'string',
    description: 'the pod CIDR, for a node that starts before an API server can assign one',
  },
  'cgroup-parent': { type: 'string', description: 'the cgroup for the containers of this node' },
  'kubelet-arg': {
    type: 'list',
    keepsCommas: true,
    default: [],
    description: 'a flag for the kubelet as name=value, overriding the default; may be repeated',
  },
  'kube-proxy-arg': {
    type: 'list',
    keepsCommas: true,
    default: [],
    description: 'a flag for kube-proxy as name=value, overriding the default; may be repeated',
  },
  ...settingFlags,
  ...featureGatesFlag,
} as const satisfies FlagSpecs;

export type NodeFlags = Flags<typeof nodeFlags>;

/** Returns the flags that the node passes on to one of its components unchanged. */
export function passedOn(
  component: 'kubelet' | 'kube-proxy',
  flags: Readonly<Record<string, unknown>>,
): FlagValues {
  return Object.fromEntries(
    settingsFor(component).map(({ flag }) => [flag, flags[flag] || undefined]),
  ) as FlagValues;
}
