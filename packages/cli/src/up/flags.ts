import type { Flags } from '@kubelab/component-base';
import { featureGatesFlag, KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';
import { DRIVER_NAMES, IP_FAMILIES, kubeProxyFlags } from '@kubelab/lab/plan';
import { toggle } from '../command.ts';
import { TIMINGS } from '../suggestions.ts';
import { argFlag, partFlags } from './choose-parts.ts';

/** The flags of `up`. */
export const UP_FLAGS = {
  config: {
    type: 'string',
    description:
      "a YAML file that describes the lab, in kubelab's, kind's or k3d's format (docs/configuration.md)",
  },
  light: {
    type: 'boolean',
    description:
      'run all components of a new lab in one process; by default one of each, and one hollow node (docs/library.md)',
  },
  nodes: {
    type: 'number',
    description:
      'the number of nodes (default 3, at most 100, or 1000 hollow ones); a higher number adds nodes to a running lab',
  },
  etcd: { type: 'number', description: 'the number of etcd members (default 3); only for a new lab' },
  apiservers: { type: 'number', description: 'the number of API servers (default 2)' },
  driver: {
    type: 'string',
    suggest: DRIVER_NAMES,
    description: 'how the lab runs: docker, netns or hollow; default: the first that works on this machine',
  },
  timings: {
    type: 'string',
    suggest: TIMINGS,
    description:
      'how fast failures are handled: lab (within seconds, the default), light (five times slower), ' +
      "repair (pods stay on a failed node for five minutes; the default with --init systemd) or kubernetes (upstream's timeouts)",
  },
  runtime: {
    type: 'string',
    suggest: ['containerd', 'docker', 'crio'],
    description:
      'the container runtime of a new lab: containerd (netns driver default), docker (docker driver default), or an installed crio',
  },
  cni: {
    type: 'string',
    suggest: ['kubelab', 'none'],
    description:
      'the CNI plugin of a new lab: kubelab (default), or none to install one yourself (docs/networking.md)',
  },
  init: {
    type: 'string',
    suggest: ['kubelab', 'systemd'],
    description:
      "the first process of a new lab's nodes: kubelab (default), or systemd with journald, SSH and cron (docs/node-administration.md)",
  },
  'ip-family': {
    type: 'string',
    suggest: IP_FAMILIES,
    description: 'the IP family of the pods, Services and nodes of a new lab: ipv4 (default), ipv6 or dual',
  },
  ...kubeProxyFlags,
  'node-cpu': { type: 'string', description: 'the CPU capacity of each node (default 4)' },
  'node-memory': { type: 'string', description: 'the memory capacity of each node (default 4Gi)' },
  'kubelet-arg': argFlag('kubelets of new nodes', 'max-pods=20'),
  'insecure-port': {
    type: 'number',
    description: 'also serve the API on this loopback port without credentials, as the administrator',
  },
  listen: {
    type: 'string',
    description: 'also serve the API to other machines on this address; 0.0.0.0 means all addresses',
  },
  'merge-kubeconfig': toggle('add the lab to ~/.kube/config as its current context; "down" removes it again'),
  history: {
    type: 'duration',
    description:
      "how far back the dashboard's time bar can go (default 30m); a longer history uses more memory",
  },
  'kept-logs': {
    type: 'string',
    description: 'how much log data of deleted pods each node keeps (default 100Mi)',
  },
  'control-plane': {
    type: 'string',
    suggest: ['processes', 'pods'],
    description:
      'how the control plane runs: processes (default), or pods for static pods on dedicated nodes, as with kubeadm',
  },
  ...partFlags,
  'feature-gates': {
    ...featureGatesFlag['feature-gates'],
    suggest: Object.entries(KNOWN_FEATURES).flatMap(([name, { isDefault, isLocked }]) =>
      isLocked ? [] : `${name}=${!isDefault}`,
    ),
  },
  'runtime-config': {
    type: 'list',
    default: [],
    description: 'API versions to enable or disable, such as api/beta=true or group/version=true',
  },
  wait: {
    type: 'duration',
    description: 'how long to wait for each of etcd, the nodes and DNS to be ready (default 3m)',
  },
  yes: toggle('install missing programs without asking (-y)'),
} as const;

/** The parsed flags of `up`. Callers other than the `up` command set only the flags that they need. */
export type UpFlags = Partial<Flags<typeof UP_FLAGS>>;
