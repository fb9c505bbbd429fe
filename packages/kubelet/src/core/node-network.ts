/** Computes a node's routes and nftables rules. This module only returns them, and does not apply them. */
import type { PortMapping } from './runtime.ts';
import type { NodeObject, PodObject } from './types.ts';
import { DEFAULT_POD_CIDRS } from '@kubelab/component-base/default-networks';
import {
  hostPort,
  type IpFamily,
  ipFamilyOf,
  ofFamily,
  parseNetwork,
  splitList,
} from '@kubelab/component-base/ip';

const FAMILIES = ['IPv4', 'IPv6'] as const;

export interface Route {
  /** The pod CIDR of a node. */
  readonly cidr: string;
  /** The InternalIP of that node, or empty if the CIDR is unreachable. */
  readonly via: string;
}

/**
 * Returns a route for each pod CIDR of the other nodes. A CIDR is skipped if its node has no known address in
 * the same IP family.
 */
export function wantedRoutes(nodes: readonly NodeObject[], selfName: string): Route[] {
  return nodes.flatMap((node) => {
    if (node.metadata.name === selfName) return [];
    const { podCIDR, podCIDRs = podCIDR === undefined ? [] : [podCIDR] } = node.spec ?? {};
    return podCIDRs.flatMap((cidr) => {
      const via = internalIp(node, ipFamilyOf(cidr));
      return via === undefined || parseNetwork(cidr) === undefined ? [] : [{ cidr, via }];
    });
  });
}

/**
 * Returns the routes that reject packets for pods whose node is not known yet. The default route would take
 * them to the host, and from there to another lab with the same pod network. A custom pod network gets no
 * such route, because it may contain the host's own network.
 */
export function fallbackRoutes(clusterCidr: string): Route[] {
  const cidrs = splitList(clusterCidr);
  return Object.values(DEFAULT_POD_CIDRS).flatMap((cidr) =>
    cidrs.includes(cidr) ? [{ cidr, via: '' }] : [],
  );
}

export function internalIp(node: NodeObject, family: IpFamily): string | undefined {
  const isWanted = ({ type, address }: { readonly type: string; readonly address: string }) =>
    type === 'InternalIP' && ipFamilyOf(address) === family;
  return node.status?.addresses?.find(isWanted)?.address;
}

export interface RoutePlan {
  readonly replace: readonly Route[];
  readonly remove: readonly Route[];
}

/**
 * Determines which routes to replace and remove. `current` holds the routes that this kubelet has marked as
 * its own, so other routes are never changed.
 */
export function planRoutes(wanted: readonly Route[], current: readonly Route[]): RoutePlan {
  const isIn = (list: readonly Route[], route: Route) =>
    list.some(({ cidr, via }) => cidr === route.cidr && via === route.via);
  return {
    replace: wanted.filter((route) => !isIn(current, route)),
    remove: current.filter(({ cidr }) => !wanted.some((route) => route.cidr === cidr)),
  };
}

export interface HostPort extends PortMapping {
  readonly podIp: string;
}

/** Returns the pod's host ports. Empty if the pod uses the host network or has no IP address yet. */
export function hostPortsOf(pod: PodObject, podIp: string): HostPort[] {
  return podIp === '' ? [] : portMappingsOf(pod).map((port) => ({ ...port, podIp }));
}

export function portMappingsOf(pod: PodObject): PortMapping[] {
  if (pod.spec.hostNetwork === true) return [];
  const containers = [...pod.spec.containers, ...(pod.spec.initContainers ?? [])];
  return containers.flatMap(({ ports = [] }) =>
    ports.flatMap(({ hostPort, containerPort, protocol = 'TCP', hostIP = '' }) =>
      hostPort === undefined || hostPort === 0
        ? []
        : [
            {
              protocol: protocol.toLowerCase() as HostPort['protocol'],
              hostIp: hostIP === '0.0.0.0' || hostIP === '::' ? '' : hostIP,
              hostPort,
              containerPort,
            },
          ],
    ),
  );
}

/**
 * Returns the node's own addresses, from those of its interfaces by label. kube-proxy also binds the
 * addresses of Services, which host ports must not capture. For IPv6, which has no labels, it uses the prefix
 * /128.
 */
export function ownAddresses(
  interfaces: Readonly<Record<string, readonly { readonly cidr: string | null }[] | undefined>>,
  self: NodeObject | undefined,
): string[] {
  const bound = Object.entries(interfaces)
    .flatMap(([label, addresses = []]) => (/^kube-ipvs0$|:(lb|kube)$/.test(label) ? [] : addresses))
    .flatMap(({ cidr }) =>
      cidr === null || /^fe80:|^127\.|\/128$/.test(cidr) ? [] : cidr.replace(/\/.*/, ''),
    );
  const reported = FAMILIES.flatMap((family) => (self && internalIp(self, family)) ?? []);
  return [...new Set([...bound, ...reported])].toSorted();
}

export interface RulesInput {
  /** `podCidr` and `clusterCidr` are comma-separated lists with one CIDR per IP family. */
  readonly podCidr: string;
  readonly clusterCidr: string;
  /** The addresses on which a host port without a `hostIP` is open. */
  readonly ownIps: readonly string[];
  /** The addresses of the cluster DNS Service. */
  readonly dnsIps: readonly string[];
  readonly hostPorts: readonly HostPort[];
}

export const NFT_TABLE = 'kubelab-kubelet';

/** The rule keywords and values that differ between IPv4 and IPv6. */
const WORDS = {
  IPv4: { ip: 'ip', multicast: '224.0.0.0/4', loopback: '127.0.0.0/8' },
  IPv6: { ip: 'ip6', multicast: 'ff00::/8', loopback: '::1' },
} as const;

/**
 * Returns a script that replaces the kubelet's nftables table in one transaction. The rules forward host
 * ports to pods. They also masquerade all traffic that leaves the pod network, as kind does. Queries to
 * cluster DNS are exempt, so that a server that runs on a node sees its clients as a CoreDNS pod would.
 */
export function nftRules(input: RulesInput): string {
  return FAMILIES.flatMap((family) => {
    const podCidr = ofFamily(input.podCidr, family);
    return podCidr === undefined ? [] : familyRules(family, podCidr, input);
  }).join('\n');
}

/**
 * Returns the part of the input that belongs to one IP family. `inside` lists the destinations whose traffic
 * is not masqueraded.
 */
function partOf(family: IpFamily, input: RulesInput) {
  const isOfFamily = (address: string) => address !== '' && ipFamilyOf(address) === family;
  const inside = [ofFamily(input.clusterCidr, family) ?? '', WORDS[family].multicast].filter(
    (part) => part !== '',
  );
  const own = [WORDS[family].loopback, ...input.ownIps.filter(isOfFamily)];
  const hostPorts = input.hostPorts.filter(
    ({ podIp, hostIp }) => isOfFamily(podIp) && (hostIp === '' || isOfFamily(hostIp)),
  );
  const targets = [...new Set(hostPorts.map(({ podIp }) => podIp))];
  return {
    inside,
    dnsIps: input.dnsIps.filter(isOfFamily),
    hostPorts: hostPorts.map((port) => ({ ...port, addresses: port.hostIp === '' ? own : [port.hostIp] })),
    targets,
  };
}

function familyRules(family: IpFamily, podCidr: string, input: RulesInput): string[] {
  const { ip } = WORDS[family];
  const { inside, dnsIps, hostPorts, targets } = partOf(family, input);
  const dnat = hostPorts.map(
    (port) =>
      `    ${ip} daddr { ${port.addresses.join(', ')} } ${port.protocol} dport ${port.hostPort} ` +
      `dnat to ${hostPort(port.podIp, port.containerPort)}`,
  );
  const hairpin = targets.map(
    (podIp) => `    ${ip} saddr ${podIp} ${ip} daddr ${podIp} ct status dnat masquerade`,
  );
  const set = `{ ${targets.toSorted().join(', ')} }`;
  // Requests from 127.0.0.1 are masqueraded, because a pod cannot send its response to the node's loopback
  // address.
  const loopback =
    targets.length > 0 && family === 'IPv4'
      ? [`    ip saddr 127.0.0.0/8 ip daddr ${set} ct status dnat masquerade`]
      : [];
  return [
    `table ${ip} ${NFT_TABLE}`,
    `delete table ${ip} ${NFT_TABLE}`,
    `table ${ip} ${NFT_TABLE} {`,
    '  chain postrouting {',
    '    type nat hook postrouting priority 100; policy accept;',
    ...hairpin,
    ...loopback,
    ...dnsIps.map((dns) => `    ct original ${ip} daddr ${dns} ${ip} daddr != ${dns} return`),
    `    ${ip} saddr ${podCidr} ${ip} daddr != { ${inside.join(', ')} } masquerade`,
    '  }',
    ...(dnat.length === 0
      ? []
      : [
          // These chains run after kube-proxy's, so a Service on the same address and port wins.
          '  chain prerouting {',
          '    type nat hook prerouting priority -90; policy accept;',
          ...dnat,
          '  }',
          '  chain output {',
          '    type nat hook output priority -90; policy accept;',
          ...dnat,
          '  }',
        ]),
    '}',
    '',
  ];
}

/** The rules that jump from the built-in chains of the `nat` table to the kubelet's chains. */
export const IPTABLES_HOOKS = [
  ['PREROUTING', '-j', 'KUBELAB-HOSTPORTS'],
  ['OUTPUT', '-j', 'KUBELAB-HOSTPORTS'],
  ['POSTROUTING', '-j', 'KUBELAB-MASQUERADE'],
] as const;

/** Returns the same rules as `nftRules` for one IP family, as a script for `iptables-restore --noflush`. */
export function iptablesRules(podCidr: string, input: RulesInput): string {
  const family = ipFamilyOf(podCidr);
  const { inside, dnsIps, hostPorts, targets } = partOf(family, input);
  const dnat = hostPorts.map(
    (port) =>
      `-d ${port.addresses.join(',')} -p ${port.protocol} --dport ${port.hostPort} ` +
      `-j DNAT --to-destination ${hostPort(port.podIp, port.containerPort)}`,
  );
  const sources = family === 'IPv4' ? ['127.0.0.0/8'] : [];
  const masquerade = [
    ...targets.flatMap((podIp) =>
      [podIp, ...sources].map(
        (source) => `-s ${source} -d ${podIp} -m conntrack --ctstate DNAT -j MASQUERADE`,
      ),
    ),
    ...dnsIps.map((dns) => `! -d ${dns} -m conntrack --ctorigdst ${dns} -j RETURN`),
    ...inside.map((destination) => `-d ${destination} -j RETURN`),
    `-s ${podCidr} -j MASQUERADE`,
  ];
  return [
    '*nat',
    ':KUBELAB-HOSTPORTS - [0:0]',
    ':KUBELAB-MASQUERADE - [0:0]',
    ...dnat.map((rule) => `-A KUBELAB-HOSTPORTS ${rule}`),
    ...masquerade.map((rule) => `-A KUBELAB-MASQUERADE ${rule}`),
    'COMMIT\n',
  ].join('\n');
}
