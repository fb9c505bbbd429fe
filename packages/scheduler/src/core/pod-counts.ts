/**
 * Counts the pods on a node that a selector matches. Spreading asks this about every node for every pod, although only one node changes
 * between two pods of a Deployment. So the counts of a node are remembered until it changes.
 */
import { isTerminating, type LabelMatcher } from '@kubelab/api';
import type { NodeInfo } from './node-info.ts';

/** Number of pods in the namespace that the selector matches, without those that are being deleted. */
export function countMatching(node: NodeInfo, namespace: string | undefined, selector: LabelMatcher): number {
  let count = 0;
  for (const { pod } of node.pods()) {
    if (pod.metadata.namespace === namespace && !isTerminating(pod) && selector.matches(pod.metadata.labels))
      count++;
  }
  return count;
}

/** The number of selectors for which a node remembers its count. */
const SELECTORS_MAX = 16;

/** Returns a function that gives what `countMatching` gives. */
export function podCounter(
  namespace: string | undefined,
  selector: LabelMatcher,
): (node: NodeInfo) => number {
  // Without requirements a selector matches everything or nothing, which `isEmpty` tells apart.
  const key = JSON.stringify([namespace, selector.isEmpty, selector.requirements]);
  return (node) => {
    if (node.podCount === 0) return 0;
    const counts = (node.state.counts ??= new Map<string, number>());
    let count = counts.get(key);
    if (count === undefined) {
      if (counts.size === SELECTORS_MAX) counts.clear();
      counts.set(key, (count = countMatching(node, namespace, selector)));
    }
    return count;
  };
}
