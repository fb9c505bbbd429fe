import { tryRun } from './run.ts';

/**
 * A rule that is added to test whether NAT works. `probe.sh` adds the same rule. Listing the table would not be enough, because that can
 * succeed even if the iptables extensions are missing.
 */
const NAT_TRIAL =
  '-t nat -A POSTROUTING -m conntrack --ctstate DNAT -m addrtype --src-type LOCAL -j MASQUERADE'.split(' ');

/** Returns the program's default and legacy variants. The default variant usually needs nftables, and the legacy variant does not. */
export function iptablesVariants(program: string): string[] {
  return [program, `${program}-legacy`];
}

/** Finds the variant of the program that can add NAT rules, by trying each in a temporary network namespace. */
export function findNatTool(program: string): Promise<string | undefined> {
  return findVariant(program, (tool) => ['unshare', '--net', tool, '--wait', ...NAT_TRIAL]);
}

/** Finds the iptables variant that can use the filter table. */
export function findFilterTool(): Promise<string | undefined> {
  return findVariant('iptables', (tool) => [tool, '--wait', '-t', 'filter', '-S', 'OUTPUT']);
}

async function findVariant(program: string, trial: (tool: string) => string[]): Promise<string | undefined> {
  for (const tool of iptablesVariants(program)) {
    // A variant that fails the trial is unusable, whatever the reason.
    if ((await tryRun(trial(tool))) !== undefined) return tool;
  }
  return undefined;
}
