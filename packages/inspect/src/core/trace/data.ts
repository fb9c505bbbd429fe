import type { TraceStep } from '@kubelab/api/trace';

export interface Step extends TraceStep {
  /** The API server that recorded the step. */
  readonly server: string;
  /** The index and term of this step's entry in etcd's Raft log. */
  readonly raft?: readonly [number, number] | undefined;
}

/**
 * The response to the dashboard's `GET /traces`: the steps recorded by all API servers. With
 * `?since=<cursor>`, only newer steps are returned.
 */
export interface TraceData {
  readonly steps: readonly Step[];
  /** Messages that describe which steps could not be read. */
  readonly missing: readonly string[];
  readonly cursor: string;
  readonly resets?: readonly Reset[] | undefined;
}

/**
 * A reset of the lab. It writes directly to etcd, so only the range of its revisions is known: `after` is
 * exclusive, `last` is inclusive.
 */
export interface Reset {
  readonly atMs: number;
  readonly revisions: readonly [after: number, last: number];
}

/** The maximum number of steps to retain. It is more than the ring buffers of two API servers can hold. */
const STEPS_MAX = 50_000;

/** Merges a later response into an earlier one. */
export function joinTraces(older: TraceData, newer: TraceData): TraceData {
  if (newer.cursor === older.cursor) return { ...newer, steps: older.steps };
  const byId = new Map(
    [...older.steps, ...newer.steps].map((step) => [step.revision ?? JSON.stringify(step), step]),
  );
  return { ...newer, steps: [...byId.values()].slice(-STEPS_MAX) };
}
