/**
 * Counts the matching pods in each topology domain. Topology spreading needs these counts each time a pod is
 * scheduled. When a Deployment's pods are scheduled in a row, only one node changes from one pod to the next.
 * `countByDomain` therefore caches its sums and recounts only the changed nodes.
 */
import type { NodeInfo } from './node-info.ts';
import type { AnyPod, PodInfo } from './pod-info.ts';
import { countMatching, nodeCounter, type SpreadConstraint } from './topology-spread.ts';

export interface DomainQuestion {
  readonly pod: AnyPod;
  readonly constraint: SpreadConstraint;
  /** Nodes that lack any of these labels are skipped. */
  readonly neededKeys: readonly string[];
}

/** One node's contribution to the sums; undefined if the node is skipped. */
type Share = { readonly domain: string; readonly count: number } | undefined;

/** Returns a function that computes a node's share, or the share of some of its pods. */
export function sharesFor({
  pod,
  constraint,
  neededKeys,
}: DomainQuestion): (node: NodeInfo, pods?: readonly PodInfo[]) => Share {
  const isCounted = nodeCounter(pod, constraint);
  return (node, pods) => {
    const domain = node.labels[constraint.topologyKey];
    if (domain === undefined || !isCounted(node) || neededKeys.some((key) => node.labels[key] === undefined))
      return undefined;
    return { domain, count: countMatching(pods ?? node.pods(), pod.metadata.namespace, constraint.selector) };
  };
}

function sumsOf(shares: readonly Share[]): Map<string, number> {
  const sums = new Map<string, number>();
  for (const share of shares)
    if (share !== undefined) sums.set(share.domain, (sums.get(share.domain) ?? 0) + share.count);
  return sums;
}

interface Tally {
  /** `states` and `shares` each have one entry per node, in the order of the node list. */
  readonly states: object[];
  readonly shares: Share[];
  sums: Map<string, number>;
}

/**
 * A cache of pod counts, keyed by node list and then by query. Adding or removing a node invalidates it,
 * because the scheduler cache then creates a new node list.
 */
const tallies = new WeakMap<readonly NodeInfo[], Map<string, Tally>>();
const QUESTIONS_MAX = 32;

/** Returns the number of matching pods in each domain. The result is valid until one of the nodes changes. */
export function countByDomain(
  nodes: readonly NodeInfo[],
  question: DomainQuestion,
): ReadonlyMap<string, number> {
  const shareOf = sharesFor(question);
  const known = tallies.get(nodes) ?? new Map<string, Tally>();
  const text = textOf(question);
  const tally = known.get(text);
  if (tally === undefined) {
    if (known.size === QUESTIONS_MAX) known.clear();
    const shares = nodes.map((node) => shareOf(node));
    const sums = sumsOf(shares);
    tallies.set(nodes, known.set(text, { states: nodes.map(({ state }) => state), shares, sums }));
    return sums;
  }
  const { states, shares, sums } = tally;
  let hasMoved = false;
  for (let index = 0; index < nodes.length; index++) {
    const node = nodes[index] as NodeInfo;
    if (states[index] === node.state) continue;
    const [before, now] = [shares[index], shareOf(node)];
    [states[index], shares[index]] = [node.state, now];
    if (before?.domain !== now?.domain) hasMoved = true;
    else if (before && now) sums.set(now.domain, (sums.get(now.domain) ?? 0) + now.count - before.count);
  }
  // Recompute all sums if a node moved to another topology domain, because its old domain may now be empty.
  if (hasMoved) tally.sums = sumsOf(shares);
  return tally.sums;
}

/** Builds the cache key from every input that `sharesFor` reads. */
function textOf({ pod: { metadata, spec }, constraint, neededKeys }: DomainQuestion): string {
  const { topologyKey, selector, honorsAffinity, honorsTaints } = constraint;
  // A selector without requirements matches either everything or nothing, and `isEmpty` distinguishes the
  // two.
  const pods = [metadata.namespace, selector.requirements, selector.isEmpty];
  const affinity = honorsAffinity && [spec.nodeSelector, spec.affinity?.nodeAffinity];
  return JSON.stringify([pods, topologyKey, neededKeys, affinity, honorsTaints && [spec.tolerations]]);
}
