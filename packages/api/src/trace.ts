/**
 * The trace data that components send to an API server to explain their writes, and what the server records
 * (docs/trace.md).
 */

/** The name of the request header that contains a `TraceNote` as JSON. */
export const TRACE_HEADER = 'kubelab-trace';
/**
 * GET returns the trace steps that the API server has recorded. POST accepts a list of `TraceNote`s for work
 * that did not result in a write.
 */
export const TRACES_PATH = '/debug/traces';

export const TRACE_LIMITS = {
  noteCharacters: 4096,
  causes: 8,
  work: 12,
  textCharacters: 160,
  notes: 100,
} as const;

/** A write that a component has seen through its watch. All times are wall-clock times. */
export interface Cause {
  readonly revision: number;
  readonly seenMs?: number | undefined;
}

/** An action of a component other than an API write, such as starting a container. */
export interface Work {
  /** The type of work, such as `choice` (choosing a node), `sandbox`, `image` or `container`. */
  readonly what: string;
  /** The name of the chosen node, the image or the container, depending on `what`. */
  readonly detail?: string | undefined;
  readonly startMs: number;
  readonly endMs: number;
  readonly error?: string | undefined;
}

export interface TraceNote {
  /** The self-reported name of the controller or component. */
  readonly by: string;
  readonly causes: readonly Cause[];
  readonly work?: readonly Work[] | undefined;
  /**
   * `node` is where the work was done, and `service` is the Service that the work concerns. Both are set only
   * in a note that is sent with a POST.
   */
  readonly node?: string | undefined;
  readonly service?: { readonly namespace: string; readonly name: string } | undefined;
}

/**
 * One entry of a server's ring buffer: a write, a rejected write, a posted note, or a custom resource that
 * was sent to a watch.
 */
export interface TraceStep {
  /**
   * `create`, `update` or `delete` for a write to etcd. Otherwise `report`, `watch`, or the verb of a
   * rejected request.
   */
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly kind: string;
  readonly subresource?: string | undefined;
  readonly namespace?: string | undefined;
  readonly name: string;
  /** The authenticated user, and the first word of the `User-Agent`. */
  readonly user: string;
  readonly agent?: string | undefined;
  /**
   * `atMs` is when the request arrived. `admitMs` is how long the request took to reach etcd, and `storeMs`
   * is how long etcd took.
   */
  readonly atMs: number;
  readonly admitMs?: number | undefined;
  readonly storeMs?: number | undefined;
  /** Absent if nothing was written. */
  readonly revision?: number | undefined;
  /** The revision of the version that was replaced. */
  readonly previous?: number | undefined;
  readonly uid?: string | undefined;
  readonly generation?: number | undefined;
  /** The uid of the object's controller, or else of its first owner. */
  readonly owner?: string | undefined;
  /**
   * The kind of change. `mark`: the write began a deletion. `finalizers`: it changed the finalizers but not
   * the generation. `metadata`: it changed labels or annotations, but not the desired state. `status`: it
   * changed only the status of a custom resource that has no status subresource. `progress`: it updated a
   * Node's list of image pulls.
   */
  readonly change?: 'mark' | 'finalizers' | 'metadata' | 'status' | 'progress' | undefined;
  /** A few words about the new state, such as `2 of 3 ready`. */
  readonly state?: string | undefined;
  /** For a `watch` step, the revision of the object that was sent to the watcher. */
  readonly sent?: number | undefined;
  readonly refusal?: string | undefined;
  readonly note?: TraceNote | undefined;
}

/** The response to `GET /debug/traces?since=<cursor>`. */
export interface TraceRingPart {
  readonly steps: readonly TraceStep[];
  readonly cursor: string;
  /** The number of steps that were omitted because the user is not allowed to see them. */
  readonly hiddenCount: number;
}
