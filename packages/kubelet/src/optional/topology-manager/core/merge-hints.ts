/**
 * Finds the NUMA nodes that can provide all of a container's resources, and decides whether the topology
 * policy accepts them.
 */
import { nodeCount, type NodeMask, type TopologyHint } from './hints.ts';

export const TOPOLOGY_POLICIES = ['none', 'best-effort', 'restricted', 'single-numa-node'] as const;
export type TopologyPolicy = (typeof TOPOLOGY_POLICIES)[number];

/**
 * Merges the hints for all resources into one. `hints` lists the candidate NUMA nodes for each resource.
 * Returns undefined if the policy rejects the container.
 */
export function mergeHints(
  policy: TopologyPolicy,
  allNodes: NodeMask,
  hints: readonly (readonly TopologyHint[])[],
): TopologyHint | undefined {
  if (policy === 'none') return { nodes: undefined, isPreferred: true };
  const possible = hints.map((ofResource) =>
    ofResource.length === 0 ? [{ nodes: undefined, isPreferred: false }] : ofResource,
  );
  const best = bestHint(allNodes, policy === 'single-numa-node' ? possible.map(onOneNode) : possible);
  if (policy !== 'best-effort' && !best.isPreferred) return undefined;
  // A hint that includes every NUMA node is equivalent to no preference.
  return policy === 'single-numa-node' && best.nodes === allNodes ? { ...best, nodes: undefined } : best;
}

function onOneNode(hints: readonly TopologyHint[]): readonly TopologyHint[] {
  return hints.filter(
    ({ nodes, isPreferred }) => isPreferred && (nodes === undefined || nodeCount(nodes) === 1),
  );
}

function bestHint(allNodes: NodeMask, hints: readonly (readonly TopologyHint[])[]): TopologyHint {
  const wanted = Math.max(
    0,
    ...hints.map((ofResource) => {
      const counts = ofResource.flatMap(({ nodes }) => (nodes === undefined ? [] : [nodeCount(nodes)]));
      return counts.length === 0 ? 0 : Math.min(...counts);
    }),
  );
  let best: MergedHint | undefined;
  for (const choice of choices(hints)) {
    const merged = merge(allNodes, choice);
    if (merged.nodes === 0) continue;
    if (best === undefined || isBetter(merged, best, wanted)) best = merged;
  }
  return best ?? { nodes: allNodes, isPreferred: false };
}

function* choices(hints: readonly (readonly TopologyHint[])[]): Generator<readonly TopologyHint[]> {
  const [first, ...rest] = hints;
  if (first === undefined) return void (yield []);
  for (const hint of first) for (const others of choices(rest)) yield [hint, ...others];
}

type MergedHint = TopologyHint & { readonly nodes: NodeMask };

function merge(allNodes: NodeMask, choice: readonly TopologyHint[]): MergedHint {
  const masks = choice.flatMap(({ nodes }) => nodes ?? []);
  return {
    nodes: masks.reduce((common, mask) => common & mask, allNodes),
    isPreferred: choice.every(({ isPreferred }) => isPreferred) && masks.every((mask) => mask === masks[0]),
  };
}

/**
 * Reports whether `hint` is better than `than`. `wanted` is the number of NUMA nodes that the most demanding
 * resource needs.
 */
function isBetter(hint: MergedHint, than: MergedHint, wanted: number): boolean {
  if (hint.isPreferred !== than.isPreferred) return hint.isPreferred;
  const [count, otherCount] = [nodeCount(hint.nodes), nodeCount(than.nodes)];
  const isNarrower = count < otherCount || (count === otherCount && hint.nodes < than.nodes);
  if (hint.isPreferred || otherCount > wanted) return isNarrower;
  // Prefer the hint whose number of NUMA nodes is closest to `wanted` without exceeding it.
  if (count > wanted) return false;
  return count > otherCount || (count === otherCount && isNarrower);
}
