import type { PodSandboxConfig } from './runtime.ts';

export interface HostsInput {
  /** The pod's IP addresses. Empty for a `hostNetwork` pod. */
  readonly ips: readonly string[];
  readonly hostname: string;
  readonly domainname?: string | undefined;
  readonly hostAliases: PodSandboxConfig['hostAliases'];
}

/** Returns the name that the `hostname` command prints in the pod. */
export function kernelHostname({ hostname, domainname, hasFullHostname }: PodSandboxConfig): string {
  return hasFullHostname === true && domainname !== undefined ? `${hostname}.${domainname}` : hostname;
}

/** Returns the contents of the pod's /etc/hosts. Upstream: `kubelet_pods.go`. */
export function hostsFile({ ips, hostname, domainname, hostAliases }: HostsInput): string {
  const own = domainname === undefined ? hostname : `${hostname}.${domainname}\t${hostname}`;
  return [
    '# Kubernetes-managed hosts file.',
    '127.0.0.1\tlocalhost',
    '::1\tlocalhost ip6-localhost ip6-loopback',
    'fe00::0\tip6-localnet',
    'fe00::0\tip6-mcastprefix',
    'fe00::1\tip6-allnodes',
    'fe00::2\tip6-allrouters',
    ...ips.map((ip) => `${ip}\t${own}`),
    aliasLines(hostAliases),
  ].join('\n');
}

/** Returns the /etc/hosts of a `hostNetwork` pod, which is based on the node's file. */
export function hostNetworkHostsFile(ofNode: string, hostAliases: HostsInput['hostAliases']): string {
  return `# Kubernetes-managed hosts file (host network).\n${ofNode}${aliasLines(hostAliases)}`;
}

function aliasLines(hostAliases: HostsInput['hostAliases']): string {
  const lines = hostAliases.map(({ ip, hostnames }) => `${ip}\t${hostnames.join('\t')}\n`);
  return lines.length === 0 ? '' : `\n# Entries added by HostAliases.\n${lines.join('')}`;
}
