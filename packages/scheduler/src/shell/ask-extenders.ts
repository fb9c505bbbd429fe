import type { BindPlugin } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import type { AnyPod } from '../core/pod-info.ts';
import type { Verdict } from '../core/select-node.ts';
import type { Extender } from './extender.ts';

export interface ExtendersAnswer {
  /** The nodes that no extender has excluded. */
  readonly nodes: readonly NodeInfo[];
  /** Why each of the other nodes was rejected. */
  readonly verdicts: ReadonlyMap<string, Verdict>;
  /** The sum of all extenders' scores for each of `nodes`. */
  readonly scores: readonly number[];
}

/** Each extender gets the nodes that the previous extenders accepted. */
export async function askExtenders(
  pod: AnyPod,
  feasible: readonly NodeInfo[],
  extenders: readonly Extender[],
): Promise<ExtendersAnswer> {
  const verdicts = new Map<string, Verdict>();
  let nodes = feasible;
  for (const extender of extenders) {
    const answer = await extender.filter(pod, nodes);
    for (const [node, verdict] of answer.verdicts) verdicts.set(node, verdict);
    nodes = answer.nodes;
  }
  if (nodes.length === 0) return { nodes, verdicts, scores: [] };
  const scores = nodes.map(() => 0);
  for (const extender of extenders) {
    const points = await extender.prioritize(pod, nodes);
    for (const [index, { name }] of nodes.entries())
      scores[index] = (scores[index] ?? 0) + (points.get(name) ?? 0);
  }
  return { nodes, verdicts, scores };
}

/** The extender that binds pods in place of the scheduler, if there is one. */
export function binderOf(extenders: readonly Extender[]): BindPlugin | undefined {
  const owner = extenders.find(({ isBinder }) => isBinder);
  return owner === undefined
    ? undefined
    : { name: owner.name, bind: (pod, nodeName) => owner.bind(pod, nodeName) };
}
