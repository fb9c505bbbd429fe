/**
 * Finds the Service ports that have changed since the last sync, and compiles only those. The cost of an
 * update therefore depends little on the number of Services. Start reading at `changeScript`.
 *
 * In Kubernetes: `ServiceChangeTracker` in pkg/proxy/servicechangetracker.go, and the partial sync in
 * pkg/proxy/nftables/proxier.go.
 */
import { compileRules, cachedPortRules, type PortRules, type ProxySettings } from './nftables.ts';
import { diffScript, type MapSpec, type RuleSet } from './ruleset.ts';
import type { ServicePort } from '@kubelab/api/service-ports';

/**
 * The name of the hairpin set. It is the only set in which Services can share elements, because a pod can be
 * an endpoint of several Services.
 */
const SHARED_SET = 'itself';

/**
 * RULES-3: returns the script that updates the rules from the `before` ports to the `after` ports. Usually
 * only one of many Services has changed, so only the ports that differ are compiled and compared. Unchanged
 * ports are the same objects in both lists.
 */
export function changeScript(
  table: string,
  before: readonly ServicePort[],
  after: readonly ServicePort[],
  settings: ProxySettings,
): string {
  const [old, fresh] = withoutCommonEnds(before, after);
  const gone = [...old.difference(fresh)];
  const added = fresh.difference(old);
  const come = [...added];
  if (gone.length + come.length === 0) return '';
  const kept = after.filter((port) => !added.has(port)).map((port) => cachedPortRules(port, settings));
  const changed = [...gone, ...come].map((port) => cachedPortRules(port, settings));
  // If a changed port shares an external address with an unchanged port, the last Service in the list gets
  // the address. To handle this, diff the rules of all ports, not only the changed ones.
  if (shareKeys(kept, new Set(changed.flatMap(keysOf))))
    return diffScript(table, compileRules(before, settings), compileRules(after, settings));
  const elsewhere = sharedEndpoints(kept, new Set(changed.flatMap(({ endpoints }) => endpoints)));
  const without = (ports: readonly ServicePort[]) => withoutShared(compileRules(ports, settings), elsewhere);
  return diffScript(table, without(gone), without(come));
}

/** Returns the part of each list that lies between the first and the last difference. */
function withoutCommonEnds<T>(a: readonly T[], b: readonly T[]): [Set<T>, Set<T>] {
  const length = Math.min(a.length, b.length);
  let [head, tail] = [0, 0];
  while (head < length && a[head] === b[head]) head++;
  while (head + tail < length && a.at(-1 - tail) === b.at(-1 - tail)) tail++;
  return [new Set(a.slice(head, a.length - tail)), new Set(b.slice(head, b.length - tail))];
}

function keysOf(rules: PortRules): string[] {
  return [
    ...[...rules.byAddress, ...rules.byNodePort].map(([key]) => key),
    ...rules.refusedAddresses,
    ...rules.refusedNodePorts,
  ];
}

function shareKeys(kept: readonly PortRules[], keys: ReadonlySet<string>): boolean {
  const isTaken = (key: string) => keys.has(key);
  return kept.some(
    ({ byAddress, byNodePort, refusedAddresses, refusedNodePorts }) =>
      byAddress.some(([key]) => keys.has(key)) ||
      byNodePort.some(([key]) => keys.has(key)) ||
      refusedAddresses.some(isTaken) ||
      refusedNodePorts.some(isTaken),
  );
}

function sharedEndpoints(kept: readonly PortRules[], addresses: ReadonlySet<string>): ReadonlySet<string> {
  const found = new Set<string>();
  for (const { endpoints } of kept)
    for (const address of endpoints) if (addresses.has(address)) found.add(`${address} . ${address}`);
  return found;
}

/**
 * Removes from `rules` the nftables set elements that an unchanged Service port also uses (`elsewhere`). The
 * update script must neither delete nor add those elements.
 */
function withoutShared(rules: RuleSet, elsewhere: ReadonlySet<string>): RuleSet {
  const spec = rules.maps.get(SHARED_SET);
  if (spec === undefined || elsewhere.size === 0) return rules;
  const elements = new Map([...spec.elements].filter(([key]) => !elsewhere.has(key)));
  return { ...rules, maps: new Map<string, MapSpec>([...rules.maps, [SHARED_SET, { ...spec, elements }]]) };
}
