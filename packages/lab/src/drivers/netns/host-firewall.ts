/** Adds and removes a lab's packet rules on the host. It uses nftables, or else iptables. With neither, a lab runs without rules. */
import type { LabPlan } from '../../core/plan.ts';
import { findIptables } from '../../iptables.ts';
import { run, tryRun } from '../../run.ts';
import { forwardRules, hostRules, iptablesHostRules, networkNames, NFT_TRIAL } from './network.ts';

export async function addHostRules(plan: LabPlan): Promise<void> {
  const hasNftables = await run(['nft', '-f', '-'], hostRules(plan)).then(
    () => true,
    async (error: unknown) => {
      if ((await tryRun(['nft', '--check', NFT_TRIAL])) !== undefined) throw error;
      return false;
    },
  );
  // firewalld has its own rules, which other rules cannot override.
  if ((await tryRun(['firewall-cmd', '--state'])) !== undefined)
    await run(['firewall-cmd', '--zone=trusted', `--add-interface=${networkNames(plan).uplink}`]);
  const iptables = await findIptables('iptables', 'filter');
  if (iptables !== undefined) {
    for (const rule of forwardRules(plan))
      await ensureRule(iptables, rule).catch(() => ensureRule(iptables, withoutComment(rule)));
  }
  if (hasNftables) return;
  for (const { program, script, hooks } of iptablesHostRules(plan)) {
    const tool = await findIptables(program);
    if (tool === undefined) continue;
    await run([`${tool}-restore`, '--wait', '--noflush'], script);
    // Rules are inserted at the top, so these come before the rules that accept the lab's traffic.
    for (const hook of hooks) await ensureRule(tool, hook);
  }
}

export async function removeHostRules(plan: LabPlan): Promise<void> {
  for (const family of ['ip', 'ip6'])
    await tryRun(['nft', 'delete', 'table', family, networkNames(plan).table]);
  const iptables = await findIptables('iptables', 'filter');
  if (iptables === undefined) return;
  for (const rule of forwardRules(plan)) {
    if ((await tryRun([iptables, '--wait', '-D', ...rule])) === undefined)
      await tryRun([iptables, '--wait', '-D', ...withoutComment(rule)]);
  }
  for (const { program, chain, hooks } of iptablesHostRules(plan)) {
    const tool = iptables.replace('iptables', program);
    if ((await tryRun([tool, '--wait', '-F', chain])) === undefined) continue;
    for (const hook of hooks) await tryRun([tool, '--wait', '-D', ...hook]);
    await tryRun([tool, '--wait', '-X', chain]);
  }
}

async function ensureRule(tool: string, rule: readonly string[]): Promise<void> {
  if ((await tryRun([tool, '--wait', '-C', ...rule])) === undefined)
    await run([tool, '--wait', '-I', ...rule]);
}

/** For kernels without the module xt_comment. */
function withoutComment(rule: readonly string[]): string[] {
  return rule.toSpliced(rule.indexOf('comment') - 1, 4);
}
