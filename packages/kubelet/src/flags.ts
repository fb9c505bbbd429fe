import type { FlagSpecs } from '@kubelab/component-base';
import { DEFAULT_CLUSTER_DOMAIN, DEFAULT_POD_CIDRS } from '@kubelab/component-base/default-networks';
import { featureGatesFlag } from '@kubelab/component-base/feature-gates';

import { nodeFlags } from './node-flags.ts';

export const kubeletFlags = {
  ...nodeFlags,
  ...featureGatesFlag,
  kubeconfig: { type: 'string', required: true, description: 'kubeconfig with the node’s identity' },
  master: {
    type: 'list',
    description: 'URLs of API servers (https:// or grpcs://), instead of the kubeconfig’s server',
  },
  'hostname-override': { type: 'string', description: 'name of the Node; the host name by default' },
  'node-ip': { type: 'string', required: true, description: 'the InternalIP of the Node' },
  address: { type: 'string', default: '0.0.0.0', description: 'address that the kubelet’s port listens on' },
  port: { type: 'number', default: 10250, description: 'port for logs, exec and stats, over TLS' },
  'root-dir': { type: 'string', default: '/var/lib/kubelet', description: 'folder for the pods’ volumes' },
  'shared-volumes-dir': {
    type: 'string',
    description: 'folder that all nodes of the lab see, for volumes of the class "shared"',
  },
  'plugin-dir': {
    type: 'string',
    default: '/var/lib/kubelet',
    description: 'folder in which CSI drivers look for plugins_registry and pods',
  },
  'container-runtime-endpoint': {
    type: 'string',
    default: 'unix:///run/docker.sock',
    description:
      'socket of a Docker engine, of containerd or another CRI runtime; or "hollow" for pods without processes',
  },
  'pod-logs-dir': {
    type: 'string',
    default: '/var/log/pods',
    description: 'folder of the containers’ logs, where the runtime leaves them to the kubelet',
  },
  'cgroup-root': {
    type: 'string',
    description:
      'cgroup above those of pods, for an engine with the cgroupfs driver; without it limits of pods as a whole are not enforced',
  },
  'cluster-dns': { type: 'list', default: [], description: 'DNS servers of pods' },
  'cluster-domain': {
    type: 'string',
    default: DEFAULT_CLUSTER_DOMAIN,
    description: 'the cluster’s DNS domain',
  },
  'resolv-conf': {
    type: 'string',
    default: '/etc/resolv.conf',
    description:
      "the node's resolv.conf: pods get its search domains, and add their dnsConfig to it; empty: none",
  },
  'client-ca-file': { type: 'string', required: true, description: 'CA of those who may use the port' },
  'tls-cert-file': {
    type: 'string',
    description: 'serving certificate, reloaded when it changes; without one the cluster is asked for it',
  },
  'tls-private-key-file': { type: 'string', description: 'key of the serving certificate' },
  'bootstrap-kubeconfig': {
    type: 'string',
    description: 'kubeconfig with a bootstrap token, by which a new node gets its certificate',
  },
  'cert-dir': {
    type: 'string',
    description: 'folder of the certificates that the cluster issues; pki in the root-dir by default',
  },
  'rotate-certificates': {
    type: 'boolean',
    default: true,
    description: 'renew the certificate by which the kubelet shows who it is, before it ends',
  },
  'pod-cidr-file': { type: 'string', description: 'file that the node’s pod CIDR is written to' },
  'pod-cidr': {
    type: 'string',
    description: 'range of the pods that the Node is registered with; by default it is given one',
  },
  'cluster-cidr': {
    type: 'string',
    default: DEFAULT_POD_CIDRS.IPv4,
    description: 'range of all pods: not masqueraded',
  },
  'images-endpoint': { type: 'string', description: 'URL of the lab’s image server' },
  'images-ca-file': { type: 'string', description: 'CA of the image server' },
  'images-client-cert': { type: 'string', description: 'certificate towards the image server' },
  'images-client-key': { type: 'string', description: 'its key' },
  'images-dir': { type: 'string', description: 'folder of image archives, <image with _ for / and :>.tar' },
  'node-capacity': {
    type: 'list',
    default: [],
    description: 'cpu=4,memory=4Gi,pods=110; the machine’s own by default',
  },
  'node-labels': { type: 'list', default: [], description: 'labels that the Node gets, name=value' },
  'node-lease-duration-seconds': {
    type: 'number',
    default: 40,
    description: 'the Lease is renewed every quarter of it',
  },
  'node-status-update-frequency': {
    type: 'duration',
    default: 10_000,
    description: 'how often the status is looked at',
  },
  'max-pods': { type: 'number', description: 'most pods on the node; overrides node-capacity' },
  'manage-network': {
    type: 'boolean',
    default: true,
    description: 'keep routes to other nodes’ pods and the masquerade',
  },
  'seccomp-default': {
    type: 'boolean',
    default: false,
    description: 'containers without a seccomp profile get the engine’s own instead of none',
  },
  'serialize-image-pulls': { type: 'boolean', default: true, description: 'one image at a time' },
  'max-parallel-starts': {
    type: 'number',
    default: 3,
    description: 'pods whose containers are started at once',
  },
} as const satisfies FlagSpecs;
