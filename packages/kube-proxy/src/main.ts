import { readFile } from 'node:fs/promises';
import {
  configReader,
  createClient,
  createInformerFactory,
  loadKubeconfig,
  serveSecurely,
  servingFlags,
} from '@kubelab/client';
import { type FlagSpecs, metricsText, runComponent } from '@kubelab/component-base';
import { DEFAULT_POD_CIDRS, DEFAULT_SERVICE_CIDRS } from '@kubelab/component-base/default-networks';
import { type IpFamily, ipFamilyOf, ofFamily, splitList } from '@kubelab/component-base/ip';
import { Announcer } from './announcer.ts';
import { addressesOf } from './node-addresses.ts';
import { HealthServer } from './health-server.ts';
import { chooseMode, type ProxyMode } from './modes.ts';
import { applyScript, forgetUdp } from './nft.ts';
import { Policies } from './policies.ts';
import { Proxy } from './proxy.ts';
import { watchSctp } from './sctp.ts';

const flags = {
  kubeconfig: { type: 'string', required: true, description: 'file with the identity to use' },
  master: { type: 'list', description: "URLs of the API servers, in place of the kubeconfig's" },
  'hostname-override': { type: 'string', required: true, description: 'name of this node' },
  'node-ip': { type: 'string', description: 'address of this node, or one of each family' },
  'proxy-mode': {
    type: 'string',
    default: '',
    description: 'nftables, iptables or userspace; empty: the best of them that the kernel allows',
  },
  'cluster-cidr': {
    type: 'string',
    default: DEFAULT_POD_CIDRS.IPv4,
    description: 'range of pod addresses, or one of each family',
  },
  'service-cluster-ip-range': {
    type: 'string',
    default: DEFAULT_SERVICE_CIDRS.IPv4,
    description: 'range of ClusterIPs, or one of each family',
  },
  ...servingFlags(10_249),
} as const satisfies FlagSpecs;

export function main(argv: readonly string[]): Promise<void> {
  return runComponent(
    {
      name: 'kube-proxy',
      summary: 'Turns Services and EndpointSlices into packet rules of this node.',
      flags,
      readConfig: configReader({
        kind: 'KubeProxyConfiguration',
        flags,
        // Upstream's `bindAddress` is the node's address, and not that of a port.
        renamed: { 'clientConnection.kubeconfig': 'kubeconfig', mode: 'proxy-mode', bindAddress: '' },
      }),
      async start({ flags, log, clock, random, signal, onStop }) {
        const families = splitList(flags['service-cluster-ip-range']).map(ipFamilyOf);
        const seesBridge = { IPv4: await bridgeIsSeen('IPv4'), IPv6: await bridgeIsSeen('IPv6') };
        const modes: { readonly family: IpFamily; readonly mode: ProxyMode }[] = [];
        for (const family of families) {
          const settings = {
            family,
            clusterCidr: ofFamily(flags['cluster-cidr'], family) ?? '',
            serviceCidr: ofFamily(flags['service-cluster-ip-range'], family) ?? '',
            bridgeBypass: !seesBridge[family],
          };
          const deps = { settings, clock, log, applyNft: applyScript };
          modes.push({ family, mode: await chooseMode(flags['proxy-mode'], deps) });
        }
        // 1. Connect to the API server.
        const config = await loadKubeconfig(flags.kubeconfig, {
          servers: flags.master,
          userAgent: 'kube-proxy',
        });
        const deps = { clock, log, random };
        const client = createClient(config, deps);
        onStop(() => client.close());
        // 2. Fill the caches of Services and EndpointSlices.
        const informers = createInformerFactory(client, deps);
        const health = new HealthServer({ log, isHealthy: () => proxies.every((proxy) => proxy.isHealthy) });
        onStop(() => health.close());
        const proxies = modes.map(
          ({ family, mode }) =>
            new Proxy({
              informers,
              mode,
              family,
              onHealth: (checks) => health.follow(checks),
              nodeName: flags['hostname-override'],
              clock,
              log,
              async forgetUdp(flows) {
                if (await forgetUdp(flows)) return;
                log.warn('conntrack is not installed: UDP clients may go on to endpoints that are gone', {
                  flows: flows.length,
                });
              },
            }),
        );
        const policies = new Policies({
          informers,
          createInformers: () => createInformerFactory(client, deps),
          nodeName: flags['hostname-override'],
          families,
          clock,
          log,
          apply: applyScript,
          seesBridge: families.every((family) => seesBridge[family]),
        });
        const nodeIp = flags['node-ip'];
        const announcer =
          nodeIp === undefined
            ? undefined
            : new Announcer({
                informers,
                createInformers: () => createInformerFactory(client, deps),
                nodeName: flags['hostname-override'],
                clock,
                log,
                addresses: addressesOf(nodeIp),
              });
        watchSctp(informers, log);
        informers.start(signal);
        await informers.waitForSync(signal);
        // 3. Write the rules, and update them from now on.
        for (const proxy of proxies) {
          await proxy.start();
          onStop(() => proxy.stop());
        }
        await announcer?.start();
        onStop(() => announcer?.stop());
        onStop(() => policies.stop());
        void policies.start(signal).catch(() => undefined);
        onStop(
          await serveSecurely({
            ...{ name: 'kube-proxy', flags, client, clock, log },
            checks: { rules: () => proxies.every((proxy) => proxy.isHealthy) },
            metrics: () =>
              metricsText([
                {
                  name: 'kubeproxy_rules_in_place',
                  help: "1 while the kernel's rules are as the Services want them, else 0.",
                  type: 'gauge',
                  samples: modes.map(({ family, mode }, index) => ({
                    labels: { mode: mode.name, ip_family: family },
                    value: proxies[index]?.isHealthy === true ? 1 : 0,
                  })),
                },
              ]),
          }),
        );
        log.info('proxying', Object.fromEntries(modes.map(({ family, mode }) => [family, mode.name])));
      },
    },
    argv,
  );
}

/** Whether frames between two pods on this node's bridge pass through netfilter. */
async function bridgeIsSeen(family: IpFamily): Promise<boolean> {
  const tool = family === 'IPv4' ? 'iptables' : 'ip6tables';
  const setting = await readFile(`/proc/sys/net/bridge/bridge-nf-call-${tool}`, 'utf8').catch(() => '0');
  return setting.trim() === '1';
}

if (import.meta.main) await main(process.argv.slice(2));
