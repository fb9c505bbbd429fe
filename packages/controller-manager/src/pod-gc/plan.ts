import {
  isMemberPod,
  isNodeReady,
  isPodTerminal,
  isTerminating,
  type Node,
  OUT_OF_SERVICE,
} from '@kubelab/api';
import { byCreation, type Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';

export interface GcView {
  readonly pods: readonly CachedPod[];
  readonly nodes: ReadonlyMap<string, Cached<Node>>;
  /** Nodes that pods refer to and that have been missing for the whole quarantine period. */
  readonly lostNodes: ReadonlySet<string>;
  readonly terminatedThreshold: number;
}

export interface Collectable {
  readonly pod: CachedPod;
  /** The disruption to report in the pod's status, or undefined if the pod terminated on its own. */
  readonly disruption: { readonly reason: string; readonly message: string } | undefined;
}

/**
 * Returns the pods that no kubelet will ever remove, without duplicates, in the order of upstream's four
 * checks.
 */
export function collectablePods({ pods, nodes, lostNodes, terminatedThreshold }: GcView): Collectable[] {
  const found = new Map<string, Collectable>();
  const add = (pod: CachedPod, disruption?: Collectable['disruption']) =>
    found.set(pod.metadata.uid, { pod, disruption });
  const terminated = pods.filter((pod) => isPodTerminal(pod) && !isTerminating(pod)).toSorted(byCreation);
  if (terminatedThreshold > 0) {
    for (const pod of terminated.slice(0, Math.max(0, terminated.length - terminatedThreshold))) add(pod);
  }
  for (const pod of pods) {
    // Never delete a pod that represents one of the lab's own processes, because the process runs even if its
    // Node does not exist.
    if (isMemberPod(pod)) continue;
    const node = nodes.get(pod.spec.nodeName ?? '');
    if (isTerminating(pod) && node !== undefined && isOutOfService(node)) add(pod);
    else if (lostNodes.has(pod.spec.nodeName ?? '')) {
      add(pod, { reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' });
    } else if (isTerminating(pod) && (pod.spec.nodeName ?? '') === '') add(pod);
  }
  return [...found.values()];
}

function isOutOfService(node: Cached<Node>): boolean {
  const isTainted = (node.spec.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE);
  return isTainted && !isNodeReady(node);
}
