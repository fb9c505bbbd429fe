import { type MarkedNode, stoppingPatch } from '@kubelab/lab/plan';

export interface WatchedNode extends MarkedNode {
  readonly status?: {
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly lastTransitionTime?: string;
    }[];
  };
}

/**
 * `kubelab stop` gives a node 20 s to shut down. If it is still Ready after this time, the command was
 * interrupted or the node is back.
 */
const SHUTDOWN_MS_MAX = 30_000;

/**
 * Decides when the taint that `kubelab stop` adds is no longer needed. A kubelet cannot remove it, because it
 * may not change taints.
 */
export class StoppingNodes {
  /**
   * For each tainted node: when the taint was first seen, and the Ready condition's transition time at that
   * moment.
   */
  #seen = new Map<string, { readonly transition: string | undefined; readonly sinceMs: number }>();
  /** Whether a tainted node is Ready, so that the passing of time alone can change the result of `back`. */
  isWaiting = false;

  /** Reports whether the node has the taint, or had it in the last list. */
  concerns(node: WatchedNode): boolean {
    return this.#seen.has(node.metadata.name) || stoppingPatch(node, false) !== undefined;
  }

  /** Takes the current list of nodes, and returns those whose taint should be removed. */
  back(nodes: readonly WatchedNode[], nowMs: number): WatchedNode[] {
    const tainted = nodes
      .filter((node) => stoppingPatch(node, false) !== undefined)
      .map((node) => {
        const ready = node.status?.conditions?.find(({ type }) => type === 'Ready');
        const transition = ready?.lastTransitionTime;
        const first = this.#seen.get(node.metadata.name) ?? { transition, sinceMs: nowMs };
        const isOver = transition !== first.transition || nowMs - first.sinceMs >= SHUTDOWN_MS_MAX;
        return { node, first, isReady: ready?.status === 'True', isOver };
      });
    const back = tainted.filter(({ isReady, isOver }) => isReady && isOver).map(({ node }) => node);
    this.#seen = new Map(tainted.map(({ node, first }) => [node.metadata.name, first]));
    this.isWaiting = tainted.some(({ isReady }) => isReady);
    return back;
  }
}
