import { join } from 'node:path';
import { MANIFESTS } from '@kubelab/api/node-data';
import { addressAt, ofFamily, parseNetwork, splitList } from '@kubelab/component-base/ip';
import { DAEMON_CONFIG } from '@kubelab/lab/folder';
import { DOCKER_DIR, type FlagValues, flagList, KUBELET_DIR } from '@kubelab/lab/plan';
import { type NodeFlags, passedOn } from './flags.ts';

/** One process of a node: either `kubelab` or another program. */
export interface ChildCommand {
  readonly name: 'kubelet' | 'node-helpers' | 'dockerd' | 'containerd' | 'crio';
  /** The program to run. Defaults to kubelab itself. */
  readonly program?: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>> | undefined;
}

/**
 * Returns the path of the file where the kubelet writes the pod CIDR. The process that starts the container
 * engine reads it from there.
 */
export function podCidrFile(flags: NodeFlags): string {
  return `${flags['data-dir']}/pod-cidr`;
}

/** Returns the path of the file that tells the kubelet what to mount into the containers of add-ons. */
export function imageMountsFile(flags: NodeFlags): string {
  return `${flags['data-dir']}/addons/mounts.json`;
}

/**
 * Returns the address at which the node forwards the queries of DNS pods, or undefined if the node runs
 * cluster DNS itself.
 */
function dnsForwarder(flags: NodeFlags, nodeIp: string): string | undefined {
  return flags['addon-pods'].includes('coredns') ? splitList(nodeIp)[0] : undefined;
}

export const CRIO_ENDPOINT = 'unix:///var/run/crio/crio.sock';

const ENDPOINTS: Readonly<Record<string, string>> = {
  docker: 'unix:///run/docker.sock',
  containerd: 'unix:///run/containerd/containerd.sock',
  crio: CRIO_ENDPOINT,
  hollow: 'hollow',
};

/** Both fields are comma-separated lists. */
export interface NodeAddresses {
  /** The addresses in the Node object. */
  readonly nodeIp: string;
  /** The addresses that the node's servers listen on, if different from `nodeIp`. */
  readonly listenIps?: string | undefined;
}

export function kubeletCommand(
  flags: NodeFlags,
  addresses: NodeAddresses,
  missingControllers: readonly string[] = [],
): ChildCommand {
  const words = { ...kubeletSettings(flags, addresses, missingControllers) };
  for (const text of flags['kubelet-arg']) {
    const [name = '', ...value] = text.split('=');
    words[name] = value.join('=');
  }
  return { name: 'kubelet', args: ['kubelet', ...flagList(words)] };
}

/** Returns the kubelet's flags, excluding those that the user added. */
export function kubeletSettings(
  flags: NodeFlags,
  { nodeIp, listenIps }: NodeAddresses,
  missingControllers: readonly string[],
): FlagValues {
  const pki = `${flags['config-dir']}/pki`;
  const images = flags['images-endpoint'];
  const bootstrap = flags['bootstrap-kubeconfig'];
  const words: Record<string, FlagValues[string]> = {
    kubeconfig: `${flags['config-dir']}/kubelet.conf`,
    master: flags.master,
    'hostname-override': flags.name,
    'node-ip': nodeIp,
    // A dual-stack node listens on both families.
    address: listenIps === undefined ? nodeIp : listenIps.includes(':') ? '::' : '0.0.0.0',
    port: flags['kubelet-port'],
    ...kubeletFolders(flags),
    'container-runtime-endpoint': ENDPOINTS[flags.runtime] ?? 'unix:///run/docker.sock',
    // As with kubeadm, pods use the primary family for DNS queries.
    'cluster-dns': splitList(flags['cluster-dns'])[0] ?? '',
    'cluster-domain': flags['cluster-domain'],
    'client-ca-file': `${pki}/ca.crt`,
    ...(bootstrap === undefined
      ? { 'tls-cert-file': `${pki}/kubelet.crt`, 'tls-private-key-file': `${pki}/kubelet.key` }
      : { 'bootstrap-kubeconfig': bootstrap }),
    'pod-cidr-file': podCidrFile(flags),
    'cluster-cidr': flags['cluster-cidr'],
    'node-capacity': flags['node-capacity'],
    'node-lease-duration-seconds': flags['node-lease-duration-seconds'],
    'node-status-update-frequency': `${flags['node-status-update-frequency']}ms`,
    'manage-network': flags.cni !== 'none',
    'pod-manifest-path': MANIFESTS,
    ...passedOn('kubelet', flags),
  };
  const gates = flags['feature-gates'];
  if (gates.length > 0) words['feature-gates'] = gates.join(',');
  words['pod-cidr'] = flags['pod-cidr'];
  if (flags.runtime === 'hollow') {
    // A hollow node shares the machine's network, /etc and /var, and must not touch them.
    words['manage-network'] = false;
    words['root-dir'] = `${flags['data-dir']}/kubelet`;
    words['pod-manifest-path'] = `${flags['data-dir']}${MANIFESTS}`;
    words['pod-logs-dir'] = `${flags['data-dir']}/log/pods`;
  } else {
    // Disable eviction and image garbage collection on disk pressure, because the disk belongs to the host.
    // Without the memory cgroup controller, disable memory eviction too, because the node's usage cannot be
    // distinguished from the host's.
    words['eviction-hard'] = `memory.available<${missingControllers.includes('memory') ? '0' : '100Mi'}`;
    words['eviction-pressure-transition-period'] = '30s';
    words['image-gc-high-threshold'] = 100;
    if (flags['addon-pods'].length > 0) {
      words['image-mounts-file'] = imageMountsFile(flags);
      words['dns-forwarder'] = dnsForwarder(flags, nodeIp);
    }
    words['private-runtime'] = true;
    // A node without a parent cgroup is a container, which the engine or Compose may replace.
    words['temporary-root'] = flags['cgroup-parent'] === undefined || undefined;
    // In a lab, the container runtime manages cgroups itself.
    words['cgroup-root'] = flags['cgroup-parent'] ?? '/';
    words['missing-cgroup-controllers'] = missingControllers.join(',') || undefined;
  }
  if (images !== undefined) {
    words['images-endpoint'] = images;
    words['images-ca-file'] = `${pki}/ca.crt`;
    // A node that joined with a bootstrap token has this certificate once the cluster has issued it.
    const issued = `${words['root-dir']}/pki/kubelet-client-current.pem`;
    words['images-client-cert'] = bootstrap === undefined ? `${pki}/kubelet-client.crt` : issued;
    words['images-client-key'] = bootstrap === undefined ? `${pki}/kubelet-client.key` : issued;
  }
  return words;
}

/**
 * Returns the command that runs kube-proxy, DNS and the ingress in one process. Each gets the same flags as
 * when it runs separately.
 */
export function helpersCommand(flags: NodeFlags, { nodeIp, listenIps }: NodeAddresses): ChildCommand {
  const config = flags['config-dir'];
  const helperWords = (name: string, own: FlagValues) =>
    flagList({ kubeconfig: `${config}/${name}.conf`, master: flags.master, ...own }, `--${name}-arg=`);
  const bindAddress = splitList(nodeIp)[0] ?? '';
  const proxy = helperWords('kube-proxy', {
    'hostname-override': flags.name,
    'node-ip': nodeIp,
    'bind-address': bindAddress,
    'healthz-bind-address': '0.0.0.0:10256',
    'metrics-bind-address': '127.0.0.1:10249',
    'cluster-cidr': flags['cluster-cidr'],
    'service-cluster-ip-range': flags['service-cluster-ip-range'],
    'other-cni': flags.cni === 'none' || undefined,
    'feature-gates': flags['feature-gates'].join(',') || undefined,
    'conntrack-tcp-timeout-established': '24h',
    'conntrack-tcp-timeout-close-wait': '1h',
    ...passedOn('kube-proxy', flags),
  });
  // If a flag is repeated, the last value wins.
  proxy.push(...flags['kube-proxy-arg'].map((text) => `--kube-proxy-arg=${text}`));
  const serving = {
    'node-name': flags.name,
    'node-ip': listenIps ?? nodeIp,
    'bind-address': bindAddress,
    'cluster-domain': flags['cluster-domain'],
  };
  const dns = helperWords('dns', {
    ...serving,
    'service-cluster-ip-range': flags['service-cluster-ip-range'],
  });
  const ingress = helperWords('ingress', {
    ...serving,
    'tls-cert-file': `${config}/pki/ingress.crt`,
    'tls-private-key-file': `${config}/pki/ingress.key`,
    'published-ports': flags['published-web-ports'],
    'load-balancer': flags['load-balancer'] ? undefined : false,
  });
  const own = flagList({
    'node-name': flags.name,
    'pod-bound': flags['pod-bound-helpers'] || undefined,
    'kube-proxy': flags['addon-pods'].includes('kube-proxy') ? false : undefined,
    'dns-forwarder': dnsForwarder(flags, nodeIp),
    ingress: flags.ingress ? undefined : false,
  });
  return { name: 'node-helpers', args: ['node-helpers', ...own, ...proxy, ...dns, ...ingress] };
}

/**
 * Returns the command that starts the node's dockerd. Its default bridge uses the pod CIDR. The kubelet and
 * kube-proxy, not dockerd, manage firewall rules, routes and masquerading.
 */
export function dockerdCommand(
  flags: NodeFlags,
  podCidr: string,
  env: Readonly<Record<string, string>> = {},
  mtu = 1500,
): ChildCommand {
  const words = {
    'config-file': DAEMON_CONFIG,
    host: 'unix:///run/docker.sock',
    'data-root': DOCKER_DIR,
    'exec-root': '/run/docker',
    pidfile: '/run/docker.pid',
    ...bridgeNetworks(podCidr),
    mtu,
    iptables: 'false',
    // Since Docker 27, turning off `iptables` does not turn off the IPv6 rules, so they need their own flag.
    ip6tables: 'false',
    'ip-masq': 'false',
    'userland-proxy': 'false',
    'exec-opt': 'native.cgroupdriver=cgroupfs',
    // As in kind, a RuntimeClass can select this handler.
    'add-runtime': 'test-handler=runc',
    // All pulls share these slots, so with the default of 3, a cached image would wait for a slow download.
    'max-concurrent-downloads': 500,
    'log-level': 'warn',
    // The kubelet limits the logs of pods. This limits those of containers that the user starts.
    'log-opt': 'max-size=10m',
    'cgroup-parent': flags['cgroup-parent'],
  };
  return { name: 'dockerd', program: 'dockerd', args: flagList(words), env };
}

/**
 * A placeholder IPv4 subnet for Docker's bridge in an IPv6 cluster. The bridge requires one even though it is
 * not used.
 */
const UNUSED_IPV4 = '169.254.77.0/24';

/** Configures the engine's bridge with the pod CIDR, which is a comma-separated pair for dual-stack. */
function bridgeNetworks(podCidr: string): Record<string, string> {
  const four = ofFamily(podCidr, 'IPv4') ?? UNUSED_IPV4;
  const six = ofFamily(podCidr, 'IPv6');
  return { bip: bridgeAddress(four), ...(six === undefined ? {} : { ipv6: 'true', 'fixed-cidr-v6': six }) };
}

/** Returns the first host address of the CIDR with its prefix length: `10.244.3.0/24` → `10.244.3.1/24`. */
function bridgeAddress(podCidr: string): string {
  const network = parseNetwork(podCidr);
  if (network === undefined) throw new Error(`invalid CIDR "${podCidr}"`);
  return `${addressAt(network, 1)}/${network.prefixBits}`;
}

export function kubeletFolders(flags: NodeFlags): Record<'root-dir' | 'shared-volumes-dir', string> {
  return {
    'root-dir': KUBELET_DIR,
    // All nodes share this folder, which is next to their data folders.
    'shared-volumes-dir': join(flags['data-dir'], '..', 'shared-volumes'),
  };
}
