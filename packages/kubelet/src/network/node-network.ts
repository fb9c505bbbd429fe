import { readFile, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { logFailure } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type IpFamily, ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import type { KubeletContext } from '../context.ts';
import {
  fallbackRoutes,
  type HostPort,
  hostPortsOf,
  IPTABLES_HOOKS,
  iptablesRules,
  nftRules,
  ownAddresses,
  planRoutes,
  type Route,
  type RulesInput,
  wantedRoutes,
} from '../core/node-network.ts';
import type { PodWorkerRegistry } from '../core/pod-worker-registry.ts';
import type { NodeObject } from '../core/types.ts';
import { readState } from '../files.ts';
import type { KubeletFlags } from '../flags.ts';
import { Pause } from '../loops.ts';
import { runCommand } from '../machine/commands.ts';
import type { PodCidrFile } from '../machine/pod-cidr.ts';

/** The protocol number that marks the kubelet's routes, so that it does not change any other routes. */
const ROUTE_PROTOCOL = '201';
/** Lets a user or a CNI plugin add a route for the same network, which then takes precedence. */
const LAST_METRIC = '65535';
/** Routes disappear when an interface is reset, without an event, so they are checked at this interval. */
const RESYNC_MS = 30_000;
const FORWARDING = {
  IPv4: '/proc/sys/net/ipv4/ip_forward',
  IPv6: '/proc/sys/net/ipv6/conf/all/forwarding',
} as const;

export interface NodeNetworkOptions extends Pick<KubeletContext, 'nodeName' | 'clock' | 'log'> {
  readonly flags: Pick<KubeletFlags, 'cluster-cidr' | 'cluster-dns'>;
  readonly podCidr: Pick<PodCidrFile, 'cidr'>;
  readonly nodes: { list(): readonly NodeObject[] };
  readonly workers: Pick<PodWorkerRegistry, 'addresses'>;
  /** Runs a program with arguments and input, and returns its output. */
  readonly run?: typeof runCommand;
  /** The kernel's route table as text, for detecting changes. */
  readonly routeTable?: () => Promise<string>;
}

/**
 * Sets up the node's part of the pod network, like flannel: routes to the other nodes' pods, masquerade to
 * the outside, host ports.
 * Invariants
 *   NET-1  the kubelet changes only the routes that it has marked as its own, and only its own nft table or
 *          iptables chains
 */
export class NodeNetwork {
  readonly #options: NodeNetworkOptions;
  #appliedRules = '';
  /** The tool that first applied the rules successfully. */
  #tool: 'nft' | 'iptables' | undefined;
  #udpPorts: readonly HostPort[] = [];
  /** The desired and the actual routes after the last pass. */
  #settledRoutes = '';
  readonly #isForwarding = new Set<IpFamily>();
  readonly #pause = new Pause();

  constructor(options: NodeNetworkOptions) {
    this.#options = options;
  }

  /** Triggers a sync. Call this when nodes or host ports have changed. */
  kick(): void {
    this.#pause.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    while (!signal.aborted) {
      await this.#reconcile().catch((err: unknown) =>
        logFailure(log, 'failed to reconcile the node network', err),
      );
      await this.#pause.take(clock, RESYNC_MS, signal);
    }
  }

  async #reconcile(): Promise<void> {
    const { nodeName } = this.#options;
    const nodes = this.#options.nodes.list();
    const clusterCidr = this.#options.flags['cluster-cidr'];
    const families = splitList(clusterCidr).map(ipFamilyOf);
    for (const family of families) await this.#enableForwarding(family);
    const wanted = [...fallbackRoutes(clusterCidr), ...wantedRoutes(nodes, nodeName)];
    const { routeTable = readRouteTable } = this.#options;
    const situation = async () => `${JSON.stringify(wanted)}\n${await routeTable()}`;
    // Only run `ip` if the desired routes or the kernel's route table have changed. Nodes change often but
    // routes rarely do, and reading a file is much cheaper than running a program.
    if (this.#settledRoutes !== (await situation())) {
      await this.#applyRoutes(wanted, families);
      this.#settledRoutes = await situation();
    }
    await this.#applyRules(nodes);
  }

  async #applyRoutes(wanted: readonly Route[], families: readonly IpFamily[]): Promise<void> {
    const { log, run = runCommand } = this.#options;
    const { replace, remove } = planRoutes(wanted, await currentRoutes(run, families));
    for (const { cidr, via } of replace) {
      const route = via === '' ? ['unreachable', cidr, 'metric', LAST_METRIC] : [cidr, 'via', via];
      await run('ip', ['route', 'replace', ...route, 'proto', ROUTE_PROTOCOL]);
    }
    for (const { cidr } of remove) await run('ip', ['route', 'del', cidr, 'proto', ROUTE_PROTOCOL]);
    if (replace.length + remove.length > 0) {
      log.info('routes changed', { replaced: replace, removed: remove.map(({ cidr }) => cidr) });
    }
  }

  async #applyRules(nodes: readonly NodeObject[]): Promise<void> {
    const { flags, nodeName, workers } = this.#options;
    const podCidr = this.#options.podCidr.cidr;
    if (podCidr === undefined) return;
    const hostPorts = workers
      .addresses()
      .flatMap(({ pod, podIps }) => podIps.flatMap((podIp) => hostPortsOf(pod, podIp)));
    const input = {
      podCidr,
      clusterCidr: flags['cluster-cidr'],
      ownIps: ownAddresses(
        networkInterfaces(),
        nodes.find(({ metadata }) => metadata.name === nodeName),
      ),
      dnsIps: flags['cluster-dns'].filter((address) => isIP(address) !== 0),
      hostPorts,
    };
    const rules = nftRules(input);
    if (rules === this.#appliedRules) return;
    await this.#write(rules, input); // NET-1
    this.#appliedRules = rules;
    await this.#forgetUdp(hostPorts.filter(({ protocol }) => protocol === 'udp'));
  }

  async #write(rules: string, input: RulesInput): Promise<void> {
    const { log, run = runCommand } = this.#options;
    if (this.#tool === 'iptables') return this.#writeIptables(input);
    try {
      await run('nft', ['-f', '-'], rules);
      this.#tool = 'nft';
    } catch (err) {
      if (this.#tool === 'nft') throw err;
      log.info('nftables failed, falling back to iptables', { err });
      await this.#writeIptables(input);
    }
  }

  async #writeIptables(input: RulesInput): Promise<void> {
    const { run = runCommand } = this.#options;
    for (const podCidr of splitList(input.podCidr)) {
      const tool = ipFamilyOf(podCidr) === 'IPv4' ? 'iptables' : 'ip6tables';
      await run(`${tool}-restore`, ['--wait', '--noflush'], iptablesRules(podCidr, input));
      for (const hook of IPTABLES_HOOKS) {
        const change = (verb: string) => run(tool, ['--wait', '-t', 'nat', verb, ...hook]);
        await change('-C').catch(() => {
          // The check fails if the hook is missing. Any other problem also fails the append.
          return change('-A');
        });
      }
    }
    this.#tool = 'iptables';
  }

  /**
   * Deletes the conntrack entries for newly added UDP host ports. Rules only apply to new flows, so a client
   * that reuses its port would otherwise never reach the new pod.
   */
  async #forgetUdp(ports: readonly HostPort[]): Promise<void> {
    const { run = runCommand } = this.#options;
    const added = ports.filter((port) => !this.#udpPorts.some((old) => isDeepStrictEqual(old, port)));
    this.#udpPorts = ports;
    for (const { podIp, hostPort } of added) {
      const flows = ['-f', ipFamilyOf(podIp).toLowerCase(), '-p', 'udp', '--dport', String(hostPort)];
      await run('conntrack', ['-D', ...flows]).catch(
        harmless('it also fails if no flow matches, and stale flows expire'),
      );
    }
  }

  async #enableForwarding(family: IpFamily): Promise<void> {
    if (this.#isForwarding.has(family)) return;
    this.#isForwarding.add(family);
    const setting = FORWARDING[family];
    try {
      if ((await readFile(setting, 'utf8')).trim() !== '1') await writeFile(setting, '1');
    } catch (err) {
      this.#options.log.warn('failed to enable IP forwarding: pods will not reach other nodes', { err });
    }
  }
}

async function readRouteTable(): Promise<string> {
  const [ipv4 = '', ipv6 = ''] = await Promise.all(
    ['/proc/net/route', '/proc/net/ipv6_route'].map(readState),
  );
  // Keep only the columns that define an IPv6 route, because other columns are usage counters that keep
  // changing.
  const routes = ipv6
    .split('\n')
    .map((line) => line.split(/\s+/).filter((_, i) => i === 0 || i === 1 || i === 4 || i === 9));
  return `${ipv4}${routes.join('\n')}`;
}

interface IpRoute {
  readonly dst: string;
  readonly gateway?: string;
}

async function currentRoutes(run: typeof runCommand, families: readonly IpFamily[]): Promise<Route[]> {
  const found: Route[] = [];
  for (const family of families) {
    const flag = family === 'IPv4' ? '-4' : '-6';
    const text = await run('ip', ['-j', flag, 'route', 'show', 'proto', ROUTE_PROTOCOL]);
    const routes = JSON.parse(text.trim() === '' ? '[]' : text) as IpRoute[];
    found.push(...routes.map(({ dst, gateway = '' }) => ({ cidr: dst, via: gateway })));
  }
  return found;
}
