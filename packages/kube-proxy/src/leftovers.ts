import { HOOKS, ownChains, removeChainsScript, toolPrefix } from './core/iptables.ts';
import { IPVS_TABLES } from './core/ipvs-rules.ts';
import { type ProxySettings, TABLES } from './core/nftables.ts';
import { removalScript } from './core/ruleset.ts';
import { DUMMY } from './ipvs.ts';
import { applyScript } from './nft.ts';
import { runTool, succeeds } from './tools.ts';

/** The function that removes each mode's rules and addresses. */
const REMOVALS: Readonly<Record<string, (settings: ProxySettings) => Promise<unknown>>> = {
  nftables: ({ family = 'IPv4' }) => applyScript(removalScript(TABLES[family])),

  async iptables(settings) {
    const prefix = toolPrefix(settings);
    const saved = await runTool(`${prefix}-save`, []);
    // Only kubelab's proxy creates the KUBE-REFUSE chain. If it is missing, the chains belong to upstream's
    // kube-proxy and must be kept.
    if (!saved.includes(':KUBE-REFUSE ')) return;
    for (const [table, chain, rule] of HOOKS)
      await succeeds(prefix, ['--wait', '5', '--table', table, '--delete', chain, ...rule.split(' ')]);
    await runTool(
      `${prefix}-restore`,
      ['--wait', '5', '--noflush'],
      removeChainsScript(ownChains(saved), settings),
    );
  },

  async ipvs() {
    // If kube-proxy's dummy interface does not exist, any IPVS virtual servers belong to another program and
    // must be kept.
    if (!(await succeeds('ip', ['link', 'delete', DUMMY]))) return;
    await applyScript(Object.values(IPVS_TABLES).map(removalScript).join(''));
    await runTool('ipvsadm', ['--clear']);
  },

  // The proxy's IPv4 addresses are recognized by their label, but IPv6 addresses cannot have labels. For
  // IPv6, remove the addresses in the Service range, which are known to belong to the proxy.
  userspace({ family, serviceCidr }) {
    const own = family === 'IPv6' ? ['to', serviceCidr] : ['label', 'lo:kube'];
    return runTool('ip', ['address', 'flush', 'dev', 'lo', ...own]);
  },
};

/**
 * Removes the rules left by an earlier process in another mode, which would still apply. Modes whose tool is
 * missing are skipped.
 */
export async function removeLeftovers(modeName: string, settings: ProxySettings): Promise<void> {
  const others = Object.entries(REMOVALS).filter(([name]) => name !== modeName);
  // Removal fails for every mode that the node does not support, and such a mode has left no rules.
  await Promise.allSettled(others.map(([, remove]) => remove(settings)));
}
