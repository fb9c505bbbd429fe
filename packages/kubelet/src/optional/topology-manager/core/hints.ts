/**
 * Topology hints: the NUMA nodes that could provide a resource, and whether they are preferred. Upstream:
 * `topologymanager`.
 */

/** A bitmask of NUMA nodes. For example, `0b101` is nodes 0 and 2. */
export type NodeMask = number;

export interface TopologyHint {
  /** Undefined if there is no NUMA preference. */
  readonly nodes: NodeMask | undefined;
  /** True if no smaller set of NUMA nodes could satisfy the request. */
  readonly isPreferred: boolean;
}

export const ANYWHERE: readonly TopologyHint[] = [{ nodes: undefined, isPreferred: true }];

export function maskOf(nodes: Iterable<number>): NodeMask {
  let mask = 0;
  for (const node of nodes) mask |= 1 << node;
  return mask;
}

export function hasNode(mask: NodeMask, node: number): boolean {
  return ((mask >> node) & 1) === 1;
}

export function nodeCount(mask: NodeMask): number {
  let count = 0;
  for (let rest = mask; rest !== 0; rest &= rest - 1) count++;
  return count;
}

/** Returns all non-empty subsets of `nodes`, smallest first. */
export function masksWithin(nodes: NodeMask): NodeMask[] {
  const masks: NodeMask[] = [];
  for (let mask = nodes; mask > 0; mask = (mask - 1) & nodes) masks.push(mask);
  return masks.toSorted((a, b) => nodeCount(a) - nodeCount(b) || a - b);
}
