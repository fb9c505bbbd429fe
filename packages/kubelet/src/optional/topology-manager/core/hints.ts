/** On which NUMA nodes a container could get a resource, and how good that would be. Upstream: `topologymanager`. */

/** NUMA nodes as bits: `0b101` for the nodes 0 and 2. */
export type NodeMask = number;

export interface TopologyHint {
  /** Undefined if the place does not matter. */
  readonly nodes: NodeMask | undefined;
  /** Whether no fewer nodes would do. */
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

/** All sets of at least one of the nodes. */
export function masksWithin(nodes: NodeMask): NodeMask[] {
  const masks: NodeMask[] = [];
  for (let mask = nodes; mask > 0; mask = (mask - 1) & nodes) masks.push(mask);
  return masks.toSorted((a, b) => nodeCount(a) - nodeCount(b) || a - b);
}
