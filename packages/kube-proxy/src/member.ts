import { readFile } from 'node:fs/promises';
import { configReader, createEventRecorder, serveSecurely } from '@kubelab/client';
import type { ComponentOptions } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import { type IpFamily, ipFamilyOf, ofFamily, splitList } from '@kubelab/component-base/ip';
import { Announcer } from './announcer.ts';
import { forgetUdp, setTcpTimeouts } from './conntrack.ts';
import { toolPrefix } from './core/iptables.ts';
import { nodePortAddresses } from './core/node-port-addresses.ts';
import { connect } from './deps.ts';
import { flags, type ProxyFlags } from './flags.ts';
import { HealthServer } from './health-server.ts';
import { removeLeftovers } from './leftovers.ts';
import { chooseMode } from './modes.ts';
import { applyScript } from './nft.ts';
import { addressesOf } from './node-addresses.ts';
import { Policies } from './policies.ts';
import { policyGap, publishGap } from './policy-gap.ts';
import { Proxy } from './proxy.ts';
import { RuleReports } from './rule-reports.ts';
import { watchSctp } from './sctp.ts';
import { serveStatus } from './status-ports.ts';
import { succeeds } from './tools.ts';

export const kubeProxy: ComponentOptions<typeof flags> = {
  name: 'kube-proxy',
  summary: "Programs this node's packet rules from Services and EndpointSlices.",
  flags,
  survivesErrors: true,
  readConfig: configReader({
    kind: 'KubeProxyConfiguration',
    flags,
    renamed: {
      'clientConnection.kubeconfig': 'kubeconfig',
      mode: 'proxy-mode',
      nodePortAddresses: 'nodeport-addresses',
      'ipvs.scheduler': 'ipvs-scheduler',
      'conntrack.tcpEstablishedTimeout': 'conntrack-tcp-timeout-established',
      'conntrack.tcpCloseWaitTimeout': 'conntrack-tcp-timeout-close-wait',
      // Upstream's `bindAddress` is the node's address, not an address to listen on.
      bindAddress: '',
    },
  }),
  async start(context) {
    const { flags, log, clock, metrics, signal, onStop } = context;
    // 1. Choose a mode for each IP family.
    const gates = new FeatureGates(flags['feature-gates']);
    const chosen = [];
    for (const family of splitList(flags['service-cluster-ip-range']).map(ipFamilyOf)) {
      const settings = {
        ...(await settingsOf(family, flags)),
        ...nodePortAddresses(flags['nodeport-addresses'], flags['node-ip'], family),
        closesLocalhost: !gates.enabled('KubeProxyNFTablesLocalhostNodePorts'),
      };
      chosen.push({ settings, mode: await chooseMode(flags, settings, { clock, log }) });
    }

    // 2. Connect to the API server.
    const deps = await connect(context);
    const { client, informers } = deps;

    // 3. Create the parts that watch Services and EndpointSlices.
    const isHealthy = (): boolean => proxies.every((proxy) => proxy.isHealthy);
    const health = new HealthServer({ log, isHealthy });
    onStop(() => health.close());
    let updatedMs = 0;
    const proxies = chosen.map(
      ({ settings: { family }, mode }) =>
        new Proxy({
          ...deps,
          mode,
          family,
          nodeIp: ofFamily(flags['node-ip'] ?? '', family),
          reports: new RuleReports(client, clock, deps.nodeName),
          onHealth(checks) {
            updatedMs = clock.now();
            health.follow(checks);
          },
          forgetUdp: (endpoints) => forgetUdp(endpoints, family, log),
        }),
    );
    const allSettings = chosen.map(({ settings }) => settings);
    const isUserspace = chosen.some(({ mode }) => mode.name === 'userspace');
    const policies = flags['network-policies'] ? await policiesOf(deps, allSettings, isUserspace) : undefined;
    const nodeIp = flags['node-ip'];
    const hasIpvs = flags['proxy-mode'] === 'ipvs';
    const announcer =
      nodeIp === undefined
        ? undefined
        : new Announcer({ ...deps, nodeIp, hasIpvs, addresses: addressesOf(nodeIp) });
    for (const part of [...proxies, announcer, policies]) onStop(() => part?.stop());
    watchSctp(informers, log);

    // 4. Fill the caches, write the rules, and update them from now on.
    informers.start(signal);
    await informers.waitForSync(signal);
    for (const proxy of proxies) await proxy.start();
    for (const { settings, mode } of chosen) await removeLeftovers(mode.name, settings);
    // Set the timeouts after the rules, because the kernel only loads its conntrack module when the first
    // rule needs it.
    await setTcpTimeouts(flags, log);
    await announcer?.start();
    void policies?.start(signal).catch((err: unknown) => {
      if (!signal.aborted) log.error('failed to start enforcing network policies', { err });
    });

    // 5. Serve health and metrics.
    const checks = { rules: isHealthy };
    onStop(await serveSecurely({ name: 'kube-proxy', flags, client, clock, log, checks, metrics }));
    const mode = proxies[0]?.modeName ?? '';
    const status = { mode, isHealthy, metrics, lastUpdatedMs: () => updatedMs, nowMs: () => clock.now() };
    onStop(serveStatus(flags, status, log));
    log.info('proxying', Object.fromEntries(proxies.map(({ family, modeName }) => [family, modeName])));
  },
};

export async function policiesOf(
  deps: Awaited<ReturnType<typeof connect>>,
  settings: readonly { readonly family: IpFamily; readonly bridgeBypass: boolean }[],
  isUserspace: boolean,
): Promise<Policies> {
  const hasNftables = await succeeds('nft', ['list', 'tables']);
  const bridgeBypass = settings.some((one) => one.bridgeBypass);
  const gap = policyGap({ hasNftables, isUserspace, bridgeBypass });
  publishGap(deps, deps.flags['other-cni'] ? undefined : gap);

  const recorder = createEventRecorder(deps.client, {
    ...deps,
    component: 'kube-proxy',
    host: deps.nodeName,
  });
  return new Policies({
    ...deps,
    families: settings.map(({ family }) => family),
    apply: hasNftables ? applyScript : () => Promise.resolve(),
    onPolicy({ metadata }) {
      if (gap === undefined) return;
      const about = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata };
      recorder.event(
        about,
        'Warning',
        'NotEnforced',
        `On node ${deps.nodeName}, policies are not enforced: ${gap}`,
      );
    },
    hasIpvs: deps.flags['proxy-mode'] === 'ipvs',
  });
}

export async function settingsOf(
  family: IpFamily,
  flags: Pick<ProxyFlags, 'cluster-cidr' | 'service-cluster-ip-range' | 'other-cni'>,
) {
  const path = `/proc/sys/net/bridge/bridge-nf-call-${toolPrefix({ family })}`;
  return {
    family,
    clusterCidr: ofFamily(flags['cluster-cidr'], family) ?? '',
    serviceCidr: ofFamily(flags['service-cluster-ip-range'], family) ?? '',
    // On kubelab's pod network, the node routes between its pods.
    bridgeBypass:
      flags['other-cni'] && ((await readFile(path, 'utf8').catch(ifMissing)) ?? '0').trim() !== '1',
  };
}
