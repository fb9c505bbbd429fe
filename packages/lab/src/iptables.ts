import { failingWith, NOT_INSTALLED, run, tryRun } from './run.ts';

/**
 * A rule that is added to test whether NAT works. `probe.sh` adds the same rule. Listing the table would not
 * be enough, because that can succeed even if the iptables extensions are missing.
 */
const NAT_TRIAL =
  '-t nat -A POSTROUTING -m conntrack --ctstate DNAT -m addrtype --src-type LOCAL -j MASQUERADE'.split(' ');

/**
 * Returns the program's default and legacy variants. The default variant usually needs nftables, and the
 * legacy variant does not.
 */
export function iptablesVariants(program: string): string[] {
  return [program, `${program}-legacy`];
}

/**
 * Finds the variant of the program that can add NAT rules, by trying each in a temporary network namespace.
 */
export async function findNatTool(program: string): Promise<string | undefined> {
  for (const tool of iptablesVariants(program)) {
    // A variant that fails the trial is unusable, whatever the reason.
    if ((await tryRun(['unshare', '--net', tool, '--wait', ...NAT_TRIAL])) !== undefined) return tool;
  }
  return undefined;
}

/** The kernel or the tool lacks a feature, so no rule can have been added with it. */
const UNSUPPORTED =
  /not (supported|available|implemented)|Invalid argument|Couldn't (load|find)|need to insmod|incompatible|unknown option/i;
const NO_SUCH_RULE = /No such file|does not exist|Bad rule|No chain\/target\/match/;

/** A `catch` handler for an iptables or nft command whose rule, table or program may not exist. */
export const ifNoRule = failingWith(NO_SUCH_RULE, NOT_INSTALLED, UNSUPPORTED);

/** A chain of kubelab's in the filter table. */
export interface OwnChain {
  readonly name: string;
  /** The built-in chains that jump to it, each with its condition, such as `INPUT -i kubelab1`. */
  readonly hooks: readonly string[];
  readonly rules: readonly string[];
  /** If true, it follows the host's rules, and only overrides their default. Otherwise it precedes them. */
  readonly isLast?: boolean;
}

/** Returns the filter table's policies, chains and rules, as `iptables -S` prints them. */
export async function listRules(tool: string): Promise<string[]> {
  return (await run([tool, '--wait', '-S'])).split('\n');
}

export interface ChainChange {
  /** The chains to create or replace. */
  readonly add?: readonly OwnChain[];
  /** The names of the chains to delete. */
  readonly remove?: readonly string[];
  /** Other rules to delete, as they are listed. */
  readonly rules?: readonly string[];
}

/** Changes the filter table, whose rules are `listed`, in one transaction. */
export async function changeChains(
  tool: string,
  listed: readonly string[],
  change: ChainChange,
): Promise<void> {
  const lines = changeLines(listed, change);
  if (lines.length > 0)
    await run([`${tool}-restore`, '--wait', '--noflush'], ['*filter', ...lines, 'COMMIT\n'].join('\n'));
}

/** Returns the input of `iptables-restore` for a change. Pure. */
export function changeLines(
  listed: readonly string[],
  { add = [], remove = [], rules = [] }: ChainChange,
): string[] {
  const removed = remove.filter((name) => listed.includes(`-N ${name}`));
  const names = [...add.map(({ name }) => name), ...removed];
  const old = listed.filter(
    (rule) => rules.includes(rule) || names.some((name) => rule.endsWith(` -j ${name}`)),
  );
  const kept = listed.filter((rule) => !old.includes(rule));

  const jump = ({ name, isLast }: OwnChain, hook: string) => {
    const [chain = '', ...condition] = hook.split(' ');
    const index = isLast === true ? defaultIndex(kept, chain) : 0;
    return [index < 0 ? `-A ${chain}` : `-I ${chain} ${index + 1}`, ...condition, '-j', name].join(' ');
  };
  return [
    // Declaring a chain also empties it.
    ...names.map((name) => `:${name} - [0:0]`),
    ...old.map((rule) => rule.replace('-A', '-D')),
    ...removed.map((name) => `-X ${name}`),
    ...add.flatMap((own) => [
      ...own.rules.map((rule) => `-A ${own.name} ${rule}`),
      ...own.hooks.map((hook) => jump(own, hook)),
    ]),
  ];
}

/** Returns the index of the chain's first rule that drops or rejects all remaining packets, or -1. */
function defaultIndex(listed: readonly string[], chain: string): number {
  return listed
    .filter((rule) => rule.startsWith(`-A ${chain} `))
    .findIndex((rule) => {
      const target = /^-A \S+ (?:-m comment --comment (?:"[^"]*"|\S+) )?-[jg] (\S+)/.exec(rule)?.[1];
      return target !== undefined && (/^(DROP|REJECT)$/.test(target) || defaultIndex(listed, target) >= 0);
    });
}
