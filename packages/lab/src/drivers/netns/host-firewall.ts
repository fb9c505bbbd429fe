/**
 * Adds and removes a lab's firewall rules on the host, using nftables or else iptables. If neither is available, the lab runs without
 * rules.
 */
import type { LabPlan } from '../../core/plan.ts';
import { findFilterTool, findNatTool, iptablesVariants } from '../../iptables.ts';
import { failingWith, NOT_INSTALLED, run, tryRun } from '../../run.ts';
import { enableForwarding } from './forwarding.ts';
import { forwardRules, hostRules, iptablesHostRules, NFT_TRIAL, networkNames } from './network.ts';

export async function addHostRules(plan: LabPlan): Promise<void> {
  await enableForwarding();
  const hasNftables = await run(['nft', '-f', '-'], hostRules(plan)).then(
    () => true,
    async (error: unknown) => {
      // If even the trial fails, nftables is unusable, and iptables is used instead.
      if ((await tryRun(['nft', '--check', NFT_TRIAL])) !== undefined) throw error;
      return false;
    },
  );
  // Add the lab's interface to firewalld's trusted zone, because other rules cannot override firewalld's rules.
  // If it cannot report its state, it is missing or stopped, or would not accept the change either.
  if ((await tryRun(['firewall-cmd', '--state'])) !== undefined)
    await run(['firewall-cmd', '--zone=trusted', `--add-interface=${networkNames(plan).uplink}`]);
  const lacksIptables = plan.gaps?.some(({ feature }) => feature === 'iptables') === true;
  const iptables = await findFilterTool();
  if (iptables !== undefined) {
    for (const rule of forwardRules(plan))
      await ensureRule(iptables, rule)
        .catch(() => {
          // The kernel may lack the comment module. Any other problem also fails the second attempt.
          return ensureRule(iptables, withoutComment(rule));
        })
        .catch((error: unknown) => {
          if (!lacksIptables) throw error;
        });
  }
  if (hasNftables || lacksIptables) return;
  for (const { program, script, hooks } of iptablesHostRules(plan)) {
    const tool = await findNatTool(program);
    if (tool === undefined) continue;
    await run([`${tool}-restore`, '--wait', '--noflush'], script);
    // Each rule is inserted at the top of its chain, so these hooks end up before the rules that accept the lab's traffic.
    for (const hook of hooks) await ensureRule(tool, hook);
  }
}

const NO_SUCH_RULE = /No such file|does not exist|Bad rule|No chain\/target\/match/;
/** The kernel or the tool lacks a feature, so the rule cannot have been added. */
const UNSUPPORTED =
  /not (supported|available|implemented)|Invalid argument|Couldn't (load|find)|need to insmod|incompatible|unknown option/i;

function remove(words: readonly string[]): Promise<string | undefined> {
  return run(words).catch(failingWith(NO_SUCH_RULE, NOT_INSTALLED, UNSUPPORTED));
}

export async function removeHostRules(plan: LabPlan): Promise<void> {
  for (const family of ['ip', 'ip6'])
    await remove(['nft', 'delete', 'table', family, networkNames(plan).table]);
  // The rules may have been added with either the default or the legacy iptables, so delete them from both.
  for (const tool of iptablesVariants('iptables')) {
    for (const rule of forwardRules(plan)) {
      if ((await remove([tool, '--wait', '-D', ...rule])) === undefined)
        await remove([tool, '--wait', '-D', ...withoutComment(rule)]);
    }
  }
  for (const { program, chain, hooks } of iptablesHostRules(plan)) {
    for (const tool of iptablesVariants(program)) {
      if ((await remove([tool, '--wait', '-F', chain])) === undefined) continue;
      for (const hook of hooks) await remove([tool, '--wait', '-D', ...hook]);
      await remove([tool, '--wait', '-X', chain]);
    }
  }
}

async function ensureRule(tool: string, rule: readonly string[]): Promise<void> {
  // The check fails if the rule is missing. Any other problem also fails the insertion.
  if ((await tryRun([tool, '--wait', '-C', ...rule])) === undefined)
    await run([tool, '--wait', '-I', ...rule]);
}

/** Removes the comment from a rule, for kernels without the xt_comment module. */
function withoutComment(rule: readonly string[]): string[] {
  return rule.toSpliced(rule.indexOf('comment') - 1, 4);
}
