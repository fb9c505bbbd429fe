import { splitList } from '@kubelab/component-base/ip';
import { hostedBy } from '../../core/control-plane-pods.ts';
import { hasIpv6, memberAddresses, memberIpv6 } from '../../core/ip-family.ts';
import { hostAddress, type LabPlan, machineName, type MemberPlan, membersOf } from '../../core/plan.ts';
import { ROUTE_METRIC, unlessCovered } from '../other-routes.ts';

/**
 * The network of a `netns` lab consists of a bridge, one veth to the host that carries the control plane's
 * addresses, and one veth to each node's namespace. The bridge is in a separate namespace, because the
 * engine's FORWARD rules would drop its frames in the host's namespace. This module only builds the commands.
 * Pure.
 */
export interface NetworkNames {
  /** The namespace that holds the bridge. */
  readonly switch: string;
  /** The name of the lab's network interface on the host. The name is limited to 15 characters. */
  readonly uplink: string;
  /** The name of the lab's nftables table on the host. */
  readonly table: string;
}

export function networkNames(
  plan: Pick<LabPlan, 'name' | 'nameOnMachine' | 'memberCidr' | 'joined'>,
): NetworkNames {
  const { joined } = plan;
  const octet = plan.memberCidr.split('.')[2] ?? '0';
  return {
    switch: `kubelab-${machineName(joined === undefined ? plan : { ...joined, name: joined.lab })}`,
    uplink: `kubelab${octet}`,
    table: `kubelab_${machineName(plan).replaceAll('-', '_')}`,
  };
}

export function nodeNamespace(plan: LabPlan, node: MemberPlan): string {
  return `kubelab-${machineName(plan)}-${node.name}`;
}

/** Returns the members whose addresses are on the lab's interface on the host. */
export function membersOnHost({ members }: LabPlan): MemberPlan[] {
  return members.filter(
    ({ kind, address, host }) => kind !== 'node' && address !== undefined && host === undefined,
  );
}

/** Returns the commands that create the bridge and connect the host to it. */
export function uplinkCommands(plan: LabPlan): string[][] {
  const names = networkNames(plan);
  const gateway = hostAddress(plan, 1);
  const addresses = membersOnHost(plan);
  return [
    ['ip', 'netns', 'add', names.switch],
    ['ip', '-n', names.switch, 'link', 'add', 'lab0', 'type', 'bridge'],
    ['ip', '-n', names.switch, 'link', 'set', 'lab0', 'up'],
    ['ip', 'link', 'add', names.uplink, 'type', 'veth', 'peer', 'name', 'host', 'netns', names.switch],
    ['ip', '-n', names.switch, 'link', 'set', 'host', 'master', 'lab0', 'up'],
    ['ip', 'address', 'replace', `${gateway}/24`, 'dev', names.uplink],
    ...addresses.map(({ address }) => ['ip', 'address', 'replace', `${address}/32`, 'dev', names.uplink]),
    ['ip', 'link', 'set', names.uplink, 'up'],
    ...(hasIpv6(plan)
      ? [
          ipv6Address([], names.uplink, `${memberIpv6(plan, gateway)}/64`),
          ...addresses.map((member) =>
            ipv6Address([], names.uplink, `${memberAddresses(plan, member)[1]}/128`),
          ),
        ]
      : []),
  ];
}

/**
 * Returns the command that assigns an IPv6 address. Duplicate address detection is disabled, because the plan
 * gives each member a unique address.
 */
function ipv6Address(namespace: readonly string[], device: string, address: string): string[] {
  return ['ip', ...namespace, '-6', 'address', 'replace', address, 'dev', device, 'nodad'];
}

export function nodeCommands(plan: LabPlan, node: MemberPlan): string[][] {
  const namespace = nodeNamespace(plan, node);
  const peer = ['name', `n${node.index}`, 'netns', networkNames(plan).switch];
  return [
    ['ip', 'netns', 'add', namespace],
    ['ip', '-n', namespace, 'link', 'add', 'eth0', 'type', 'veth', 'peer', ...peer],
    [...portCommand(plan, node, true), 'up'],
    ...addressCommands(plan, node),
  ];
}

/** Sets the addresses and the default route of `eth0` in the node's namespace. */
export function addressCommands(plan: LabPlan, node: MemberPlan): string[][] {
  const inNode = ['-n', nodeNamespace(plan, node)];
  const gateway = hostAddress(plan, 1);
  // Each component that runs as a static pod on this node has its own IP address, so add those addresses too.
  const members = [node, ...hostedBy(plan, node.name)];
  const commands = [
    ...members.map(({ address }) => ['ip', ...inNode, 'address', 'replace', `${address}/24`, 'dev', 'eth0']),
    ['ip', ...inNode, 'link', 'set', 'lo', 'up'],
    ['ip', ...inNode, 'link', 'set', 'eth0', 'up'],
    ['ip', ...inNode, 'route', 'replace', 'default', 'via', gateway],
  ];
  if (!hasIpv6(plan)) return commands;
  return [
    ...commands,
    ...members.map((member) => ipv6Address(inNode, 'eth0', `${memberAddresses(plan, member)[1]}/64`)),
    ['ip', ...inNode, '-6', 'route', 'replace', 'default', 'via', memberIpv6(plan, gateway), 'dev', 'eth0'],
  ];
}

/** Adds a node's port to the lab's bridge, or removes it. */
export function portCommand(plan: LabPlan, node: MemberPlan, isJoined: boolean): string[] {
  const port = ['ip', '-n', networkNames(plan).switch, 'link', 'set', `n${node.index}`];
  return isJoined ? [...port, 'master', 'lab0'] : [...port, 'nomaster'];
}

/**
 * Returns the commands that add host routes to the pod and Service CIDRs via `node`, so that this traffic
 * does not take the default route. If several labs use the same CIDRs, the first lab gets the traffic.
 */
export function routeCommands(
  plan: LabPlan,
  node: MemberPlan | undefined,
  verb: 'add' | 'replace',
): string[][] {
  const { uplink } = networkNames(plan);
  const metric = String(ROUTE_METRIC + Number(plan.memberCidr.split('.')[2]));
  const address = node?.address ?? '';
  return [...splitList(plan.clusterCidr), ...splitList(plan.serviceCidr)].map((cidr) => {
    const gateway = cidr.includes(':') ? memberIpv6(plan, address) : address;
    return ['ip', 'route', verb, cidr, 'via', gateway, 'dev', uplink, 'metric', metric];
  });
}

/**
 * Like `routeCommands`, but leaves out a range that another of the host's routes covers, and prints that
 * route.
 */
export function guardedRouteCommands(...args: Parameters<typeof routeCommands>): string[][] {
  return routeCommands(...args).map((words) => {
    const [, , , cidr = ''] = words;
    return ['sh', '-ec', unlessCovered(cidr, Number(words.at(-1)), words.join(' '))];
  });
}

export function namespacesOf(plan: LabPlan): string[] {
  return [networkNames(plan).switch, ...membersOf(plan, 'node').map((node) => nodeNamespace(plan, node))];
}
