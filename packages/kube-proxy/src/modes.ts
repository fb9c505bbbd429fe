/**
 * The proxy modes, which implement Services with nftables, iptables, IPVS or a relay in this process.
 * `chooseMode` picks one that works on this machine. Read `nftablesMode` first.
 *
 * In Kubernetes: `createProxier` in cmd/kube-proxy/app/server_linux.go. It no longer has a userspace mode.
 */

import type { ServicePort } from '@kubelab/api/service-ports';
import { UsageError } from '@kubelab/component-base';
import { FeatureGates } from '@kubelab/component-base/feature-gates';
import {
  compileIptables,
  HOOKS,
  type IptablesRules,
  ownChains,
  restoreScript,
  toolPrefix,
  withoutComments,
} from './core/iptables.ts';
import { IPVS_SCHEDULERS, PROXY_MODES } from './core/mode-names.ts';
import { compileRules, type ProxySettings, TABLES } from './core/nftables.ts';
import { changeScript } from './core/port-changes.ts';
import { compileRelays, localhostRelays, type Relays } from './core/relays.ts';
import { fullScript } from './core/ruleset.ts';
import type { NodeDeps } from './deps.ts';
import type { ProxyFlags } from './flags.ts';
import { ipvsMode, nodeNetworks } from './ipvs.ts';
import { applyScript, missingExpressions } from './nft.ts';
import type { ProxyMode } from './proxy.ts';
import { runTool, succeeds } from './tools.ts';
import { UserspaceProxy } from './userspace.ts';

const REQUIRED_EXTENSIONS =
  '-m statistic --mode random --probability 0.5 -m addrtype --dst-type LOCAL -m mark --mark 1 ' +
  '-m conntrack --ctstate NEW -j MARK --set-xmark 1/1';

type ModeDeps = Pick<NodeDeps, 'clock' | 'log'>;

/**
 * Returns the requested mode, or else the best one that this machine's kernel and tools support. IPVS is
 * never chosen automatically.
 */
export async function chooseMode(
  flags: Pick<ProxyFlags, 'proxy-mode' | 'ipvs-scheduler' | 'node-ip' | 'feature-gates'>,
  settings: ProxySettings,
  deps: ModeDeps,
): Promise<ProxyMode> {
  const { 'proxy-mode': requested, 'ipvs-scheduler': scheduler } = flags;
  const { family = 'IPv4' } = settings;
  if (requested !== '' && !PROXY_MODES.includes(requested))
    throw new UsageError(
      `--proxy-mode=${requested} is not supported`,
      `use one of ${PROXY_MODES.join(', ')}`,
    );
  if (requested === 'ipvs' && !IPVS_SCHEDULERS.includes(scheduler))
    throw new UsageError(
      `--ipvs-scheduler=${scheduler} is not known`,
      `use one of ${IPVS_SCHEDULERS.join(', ')}`,
    );
  if (requested === 'ipvs' && !new FeatureGates(flags['feature-gates']).enabled('KubeProxyIPVS'))
    throw new UsageError('--proxy-mode=ipvs needs the feature gate KubeProxyIPVS', 'use nftables');

  const userspace = () => {
    if (settings.nodePortRanges !== undefined)
      throw new Error('--nodeport-addresses is not supported in userspace mode');
    return userspaceMode({ ...deps, family });
  };
  if (requested === 'iptables') return iptablesMode(settings);
  if (requested === 'userspace') return userspace();
  const missing = await missingExpressions(family);
  if (missing.length === 0)
    return requested === 'ipvs'
      ? ipvsMode({ ...settings, scheduler, nodeNetworks: nodeNetworks(flags['node-ip'], family) })
      : withLocalhost(nftablesMode(settings, applyScript), settings, deps);
  const message = `Services need nftables expressions that this machine lacks: ${missing.join('; ')}`;
  if (requested !== '') throw new Error(message);
  deps.log.warn(message);
  return (await acceptsRule(toolPrefix(settings), REQUIRED_EXTENSIONS))
    ? iptablesMode(settings)
    : userspace();
}

export function nftablesMode(
  settings: ProxySettings,
  run: (script: string) => Promise<void>,
): ProxyMode<readonly ServicePort[]> {
  const table = TABLES[settings.family ?? 'IPv4'];
  return {
    name: 'nftables',
    compile: (ports) => ports,
    async apply(before, after) {
      const script =
        before === undefined
          ? fullScript(table, compileRules(after, settings))
          : changeScript(table, before, after, settings);
      if (script !== '') await run(script);
    },
  };
}

/** Adds relays for the node ports on `::1`, if they are wanted. */
export function withLocalhost(
  mode: ProxyMode<readonly ServicePort[]>,
  { relaysLocalhost, closesLocalhost }: ProxySettings,
  deps: ModeDeps,
): ProxyMode<readonly ServicePort[]> {
  if (!relaysLocalhost || closesLocalhost) return mode;

  const proxy = new UserspaceProxy({ ...deps, family: 'IPv6' });
  return {
    ...mode,
    async apply(before, after) {
      await mode.apply(before, after);
      await proxy.apply(localhostRelays([]), localhostRelays(after));
    },
    stop: () => proxy.stop(),
  };
}

export function iptablesMode(settings: ProxySettings): ProxyMode<IptablesRules> {
  const prefix = toolPrefix(settings);
  let hasComments = false;
  return {
    name: 'iptables',
    compile: (ports) => compileIptables(ports, settings),
    async apply(before, after) {
      if (before === undefined)
        hasComments = await acceptsRule(prefix, '-m comment --comment probe -j RETURN');
      const full = restoreScript(before ?? ownChains(await runTool(`${prefix}-save`, [])), after);
      const script = hasComments ? full : withoutComments(full);
      if (script !== '') await runTool(`${prefix}-restore`, ['--wait', '5', '--noflush'], script);
      if (before !== undefined) return;
      for (const [table, chain, rule] of HOOKS) {
        const words = ['--wait', '5', '--table', table];
        if (!(await succeeds(prefix, [...words, '--check', chain, ...rule.split(' ')])))
          await runTool(prefix, [...words, '--insert', chain, ...rule.split(' ')]);
      }
    },
  };
}

export function userspaceMode(deps: ModeDeps & Pick<ProxySettings, 'family'>): ProxyMode<Relays> {
  const proxy = new UserspaceProxy(deps);
  return {
    name: 'userspace',
    compile: (ports) => compileRelays(ports, deps.family === 'IPv6' ? '::' : '0.0.0.0'),
    apply: (before, after) => proxy.apply(before, after),
    stop: () => proxy.stop(),
  };
}

/**
 * Checks that iptables supports a rule by adding and removing a chain that has it. `--test` is not enough,
 * because the legacy tool does not contact the kernel in that mode.
 */
async function acceptsRule(prefix: string, rule: string): Promise<boolean> {
  const restore = (...lines: readonly string[]) =>
    succeeds(
      `${prefix}-restore`,
      ['--wait', '5', '--noflush'],
      ['*nat', ':KUBE-PROBE - [0:0]', ...lines, 'COMMIT\n'].join('\n'),
    );
  return (await restore(`-A KUBE-PROBE ${rule}`)) && restore('-X KUBE-PROBE');
}
