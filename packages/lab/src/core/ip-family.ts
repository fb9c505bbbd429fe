/**
 * The IP families of a lab's pods, Services and nodes. Members always connect to each other over IPv4. Pure.
 */
import { UsageError } from '@kubelab/component-base';
import { DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { addressAt, type IpFamily, ipFamilyOf, parseNetwork, splitList } from '@kubelab/component-base/ip';
import { describeDriver } from './description.ts';
import { type LabPlan, type MemberPlan, NODES_MAX } from './plan.ts';
import type { LabIpFamily, LabNetwork } from './settings.ts';

const FAMILIES: Readonly<Record<LabIpFamily, readonly IpFamily[]>> = {
  ipv4: ['IPv4'],
  ipv6: ['IPv6'],
  dual: ['IPv4', 'IPv6'],
};

/** Each node gets a /64 for its pods. */
const IPV6_POD_BITS_MAX = 64;

export interface LabNetworks {
  readonly clusterCidr: string;
  readonly serviceCidr: string;
}

/**
 * Returns the pod and Service CIDRs of a new lab. For dual-stack, each is a comma-separated pair. Throws
 * `UsageError` for invalid subnets.
 */
export function labNetworks(family: LabIpFamily, network: LabNetwork | undefined): LabNetworks {
  const pods = subnets('podSubnet', network?.podSubnet, family, DEFAULT_POD_CIDRS);
  const services = subnets('serviceSubnet', network?.serviceSubnet, family, DEFAULT_SERVICE_CIDRS);
  const six = pods.find((cidr) => ipFamilyOf(cidr) === 'IPv6');
  if (six !== undefined && (parseNetwork(six)?.prefixBits ?? 0) > IPV6_POD_BITS_MAX)
    throw new UsageError(`podSubnet ${six} is too small`, 'each node needs a /64 from this subnet');
  return { clusterCidr: pods.join(','), serviceCidr: services.join(',') };
}

/** The default pod CIDRs have room for 256 nodes, the wide ones for 1,024, and the widest ones for 8,192. */
const LARGER_POD_CIDRS: Readonly<Record<string, { readonly wide: string; readonly widest: string }>> = {
  [DEFAULT_POD_CIDRS.IPv4]: { wide: '10.244.0.0/14', widest: '10.224.0.0/11' },
  [DEFAULT_POD_CIDRS.IPv6]: { wide: 'fd00:10:244::/54', widest: 'fd00:10:244::/51' },
};
const WIDE_NODES_MAX = 1024;

/**
 * Enlarges the default pod CIDRs for a very large lab. Each larger range contains the default one, so
 * existing nodes keep their pod CIDRs. A wide range is not enlarged again, because fixed pod CIDRs are
 * counted from its end.
 */
export function withRoomFor(nodeCount: number, clusterCidr: string): string {
  if (nodeCount <= NODES_MAX) return clusterCidr;

  const cidrs = splitList(clusterCidr);
  const size = nodeCount > WIDE_NODES_MAX ? 'widest' : 'wide';
  if (size === 'widest' && Object.values(LARGER_POD_CIDRS).some(({ wide }) => cidrs.includes(wide)))
    throw new UsageError(
      `the lab's pod range ${clusterCidr} has room for ${WIDE_NODES_MAX} nodes`,
      `create another lab with "--nodes ${nodeCount}"`,
    );
  return cidrs.map((cidr) => LARGER_POD_CIDRS[cidr]?.[size] ?? cidr).join(',');
}

function subnets(
  name: string,
  given: string | undefined,
  family: LabIpFamily,
  defaults: Readonly<Record<IpFamily, string>>,
): string[] {
  const wanted = FAMILIES[family];
  if (given === undefined) return wanted.map((one) => defaults[one]);
  const list = splitList(given);
  const isRight =
    list.length === wanted.length &&
    list.every((cidr, i) => parseNetwork(cidr) !== undefined && ipFamilyOf(cidr) === wanted[i]);
  if (isRight) return list;
  const example = wanted.map((one) => defaults[one]).join(',');
  throw new UsageError(`${name} "${given}" does not match ipFamily ${family}`, `for example ${example}`);
}

/** Derives a member's IPv6 address from its IPv4 address: `10.89.3.101` → `fd00:10:89:3::65`. */
export function memberIpv6(plan: Pick<LabPlan, 'memberCidr'>, address: string): string {
  const lastByte = Number(address.split('.')[3]);
  const network = parseNetwork(memberCidrIpv6(plan));
  return network === undefined ? '' : addressAt(network, lastByte);
}

export function memberCidrIpv6({ memberCidr }: Pick<LabPlan, 'memberCidr'>): string {
  // Reuse the third octet of the IPv4 subnet without converting it to hex, so that users recognize it.
  return `fd00:10:89:${memberCidr.split('.')[2]}::/64`;
}

/** Reports whether members have an IPv6 address in addition to their IPv4 address. */
export function hasIpv6(plan: Pick<LabPlan, 'ipFamily' | 'driver'>): boolean {
  return (
    describeDriver(plan.driver).hasMemberNetwork && plan.ipFamily !== undefined && plan.ipFamily !== 'ipv4'
  );
}

/**
 * Returns a member's addresses from the plan, IPv4 first. The list is empty for a container, whose addresses
 * the engine assigns.
 */
export function memberAddresses(plan: LabPlan, { address }: MemberPlan): string[] {
  if (address === undefined) return [];
  return hasIpv6(plan) ? [address, memberIpv6(plan, address)] : [address];
}

/**
 * Chooses the addresses that a node reports in its Node object, and those that its servers listen on. Pure.
 */
export function ownNodeAddresses(
  interfaces: Readonly<Record<string, readonly InterfaceAddress[] | undefined>>,
  clusterCidr: string,
): { readonly nodeIp: string; readonly listenIps: string | undefined } {
  const all = Object.values(interfaces).flatMap((addresses) => addresses ?? []);
  const first = (wanted: IpFamily) =>
    all.find(({ family, internal, scopeid = 0 }) => family === wanted && !internal && scopeid === 0)?.address;
  const nodeIps = splitList(clusterCidr).map((cidr) => {
    const family = ipFamilyOf(cidr);
    const address = first(family);
    if (address === undefined) throw new Error(`this node has no ${family} address`);
    return address;
  });
  const isIpv4 = nodeIps.every((address) => ipFamilyOf(address) === 'IPv4');
  const both = [first('IPv4') ?? [], first('IPv6') ?? []].flat();
  return { nodeIp: nodeIps.join(','), listenIps: isIpv4 ? undefined : both.join(',') };
}

interface InterfaceAddress {
  readonly address: string;
  readonly family: string;
  readonly internal: boolean;
  /** The IPv6 scope ID. It is non-zero for link-local addresses. */
  readonly scopeid?: number;
}

/** Returns the comma-separated addresses for the Node object, one for each of the cluster's IP families. */
export function nodeIps(plan: LabPlan, member: MemberPlan): string | undefined {
  const all = memberAddresses(plan, member);
  const told = all.filter((address) => FAMILIES[plan.ipFamily ?? 'ipv4'].includes(ipFamilyOf(address)));
  return all.length === 0 ? undefined : (told.length === 0 ? all : told).join(',');
}
