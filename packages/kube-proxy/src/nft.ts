import { errorMessage } from '@kubelab/component-base';
import type { IpFamily } from '@kubelab/component-base/ip';
import { keywordsOf } from './core/nftables.ts';
import { runTool } from './tools.ts';

/** Runs a script as one transaction. If it fails, nothing has changed. */
export async function applyScript(script: string): Promise<void> {
  await runTool('nft', ['-f', '-'], script);
}

/** Returns the nftables expressions that the rules use, each with the kernel option that provides it. */
function expressionsOf(family: IpFamily): [string, string][] {
  const { ip } = keywordsOf({ family });
  const [first, second] = family === 'IPv4' ? ['192.0.2.1', '192.0.2.2'] : ['fd00::1', 'fd00::2'];
  const targets = `{ 0 : ${first} . 80, 1 : ${second} . 80 }`;
  return [
    [`meta l4proto tcp dnat ${ip} to numgen random mod 2 map ${targets}`, 'CONFIG_NFT_NUMGEN'],
    ['fib daddr type local accept', `CONFIG_NFT_FIB_${family.toUpperCase()}`],
    [
      `${ip} daddr . meta l4proto . th dport vmap { ${first} . tcp . 80 : accept }`,
      'Linux 5.13 and nft 1.0.1',
    ],
  ];
}

/**
 * Describes the expressions that the kernel or the `nft` tool does not support, since minimal kernels lack
 * some modules. This check does not change any rules.
 */
export async function missingExpressions(family: IpFamily = 'IPv4'): Promise<string[]> {
  const missing: string[] = [];
  for (const [rule, needs] of expressionsOf(family)) {
    const probe = `chain probe { type nat hook prerouting priority 0; ${rule}; }`;
    const table = `table ${keywordsOf({ family }).ip} kube-proxy-probe { ${probe}; }`;
    await runTool('nft', ['--check', '-f', '-'], table).catch((error: unknown) =>
      missing.push(`"${rule.split(' ', 1)[0]}" (needs ${needs}): ${errorMessage(error)}`),
    );
  }
  return missing;
}
