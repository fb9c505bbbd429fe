/**
 * Represents the objects of one nftables table as data, and turns the difference between two tables into a
 * script for `nft -f`. The kernel applies the script as one transaction. Applying only the difference
 * preserves the kernel's session affinity state.
 *
 * In Kubernetes: the `knftables.Transaction` that `syncProxyRules` builds in pkg/proxy/nftables/proxier.go.
 */
export interface RuleSet {
  /** The rules of each chain in order. If the first one starts with `type `, the chain is a base chain. */
  readonly chains: ReadonlyMap<string, readonly string[]>;
  /**
   * The definition of each set (`type ipv4_addr; flags dynamic,timeout; timeout 10800s;`). The definition for
   * a given name never changes. The kernel adds the elements.
   */
  readonly sets: ReadonlyMap<string, string>;
  /**
   * The maps and plain sets, by name. A map element has a value such as `goto service-…`, and the value of a
   * set element is an empty string. Either may begin with a comment: `comment "…"`, or `comment "…" : drop`.
   */
  readonly maps: ReadonlyMap<string, MapSpec>;
}

export interface MapSpec {
  readonly kind: 'map' | 'set';
  readonly type: string;
  readonly elements: ReadonlyMap<string, string>;
}

export const EMPTY: RuleSet = { chains: new Map(), sets: new Map(), maps: new Map() };

export function isEmpty({ chains, sets, maps }: RuleSet): boolean {
  return chains.size === 0 && sets.size === 0 && maps.size === 0;
}

export function setOfKeys(type: string, keys: readonly string[]): MapSpec {
  return { kind: 'set', type, elements: new Map(keys.map((key) => [key, ''])) };
}

/** Returns a script that removes the table if it exists. */
export function removalScript(table: string): string {
  return `table ${table}\ndelete table ${table}\n`;
}

/** Returns a script that replaces the whole table. */
export function fullScript(table: string, rules: RuleSet): string {
  return `${removalScript(table)}table ${table}\n${diffScript(table, EMPTY, rules)}`;
}

/**
 * Returns a script that applies the difference between two tables. RULES-1: the script is empty if they are
 * equal, so a second sync changes nothing. RULES-2: no command refers to a missing object. New chains are
 * declared first, and a chain is only deleted after the rules and elements that refer to it.
 */
export function diffScript(table: string, before: RuleSet, after: RuleSet): string {
  const added: string[] = [];
  const filled: string[] = [];
  const removed: string[] = [];
  for (const [name, definition] of after.sets) {
    if (!before.sets.has(name)) added.push(`add set ${table} ${name} { ${definition} }`);
  }
  for (const [name, { kind, type }] of after.maps) {
    if (!before.maps.has(name)) added.push(`add ${kind} ${table} ${name} { type ${type}; }`);
  }
  for (const [name, rules] of after.chains) {
    const old = before.chains.get(name);
    if (old === undefined) added.push(`add chain ${table} ${name}${baseOf(rules)}`);
    if (old !== undefined && sameRules(old, rules)) continue;
    if (old !== undefined) filled.push(`flush chain ${table} ${name}`);
    filled.push(
      ...rules.filter((rule) => !rule.startsWith('type ')).map((rule) => `add rule ${table} ${name} ${rule}`),
    );
  }
  for (const [name, { elements }] of after.maps)
    filled.push(...elementChanges(table, name, before.maps.get(name)?.elements, elements));
  for (const name of before.chains.keys()) {
    // Flush all obsolete chains before deleting any of them, because they may refer to each other.
    if (after.chains.has(name)) continue;
    filled.push(`flush chain ${table} ${name}`);
    removed.push(`delete chain ${table} ${name}`);
  }
  for (const name of before.sets.keys()) {
    if (!after.sets.has(name)) removed.push(`delete set ${table} ${name}`);
  }
  for (const [name, { kind }] of before.maps) {
    if (!after.maps.has(name)) removed.push(`delete ${kind} ${table} ${name}`);
  }
  const lines = [...added, ...filled, ...removed];
  return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
}

function baseOf(rules: readonly string[]): string {
  const first = rules[0];
  return first?.startsWith('type ') === true ? ` { ${first} }` : '';
}

function elementChanges(
  table: string,
  name: string,
  before: ReadonlyMap<string, string> | undefined,
  after: ReadonlyMap<string, string>,
): string[] {
  const gone: string[] = [];
  const fresh: string[] = [];
  for (const [key, value] of before ?? []) if (after.get(key) !== value) gone.push(key);
  for (const [key, value] of after)
    if (before?.get(key) !== value)
      fresh.push(value === '' ? key : `${key} ${value.startsWith('comment ') ? '' : ': '}${value}`);
  const command = (verb: string, elements: readonly string[]) =>
    elements.length === 0 ? [] : [`${verb} element ${table} ${name} { ${elements.join(', ')} }`];
  return [...command('delete', gone), ...command('add', fresh)];
}

function sameRules(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((rule, i) => rule === b[i]));
}
