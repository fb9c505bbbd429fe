import {
  canonicalAddress,
  endpointKey,
  isWithin,
  type ServicePort,
  type Target,
} from '@kubelab/api/service-ports';
import type { IpFamily } from '@kubelab/component-base/ip';
import type { ProxySettings } from './nftables.ts';

export interface IpvsSettings extends ProxySettings {
  readonly scheduler: string;
  /**
   * The node's addresses of this family with their prefix lengths, such as `10.89.1.101/24`. Node ports are
   * open on these.
   */
  readonly nodeNetworks: readonly string[];
}

/**
 * An address and a port at which the kernel balances connections over endpoints, which IPVS calls real
 * servers.
 */
export interface VirtualServer {
  readonly kind: 'cluster-ip' | 'external' | 'node-port';
  readonly address: string;
  readonly port: number;
  readonly targets: readonly Target[];
  readonly service: ServicePort;
}

/**
 * Returns one virtual server for each address of each port, keyed by its `ipvsadm` name. If two have the same
 * name, the last one wins.
 */
export function virtualServers(
  ports: readonly ServicePort[],
  { nodeNetworks, nodePortRanges }: IpvsSettings,
): Map<string, VirtualServer> {
  const servers = new Map<string, VirtualServer>();
  for (const service of ports) {
    const add = (kind: VirtualServer['kind'], address: string, port: number, targets: readonly Target[]) =>
      servers.set(`--${service.protocol}-service ${endpointKey({ address, port })}`, {
        kind,
        address,
        port,
        targets,
        service,
      });
    // Use all endpoints if this node has no local one, so that pods can still connect. IPVS cannot choose
    // different endpoints for pods and external clients.
    const external = service.external.length > 0 ? service.external : service.everywhere;
    for (const address of service.addresses) add('cluster-ip', address, service.port, service.internal);
    for (const address of service.externalAddresses) add('external', address, service.port, external);
    if (service.nodePort === undefined) continue;
    for (const address of nodeNetworks.map(addressOf))
      if (nodePortRanges === undefined || isWithin(nodePortRanges, address))
        add('node-port', address, service.nodePort, external);
  }
  return servers;
}

/**
 * Returns the Service addresses that the node must bind, because IPVS only sees packets addressed to the node
 * itself. IPVS-2: `externalIPs` in the node's own subnet are not bound. Such an address belongs to a
 * neighbouring machine, which the node could then no longer reach.
 */
export function boundAddresses(
  servers: Iterable<VirtualServer>,
  { nodeNetworks }: IpvsSettings,
): Set<string> {
  const isBound = ({ kind, address, service }: VirtualServer) => {
    if (kind !== 'external') return kind === 'cluster-ip';
    if (service.balancerAddresses?.includes(address) !== true) return !isWithin(nodeNetworks, address);
    return !nodeNetworks.some((network) => addressOf(network) === address);
  };
  return new Set([...servers].filter(isBound).map(({ address }) => canonicalAddress(address)));
}

export function addressOf(network: string): string {
  return network.replace(/\/.*/, '');
}

/** The current state of a virtual server in the kernel. */
export interface ListedServer {
  /** The virtual server's scheduler and affinity, as `ipvsadm` arguments. */
  readonly options: string;
  readonly realServers: Map<string, { readonly weight: number; readonly connections: number }>;
}

/** Reads the virtual servers of one family from the output of `ipvsadm --list --numeric`. */
export function listedServers(listing: string, family: IpFamily): Map<string, ListedServer> {
  const servers = new Map<string, ListedServer>();
  let current: ListedServer | undefined;
  for (const line of listing.split('\n')) {
    const [first = '', name = '', ...words] = line.trim().split(/\s+/);
    if (first === '->') {
      const [, weight = 0, active = 0, inactive = 0] = words.map(Number);
      current?.realServers.set(name, { weight, connections: active + inactive });
      continue;
    }
    current = undefined;
    if (!['TCP', 'UDP', 'SCTP'].includes(first) || name.startsWith('[') !== (family === 'IPv6')) continue;
    const seconds = / persistent (\d+)/.exec(line)?.[1];
    current = { options: optionsOf(words[0] ?? '', seconds), realServers: new Map() };
    servers.set(`--${first.toLowerCase()}-service ${name}`, current);
  }
  return servers;
}

/**
 * Returns the `ipvsadm --restore` script that updates the kernel's virtual servers to match `wanted`. IPVS-1:
 * a removed endpoint gets no new connections, but keeps its TCP connections until they close.
 */
export function ipvsScript(
  listed: ReadonlyMap<string, ListedServer>,
  wanted: ReadonlyMap<string, VirtualServer>,
  scheduler: string,
): string {
  const lines = [...listed.keys()]
    .filter((name) => !wanted.has(name))
    .map((name) => `--delete-service ${name}`);
  for (const [name, { targets, service }] of wanted) {
    const old = listed.get(name);
    const options = optionsOf(scheduler, service.affinitySeconds);
    if (old?.options !== options)
      lines.push(`--${old === undefined ? 'add' : 'edit'}-service ${name} ${options}`);
    const weigh = (verb: string, real: string, weight: number) =>
      lines.push(`--${verb}-server ${name} --real-server ${real} --masquerading --weight ${weight}`);
    const reals = new Set(targets.map(endpointKey));
    for (const real of reals) {
      const weight = old?.realServers.get(real)?.weight;
      if (weight !== 1) weigh(weight === undefined ? 'add' : 'edit', real, 1);
    }
    for (const [real, { weight, connections }] of old?.realServers ?? []) {
      if (reals.has(real)) continue;
      // Deleting a real server drops its connections, which makes UDP clients move to another endpoint.
      if (service.protocol !== 'tcp' || connections === 0)
        lines.push(`--delete-server ${name} --real-server ${real}`);
      else if (weight !== 0) weigh('edit', real, 0);
    }
  }
  return lines.map((line) => `${line}\n`).join('');
}

function optionsOf(scheduler: string, affinitySeconds: number | string | undefined): string {
  // As in upstream, Maglev hashing includes the client's port.
  const flags = scheduler === 'mh' ? ' --sched-flags mh-port' : '';
  return `--scheduler ${scheduler}${flags}${affinitySeconds === undefined ? '' : ` -p ${affinitySeconds}`}`;
}
