/** Decides which node of a lab each entry of a configuration's `nodes` describes. Pure. */
import { isDeepStrictEqual } from 'node:util';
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
import { CONTROL_PLANE } from '../../core/node-settings.ts';

type Ordered = (NodeSettings | undefined)[];

/**
 * Returns the entries in the order of the lab's nodes, with gaps for the nodes that have none. `names` are
 * those of the existing nodes, with gaps for removed ones, and the first `hosts` nodes run the control plane.
 * An entry describes the node that has its name, or else the next node of its role. If the entries add nodes,
 * these are the ones at the positions that have no node. With `keepsGaps`, they are instead the entries with new
 * names, and then the last ones.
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
 * Returns the settings of the nodes that run the control plane, those of the workers, and the number of workers
 * that the entries ask for.
 */
export function nodesOfRequest(
  entries: readonly NodeSettings[] | undefined,
  hosts: number,
  current: LabPlan | undefined,
): Pick<LabRequest, 'controlPlaneSettings' | 'nodeSettings'> & { readonly workers?: number } {
  if (entries === undefined) return { nodeSettings: undefined };

  const nodes: (MemberPlan | undefined)[] = [];
  for (const node of current ? membersOf(current, 'node') : []) nodes[node.index - 1] = node;
  // In a file for kind, only the label shows the role.
  const withRole = (node: NodeSettings): NodeSettings =>
    CONTROL_PLANE in (node.labels ?? {}) ? { ...node, role: 'control-plane' } : node;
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
 * A file that adds nodes can be read in two ways: after a removal, for example, it may still have the removed
 * node's entry, or a new one at its end. Returns the order that leaves the existing nodes as they are. If neither
 * does, positions count, unless a removal has shifted them: then it throws a usage error.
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
    'give each existing node\'s entry its "name"',
  );
}

function changesNode(entry: NodeSettings, node: NodeSettings): boolean {
  // The host port is left out, because the lab may have chosen it.
  const text = (list: object = {}) =>
    JSON.stringify(Object.entries(list), (key, value: unknown) => (key === 'hostPort' ? undefined : value));
  return NODE_LISTS.some((key) => entry[key] !== undefined && text(entry[key]) !== text(node[key]));
}
