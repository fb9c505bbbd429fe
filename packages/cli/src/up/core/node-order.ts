/** Matches the entries of a configuration file's `nodes` list to the nodes of a lab. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { CONTROL_PLANE_ROLE } from '@kubelab/api/node-roles';
import { must, UsageError } from '@kubelab/component-base';
import {
  type LabPlan,
  type LabRequest,
  listNames,
  type MemberPlan,
  membersOf,
  NODE_LISTS,
  type NodeSettings,
} from '@kubelab/lab/plan';

type Ordered = (NodeSettings | undefined)[];

/**
 * Returns the entries in the order of the lab's nodes, with `undefined` for a node that has no entry. `names`
 * lists the existing nodes, with gaps for removed ones. The first `hosts` nodes run the control plane.
 *
 * An entry matches the node with its name, or else the next node with its role. If there are more entries
 * than nodes, some entries describe new nodes. By default, those are the entries at positions without a node.
 * With `keepsGaps`, they are the entries with new names, followed by the entries at the end of the list.
 */
export function orderNodes(
  entries: readonly NodeSettings[],
  names: readonly (string | undefined)[],
  hosts: number,
  keepsGaps = false,
): Ordered {
  const ordered: Ordered = [];
  const placeOf = ({ name }: NodeSettings) => (name === undefined ? -1 : names.indexOf(name));
  for (const entry of entries) if (placeOf(entry) >= 0) ordered[placeOf(entry)] = entry;

  // The entries are copied, because `count` repeats one object.
  const others = entries.filter((entry) => placeOf(entry) < 0).map((entry) => ({ ...entry }));
  const places = Array.from({ length: Math.max(hosts, names.length) + others.length }, (_, at) => at);
  const free = places.filter((at) => ordered[at] === undefined);
  const ofHosts = free.filter((at) => at < hosts);
  const workers = others.filter((entry) => {
    const at = entry.role === 'control-plane' ? ofHosts.shift() : undefined;
    if (at !== undefined) ordered[at] = entry;
    return at === undefined;
  });

  const existing = free.filter((at) => at >= hosts && names[at] !== undefined);
  const unused = free.filter((at) => at >= hosts && names[at] === undefined);
  const assign = (some: readonly NodeSettings[], to: readonly number[]) => {
    for (const [position, entry] of some.entries()) ordered[must(to[position])] = entry;
  };
  const addedCount = Math.max(0, workers.length - existing.length);
  const gapCount = unused.filter((at) => at < names.length).length;
  const named = workers
    .filter(({ name }) => name !== undefined)
    .slice(0, Math.max(gapCount, keepsGaps ? addedCount : 0));
  const rest = workers.filter((entry) => !named.includes(entry));

  if (keepsGaps) {
    const kept = rest.splice(0, existing.length);
    assign(kept, existing);
    assign(
      workers.filter((entry) => !kept.includes(entry)),
      unused,
    );
  } else {
    assign(named, unused.splice(0, named.length));
    assign(
      rest,
      [...existing, ...unused].slice(0, rest.length).toSorted((a, b) => a - b),
    );
  }
  return Array.from(ordered);
}

/**
 * Splits the entries into settings for the control-plane nodes and for the workers, and returns them with the
 * requested number of workers.
 */
export function nodesOfRequest(
  entries: readonly NodeSettings[] | undefined,
  hosts: number,
  current: LabPlan | undefined,
): Pick<LabRequest, 'controlPlaneSettings' | 'nodeSettings'> & { readonly workers?: number } {
  if (entries === undefined) return { nodeSettings: undefined };

  const nodes: (MemberPlan | undefined)[] = [];
  for (const node of current ? membersOf(current, 'node') : []) nodes[node.index - 1] = node;
  // In entries from a kind configuration, only the control-plane label indicates the role.
  const withRole = (node: NodeSettings): NodeSettings =>
    CONTROL_PLANE_ROLE in (node.labels ?? {}) ? { ...node, role: 'control-plane' } : node;
  const ordered = clearOrder(
    hosts > 0 && current?.kindCluster ? entries.map(withRole) : entries,
    nodes,
    hosts,
  );

  // A new control-plane node without an entry gets the default label and taint.
  const ofHosts = ordered.slice(0, hosts).flatMap((node) => node ?? (current ? {} : []));
  const added = ordered.filter((entry, at) => at >= hosts && entry !== undefined && nodes[at] === undefined);
  const kept = nodes.slice(hosts, added.length > 0 ? undefined : ordered.length).filter(Boolean);
  return {
    controlPlaneSettings: ofHosts,
    nodeSettings: ordered.slice(hosts).map((node) => node ?? {}),
    workers: kept.length + added.length,
  };
}

/**
 * A file with more entries than the lab has nodes is ambiguous. After a removal, for example, the extra entry
 * may be the removed node's, or a new one at the end. Tries both orders, and returns the one that leaves the
 * existing nodes unchanged. If both would change a node, entries are matched by position. If a removal has
 * also left a gap in the positions, it throws a usage error instead.
 */
function clearOrder(
  entries: readonly NodeSettings[],
  nodes: readonly (MemberPlan | undefined)[],
  hosts: number,
): Ordered {
  const names = Array.from(nodes, (node) => node?.name);
  const orders = [orderNodes(entries, names, hosts, true), orderNodes(entries, names, hosts)] as const;
  const isUnclear = (at: number) =>
    nodes[at] !== undefined && !isDeepStrictEqual(orders[0][at], orders[1][at]);
  const changes = (entry: NodeSettings | undefined, at: number) =>
    isUnclear(at) && changesNode(entry ?? {}, nodes[at]?.node ?? {});

  const order = orders.find((each) => !each.some(changes));
  if (order !== undefined) return order;
  if (!names.includes(undefined)) return orders[1];

  const unclear = listNames(nodes.flatMap((node, at) => (node && isUnclear(at) ? node.name : [])));
  throw new UsageError(
    `a node has been removed, so it is unclear which entries of "nodes" describe ${unclear}`,
    'add "name" to the entry of each existing node',
  );
}

function changesNode(entry: NodeSettings, node: NodeSettings): boolean {
  // The host port is left out, because the lab may have chosen it.
  const text = (list: object = {}) =>
    JSON.stringify(Object.entries(list), (key, value: unknown) => (key === 'hostPort' ? undefined : value));
  return NODE_LISTS.some((key) => entry[key] !== undefined && text(entry[key]) !== text(node[key]));
}
