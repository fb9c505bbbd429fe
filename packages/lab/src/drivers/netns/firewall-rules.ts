/** The firewall rules that a lab needs on the host, for nftables and for iptables. Pure. */
import { createHash } from 'node:crypto';
import { hasIpv6, memberAddresses, memberCidrIpv6 } from '../../core/ip-family.ts';
import { hostAddress, type LabPlan } from '../../core/plan.ts';
import type { OwnChain } from '../../iptables.ts';
import { membersOnHost, networkNames } from './network.ts';

type Family = 'ip' | 'ip6';

export interface OpenPort {
  /** Absent if the port is open on all of the host's addresses. */
  readonly address?: string | undefined;
  readonly protocol: string;
  /** A number, or a range such as `1025-65535`. */
  readonly port: number | string;
}

/** The ports in a plan that are only served on the host's loopback interface. */
const LOOPBACK_PORTS = ['web', 'webTls', 'http', 'control'];

/** Returns the addresses and ports on which the lab's own components listen on the host, including DNS. */
export function componentPorts(plan: LabPlan): OpenPort[] {
  const dns = ['udp', 'tcp'].map((protocol) => ({ address: hostAddress(plan, 1), protocol, port: 53 }));
  const ofMembers = membersOnHost(plan).flatMap((member) => {
    const servesIpv6 = member.kind === 'apiserver' && plan.ipFamily === 'ipv6';
    const ports = Object.entries(member.ports).filter(([name]) => !LOOPBACK_PORTS.includes(name));
    return (servesIpv6 ? memberAddresses(plan, member) : [member.address]).flatMap((address) =>
      ports.map(([, port]) => ({ address, protocol: 'tcp', port })),
    );
  });
  return [...dns, ...ofMembers];
}

function inFamily(family: Family, ports: readonly OpenPort[]): OpenPort[] {
  return ports.filter(({ address }) => address === undefined || address.includes(':') === (family === 'ip6'));
}

/** The interfaces that carry local traffic, from this machine's processes, labs and containers. */
const LOCAL_INTERFACES = ['lo', 'kubelab*', 'docker0', 'br-*'];

/**
 * Returns the host's nftables rules. The rules let nodes reach external networks through the host, and stop
 * other machines from connecting to the lab's addresses. They do not affect `--listen`, published ports or
 * connections from joined nodes, because those use the host's addresses.
 *
 * The rules are in their own table, so that they can be removed completely. A packet that this table drops
 * stays dropped, even if the host's firewall accepts it.
 *
 * If `onlyOpen` is given, the lab can connect to no other port of the host.
 */
export function hostRules(plan: LabPlan, onlyOpen?: readonly OpenPort[]): string {
  const { table, uplink } = networkNames(plan);
  const chains = (family: Family, cidr: string) => [
    '  chain postrouting {',
    '    type nat hook postrouting priority 100;',
    `    ${family} saddr ${cidr} ${family} daddr != ${cidr} masquerade`,
    '  }',
    '  chain inbound {',
    '    ct state established,related return',
    // Allow connections to ports that the administrator has forwarded.
    '    ct status dnat return',
    ...LOCAL_INTERFACES.map((name) => `    iifname "${name}" return`),
    '    drop',
    '  }',
    // Input is filtered too, because the registry and the control plane listen on host addresses, and Linux
    // accepts packets for those addresses on any interface.
    '  chain input {',
    '    type filter hook input priority -150;',
    `    ${family} daddr ${cidr} jump inbound`,
    '  }',
    // Clamps the TCP MSS to the route's MTU in both directions, because a tunnel silently drops larger
    // packets.
    '  chain forward {',
    '    type filter hook forward priority -150;',
    ...['saddr', 'daddr'].map(
      (end) => `    ${family} ${end} ${cidr} tcp flags syn tcp option maxseg size set rt mtu`,
    ),
    `    oifname "${uplink}" jump inbound`,
    '  }',
  ];
  const closing = (family: Family) =>
    onlyOpen === undefined
      ? []
      : [
          '  chain from_lab {',
          '    type filter hook input priority -150;',
          `    iifname != "${uplink}" return`,
          '    ct state established,related return',
          `    meta l4proto ${family === 'ip' ? 'icmp' : 'ipv6-icmp'} return`,
          ...inFamily(family, onlyOpen).map(
            ({ address, protocol, port }) =>
              `    ${address === undefined ? '' : `${family} daddr ${address} `}${protocol} dport ${port} return`,
          ),
          '    reject',
          '  }',
        ];

  // A lab without IPv6 can still reach the host's link-local address.
  const six = [...(hasIpv6(plan) ? chains('ip6', memberCidrIpv6(plan)) : []), ...closing('ip6')];
  const four = nftTable(`ip ${table}`, [...chains('ip', plan.memberCidr), ...closing('ip')]);
  return six.length === 0 ? four : four + nftTable(`ip6 ${table}`, six);
}

/** Returns a script that creates or replaces an nftables table in one transaction. */
export function nftTable(table: string, lines: readonly string[]): string {
  return [`table ${table}`, `delete table ${table}`, `table ${table} {`, ...lines, '}\n'].join('\n');
}

/**
 * A minimal ruleset that tests for nftables support. If `hostRules` fails but this is accepted, the failure
 * has another cause.
 */
export const NFT_TRIAL =
  'add table ip kubelab; add chain ip kubelab out { type nat hook postrouting priority 100; }; ' +
  'add rule ip kubelab out ct status dnat masquerade';

/** Returns the names of the lab's iptables chains. A name has at most 28 characters. */
export function chainNames(plan: Parameters<typeof networkNames>[0]) {
  const inbound = `KUBELAB-${createHash('sha256').update(networkNames(plan).table).digest('hex').slice(0, 16)}`;
  return { inbound, input: `${inbound}-IN`, forward: `${inbound}-FW` };
}

/** Returns the iptables programs that the lab needs, each with the lab's subnet in its IP family. */
export function iptablesPrograms(plan: LabPlan): { program: string; cidr: string }[] {
  const six = hasIpv6(plan) ? [{ program: 'ip6tables', cidr: memberCidrIpv6(plan) }] : [];
  return [{ program: 'iptables', cidr: plan.memberCidr }, ...six];
}

/** Returns the chain `inbound` of `hostRules` in iptables form. */
export function inboundChain(plan: LabPlan, cidr: string): OwnChain {
  return {
    name: chainNames(plan).inbound,
    hooks: [`INPUT -d ${cidr}`, `FORWARD -o ${networkNames(plan).uplink}`],
    rules: [
      '-m conntrack --ctstate ESTABLISHED,RELATED,DNAT -j RETURN',
      ...LOCAL_INTERFACES.map((name) => `-i ${name.replace('*', '+')} -j RETURN`),
      '-j DROP',
    ],
  };
}

/** Returns the masquerading rule of `hostRules` in iptables form. */
export function masqueradeRule(cidr: string): string[] {
  return ['POSTROUTING', '-t', 'nat', '-s', cidr, '!', '-d', cidr, '-j', 'MASQUERADE'];
}

/**
 * Returns the iptables chains that accept what the lab needs, and what Docker or a host firewall would
 * otherwise drop: connections to `ports`, and traffic through the host. The host's firewall decides about all
 * other ports.
 */
export function acceptChains(plan: LabPlan, program: string, ports: readonly OpenPort[]): OwnChain[] {
  const { uplink } = networkNames(plan);
  const names = chainNames(plan);
  const family = program === 'iptables' ? 'ip' : 'ip6';
  const discovery = family === 'ip' ? [] : ['neighbour-solicitation', 'neighbour-advertisement'];
  const input = {
    name: names.input,
    hooks: [`INPUT -i ${uplink}`],
    rules: [
      '-m conntrack --ctstate ESTABLISHED,RELATED',
      ...discovery.map((type) => `-p ipv6-icmp --icmpv6-type ${type}`),
      ...inFamily(family, ports).map(
        ({ address, protocol, port }) => `-d ${address} -p ${protocol} --dport ${port}`,
      ),
    ].map((match) => `${match} -j ACCEPT`),
  };

  // Whoever turns on the host's IPv6 forwarding also decides what is forwarded.
  if (family === 'ip6') return [input];
  const hooks = [`FORWARD -i ${uplink}`, `FORWARD -o ${uplink}`];
  return [input, { name: names.forward, hooks, rules: ['-j ACCEPT'], isLast: true }];
}

/** Returns the rules with which 0.8.0 and earlier accepted all of the lab's traffic, if `listed` has them. */
export function earlierRules(plan: LabPlan, listed: readonly string[]): string[] {
  const { uplink, table } = networkNames(plan);
  const rules = (comment: string) =>
    ['INPUT -i', 'FORWARD -i', 'FORWARD -o'].map((start) => `-A ${start} ${uplink} ${comment}-j ACCEPT`);
  const marked = rules(`-m comment --comment ${table} `).filter((rule) => listed.includes(rule));
  // Without the comment module, the rules had no comment. A single such rule is the user's own.
  return marked.length === 0 && rules('').every((rule) => listed.includes(rule)) ? rules('') : marked;
}
