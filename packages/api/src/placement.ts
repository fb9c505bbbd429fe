/** What the scheduler answers when the dashboard or `kubelab why` asks about a pod. It is kubelab's own. */

/** The ConfigMap that carries the questions and the answers. */
export const QUESTIONS = { namespace: 'kube-system', name: 'kube-scheduler' } as const;

/** The table of nodes and rules that the dashboard and `kubelab why` show. */
export interface PlacementTable {
  readonly pod: string;
  /** The time of the decision or, for a waiting pod, of the last attempt. */
  readonly time: string;
  /** Undefined while the pod waits. */
  readonly node?: string | undefined;
  /** True if the scheduler has not tried to schedule the pod. `time` is then the pod's creation time. */
  readonly isUntried?: boolean;
  readonly nodes: readonly PlacementRow[];
  /** For a waiting pod: what would have to change, in one sentence for each node. */
  readonly advice: readonly string[];
}

export interface PlacementRow {
  readonly name: string;
  /** The rules that reject the pod, each with its reasons; empty if the pod would fit. */
  readonly refusedBy: readonly { readonly rule: string; readonly reasons: readonly string[] }[];
  /** This node's weighted score from each score plugin, keyed by plugin name. */
  readonly scores?: Readonly<Record<string, number>> | undefined;
  readonly total?: number | undefined;
}
