/**
 * The firewall rules that keep the host from becoming a router while labs use its forwarding. All labs share
 * them. From the guarded interfaces, the host forwards only replies, and connections that the administrator
 * has redirected to a lab.
 */
import { changeChains, findNatTool, ifNoRule, iptablesVariants, listRules } from '../../iptables.ts';
import { run } from '../../run.ts';
import { nftTable } from './firewall-rules.ts';

const TABLE = ['ip', 'kubelab-forwarding'];
const CHAIN = 'KUBELAB-FORWARDING';

function nftGuard(names: readonly string[], bridges: readonly string[]): string {
  return nftTable(TABLE.join(' '), [
    'chain forward {',
    'type filter hook forward priority -150;',
    'ct state established,related return',
    'oifname "kubelab*" ct status dnat return',
    ...bridges.map((name) => `iifname "${name}" oifname "${name}" return`),
    ...names.map((name) => `iifname "${name}" drop`),
    '}',
  ]);
}

/**
 * Guards these interfaces, and no others. Returns a command that succeeds while the guard is in place, or
 * undefined if the host has neither nftables nor iptables.
 */
export async function addGuard(names: readonly string[]): Promise<string[] | undefined> {
  // With br_netfilter, the frames that a bridge passes between its own ports go through these rules too.
  const links = JSON.parse(await run(['ip', '-j', 'link', 'show', 'type', 'bridge'])) as {
    ifname?: string;
  }[];
  const bridges = names.filter((name) => links.some(({ ifname }) => ifname === name));

  if ((await run(['nft', '-f', '-'], nftGuard(names, bridges)).catch(ifNoRule)) !== undefined)
    return ['nft', 'list', 'table', ...TABLE];

  const tool = await findNatTool('iptables');
  if (tool === undefined) return undefined;
  const rules = [
    '-m conntrack --ctstate ESTABLISHED,RELATED -j RETURN',
    '-o kubelab+ -m conntrack --ctstate DNAT -j RETURN',
    ...bridges.map((name) => `-i ${name} -o ${name} -j RETURN`),
    ...names.map((name) => `-i ${name} -j DROP`),
  ];
  await changeChains(tool, await listRules(tool), { add: [{ name: CHAIN, hooks: ['FORWARD'], rules }] });
  return [tool, '--wait', '-C', 'FORWARD', '-j', CHAIN];
}

export async function removeGuard(): Promise<void> {
  // This succeeds whenever nftables can hold a guard. Only otherwise can iptables have one.
  const script = `${nftGuard([], [])}delete table ${TABLE.join(' ')}\n`;
  if ((await run(['nft', '-f', '-'], script).catch(ifNoRule)) !== undefined) return;

  for (const tool of iptablesVariants('iptables'))
    await changeChains(tool, (await listRules(tool).catch(ifNoRule)) ?? [], { remove: [CHAIN] });
}
