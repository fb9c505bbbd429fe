import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import { errorMessage } from '@kubelab/component-base';
import { type IpFamily, ofFamily } from '@kubelab/component-base/ip';
import { ownInterfaces } from '@kubelab/component-base/own-network';
import { compileIpvsRules, IPVS_TABLES } from './core/ipvs-rules.ts';
import {
  boundAddresses,
  ipvsScript,
  type IpvsSettings,
  listedServers,
  type VirtualServer,
  virtualServers,
} from './core/ipvs.ts';
import type { RuleSet } from './core/ruleset.ts';
import { applyScript } from './nft.ts';
import type { ProxyMode } from './proxy.ts';
import { nftApplier } from './table-keeper.ts';
import { runTool, succeeds } from './tools.ts';

/**
 * The dummy interface that holds the Service addresses. It stays down, so that they are not mistaken for node
 * addresses.
 */
export const DUMMY = 'kube-ipvs0';

const SYSCTLS = {
  // Enable conntrack for IPVS connections, because masquerading needs it.
  'vs/conntrack': 1,
  // Expire the connections to a deleted IPVS real server (a backend). Also expire session affinity to a real
  // server that is draining.
  'vs/expire_nodest_conn': 1,
  'vs/expire_quiescent_template': 1,
  // These settings match upstream's `strictARP` option. Every node binds a load balancer's address, but only
  // the node that announces the address may answer ARP requests for it.
  'conf/all/arp_ignore': 1,
  'conf/all/arp_announce': 2,
};

/**
 * The interval between periodic syncs. When the last connection to a draining IPVS real server has closed,
 * the next sync deletes that server.
 */
const SYNC_PERIOD_MS = 30_000;

interface IpvsRules {
  readonly servers: ReadonlyMap<string, VirtualServer>;
  readonly addresses: ReadonlySet<string>;
  readonly table: RuleSet;
}

/**
 * Prepares the node for IPVS mode. Throws if the kernel lacks IPVS support or the IPVS command-line tool is
 * missing.
 */
export async function ipvsMode(settings: IpvsSettings): Promise<ProxyMode<IpvsRules>> {
  const { family = 'IPv4', scheduler } = settings;
  await requireIpvs();
  for (const [name, value] of Object.entries(SYSCTLS))
    await writeFile(`/proc/sys/net/ipv4/${name}`, String(value));
  if (!(await succeeds('ip', ['link', 'show', DUMMY])))
    await runTool('ip', ['link', 'add', DUMMY, 'type', 'dummy']);
  const applyTable = nftApplier(IPVS_TABLES[family], applyScript);
  return {
    name: 'ipvs',
    syncPeriodMs: SYNC_PERIOD_MS,
    compile(ports) {
      const servers = virtualServers(ports, settings);
      const addresses = boundAddresses(servers.values(), settings);
      return { servers, addresses, table: compileIpvsRules([...servers.values()], addresses, settings) };
    },
    // Install the filtering rules first and bind the Service addresses last, because traffic is accepted as
    // soon as an address is bound.
    async apply(before, after) {
      await applyTable(before?.table, after.table);
      const listed = listedServers(await runTool('ipvsadm', ['--list', '--numeric']), family);
      const script = ipvsScript(listed, after.servers, scheduler);
      // Treat any output on stderr as a failure, because ipvsadm's exit code only reflects the last line of
      // the script.
      if (script !== '') await runTool('ipvsadm', ['--restore'], script, { failsOnStderr: true });
      await bind(before?.addresses ?? (await addressesOfDummy(family)), after.addresses, family);
    },
  };
}

/**
 * Returns the `--node-ip` addresses with their prefix lengths, or all node addresses if the flag is not set.
 * A container's addresses on other networks are also included, because the engine may forward published ports
 * to them.
 */
export function nodeNetworks(nodeIp: string | undefined, family: IpFamily): string[] {
  const { otherAddresses } = ownInterfaces();
  return Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .filter((one) => one.family === family && !one.internal && !one.scopeid)
    .filter(
      ({ address }) =>
        nodeIp === undefined || address === ofFamily(nodeIp, family) || otherAddresses.includes(address),
    )
    .flatMap(({ cidr }) => cidr ?? []);
}

async function requireIpvs(): Promise<void> {
  // The first call makes the kernel load the module.
  await runTool('ipvsadm', ['--list', '--numeric']).catch((error: unknown) => {
    const problem = existsSync('/proc/net/ip_vs')
      ? `the mode ipvs needs the program ipvsadm (${errorMessage(error)})`
      : 'this kernel has no IPVS, or its module ip_vs is not loaded';
    throw new Error(`${problem}; "--proxy-mode nftables" works without it`, { cause: error });
  });
}

async function addressesOfDummy(family: IpFamily): Promise<Set<string>> {
  const version = family === 'IPv4' ? '-4' : '-6';
  const listing = await runTool('ip', [version, '-oneline', 'address', 'show', DUMMY]);
  return new Set(listing.match(/(?<=inet6? )[^/ ]+(?=\/(32|128) )/g));
}

async function bind(
  before: ReadonlySet<string>,
  after: ReadonlySet<string>,
  family: IpFamily,
): Promise<void> {
  const [bits, flags] = family === 'IPv4' ? [32, ''] : [128, ' nodad'];
  const lines: string[] = [];
  for (const address of after.difference(before))
    lines.push(`address replace ${address}/${bits} dev ${DUMMY}${flags}\n`);
  for (const address of before.difference(after))
    lines.push(`address delete ${address}/${bits} dev ${DUMMY}\n`);
  if (lines.length > 0) await runTool('ip', ['-batch', '-'], lines.join(''));
}
