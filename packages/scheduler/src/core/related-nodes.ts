/**
 * Finds the few nodes that matter to a pod's affinity, so that the plugins need not read every pod in the
 * cluster.
 */
import { createMemory } from './alike-pods.ts';
import type { ClusterView } from './framework.ts';
import type { NodeInfo } from './node-info.ts';
import type { AffinityTerm } from './pod-affinity.ts';
import { hasPodAffinity, type PodInfo } from './pod-info.ts';

const remember = createMemory<boolean>();

/**
 * Returns the nodes with a pod that one of this pod's terms selects, or whose terms select this pod.
 * Namespaces are ignored, so that the result for a node holds for all replicas, until the node changes.
 */
export function relatedNodes(pod: PodInfo, cluster: ClusterView): readonly NodeInfo[] {
  const hasTerms = hasPodAffinity(pod);
  if (!hasTerms && cluster.hasPodsWithAffinity?.() === false) return [];
  const nodes = hasTerms ? cluster.nodes : cluster.nodes.filter((node) => node.podsWithAffinity.length > 0);
  if (nodes.length === 0) return nodes;
  const isRelated = (node: NodeInfo) =>
    node.podsWithAffinity.some((other) => selects(other, pod)) ||
    (hasTerms && node.pods().some((other) => selects(pod, other)));
  return nodes.filter(remember([pod.pod.metadata.labels, pod.pod.spec.affinity], cluster, isRelated));
}

function selects(owner: PodInfo, { pod: { metadata } }: PodInfo): boolean {
  const matches = ({ selector }: AffinityTerm) => selector.matches(metadata.labels);
  return (
    owner.affinity.some(matches) ||
    owner.antiAffinity.some(matches) ||
    owner.preferredAffinity.some(({ term }) => matches(term)) ||
    owner.preferredAntiAffinity.some(({ term }) => matches(term))
  );
}
