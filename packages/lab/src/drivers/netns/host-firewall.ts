/**
 * Adds and removes a lab's firewall rules on the host, using nftables or else iptables. If neither is
 * available, the lab runs without rules.
 */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { expecting } from '@kubelab/component-base/errors';
import { pathExists } from '@kubelab/component-base/path-exists';
import { balancerOf, hostAddress, type LabPlan } from '../../core/plan.ts';
import { changeChains, findNatTool, ifNoRule, iptablesVariants, listRules } from '../../iptables.ts';
import { run, tryRun } from '../../run.ts';
import {
  acceptChains,
  chainNames,
  componentPorts,
  earlierRules,
  hostRules,
  inboundChain,
  iptablesPrograms,
  masqueradeRule,
  NFT_TRIAL,
  type OpenPort,
} from './firewall-rules.ts';
import { firewalldPorts, joinTrustedZone, leaveTrustedZone } from './firewalld.ts';
import { networkNames } from './network.ts';

export async function addHostRules(plan: LabPlan): Promise<void> {
  const [ports, ofFirewalld] = await Promise.all([portsToOpen(plan), firewalldPorts()]);
  const hasNftables = await run(['nft', '-f', '-'], hostRules(plan, ofFirewalld?.concat(ports))).then(
    () => true,
    async (error: unknown) => {
      // If even the trial fails, nftables is unusable, and iptables is used instead.
      if ((await tryRun(['nft', '--check', NFT_TRIAL])) !== undefined) throw error;
      return false;
    },
  );
  // Without nftables, firewalld uses iptables too, where the rules below take effect.
  if (hasNftables && ofFirewalld !== undefined) await joinTrustedZone(networkNames(plan).uplink);
  if (!hasNftables && plan.gaps?.some(({ feature }) => feature === 'iptables')) return;

  for (const { program, cidr } of iptablesPrograms(plan)) {
    await acceptTraffic(plan, program, ports);

    const tool = hasNftables ? undefined : await findNatTool(program);
    if (tool === undefined) continue;
    await changeChains(tool, await listRules(tool), { add: [inboundChain(plan, cidr)] });
    if ((await run([tool, '--wait', '-C', ...masqueradeRule(cidr)]).catch(ifNoRule)) === undefined)
      await run([tool, '--wait', '-I', ...masqueradeRule(cidr)]);
  }
}

/** Returns the components' ports, except those on which another program listens on all addresses. */
async function portsToOpen(plan: LabPlan): Promise<OpenPort[]> {
  // Nothing else uses this loopback address, so only a listener on all addresses can be in the way.
  const unused = hostAddress(plan, 1).replace(/^\d+/, '127');
  const isFree = async (port: number) => {
    await using server = createServer();
    return (
      (await once(server.listen(port, unused), 'listening').catch(expecting('EADDRINUSE'))) !== undefined
    );
  };

  const all = componentPorts(plan);
  // With `--listen`, the load balancer itself may listen on all addresses, even if the plan has just changed.
  const ownListener = balancerOf(plan).published.rest;
  const taken = new Set<OpenPort['port']>();
  for (const port of new Set(all.map((each) => Number(each.port))))
    if (port !== ownListener && !(await isFree(port))) taken.add(port);
  return all.filter(({ port }) => !taken.has(port));
}

async function acceptTraffic(plan: LabPlan, program: string, ports: readonly OpenPort[]): Promise<void> {
  for (const tool of iptablesVariants(program)) {
    const listed = await listRules(tool).catch(ifNoRule);
    if (listed === undefined) continue;

    const change = { add: acceptChains(plan, program, ports), rules: earlierRules(plan, listed) };
    return changeChains(tool, listed, change).catch((error: unknown) => {
      // A kernel with nftables may lack the modules of iptables. That only matters if iptables blocks
      // something.
      if (listed.some((rule) => / (DROP|REJECT)\b/.test(rule))) throw error;
    });
  }
}

export async function removeHostRules(plan: LabPlan): Promise<void> {
  const { table, uplink } = networkNames(plan);
  // By now, another lab may have an interface with this name.
  if (!pathExists(`/proc/sys/net/ipv4/conf/${uplink}`)) await leaveTrustedZone(uplink);
  for (const family of ['ip', 'ip6']) await run(['nft', 'delete', 'table', family, table]).catch(ifNoRule);

  // The rules may have been added with either the default or the legacy iptables, so delete them from both.
  const names = chainNames(plan);
  for (const { program, cidr } of iptablesPrograms(plan)) {
    for (const tool of iptablesVariants(program)) {
      const listed = (await listRules(tool).catch(ifNoRule)) ?? [];
      if (listed.includes(`-N ${names.inbound}`))
        await run([tool, '--wait', '-D', ...masqueradeRule(cidr)]).catch(ifNoRule);
      await changeChains(tool, listed, { remove: Object.values(names), rules: earlierRules(plan, listed) });
    }
  }
}
