import type { PodInfo } from '../core/pod-info.ts';
import type { NodeInfo } from '../core/node-info.ts';
import type { RuleScores, Verdict } from '../core/select-node.ts';

/**
 * The result of one attempt to schedule a pod. If no node was found, the filter plugins' verdicts are
 * computed later, on demand.
 */
export interface Decision {
  readonly info: PodInfo;
  readonly timeMs: number;
  readonly node?: string;
  /** A sentence that explains why the pod waits, if the cause is not a node filter. */
  readonly obstacle?: string | undefined;
  readonly refused?: readonly (readonly [node: string, verdict: Verdict])[];
  /** The names of the nodes that were scored. Each entry in `rules` lists its scores in the same order. */
  readonly compared?: readonly string[];
  readonly rules?: readonly RuleScores[];
}

export const DECISIONS_MAX = 1000;
/**
 * The maximum number of nodes in the table that explains a decision. No more nodes than this are stored with
 * the decision.
 */
export const NODES_MAX = 100;
const SCORED_MAX = 50;

/**
 * DECIDE-1: keeps the latest scheduling decision per pod, for up to 1,000 pods. When it is full, it drops the
 * oldest decision.
 */
export class DecisionLog {
  readonly #decisions = new Map<string, Decision>();

  record(decision: Decision): void {
    const { key } = decision.info;
    this.#decisions.delete(key);
    this.#decisions.set(key, decision);
    const [oldest] = this.#decisions.size > DECISIONS_MAX ? this.#decisions.keys() : [];
    if (oldest !== undefined) this.#decisions.delete(oldest);
  }

  get(key: string): Decision | undefined {
    return this.#decisions.get(key);
  }
}

/** The scores by which the nodes were compared during scheduling. */
export interface Comparison {
  readonly refused: ReadonlyMap<string, Verdict>;
  readonly nodes: readonly NodeInfo[];
  readonly rules: readonly RuleScores[];
}

export function placed(
  info: PodInfo,
  node: string,
  { refused, nodes, rules }: Comparison,
  timeMs: number,
): Decision {
  // Always keep the chosen node, even if it is beyond the limit.
  const chosen = nodes.findIndex(({ name }) => name === node);
  const kept = <T>(all: readonly T[]) =>
    chosen < SCORED_MAX
      ? all.slice(0, SCORED_MAX)
      : [...all.slice(0, SCORED_MAX - 1), ...all.slice(chosen, chosen + 1)];
  // Store node names instead of node objects, so that later changes to the nodes do not alter the recorded
  // decision.
  const compared = kept(nodes).map(({ name }) => name);
  return {
    info,
    timeMs,
    node,
    refused: refused
      .entries()
      .take(NODES_MAX - compared.length)
      .toArray(),
    compared,
    rules: rules.map(({ plugin, scores }) => ({ plugin, scores: kept(scores) })),
  };
}
