import type { TraceStep } from '@kubelab/api/trace';

export interface Step extends TraceStep {
  /** The API server that recorded the step. */
  readonly server: string;
  /** The index and the term of its entry in etcd's Raft log. */
  readonly raft?: readonly [number, number] | undefined;
}

/** The answer to the dashboard's `GET /traces`: the steps of all API servers. With `?since=<cursor>` it has only newer ones. */
export interface TraceData {
  readonly steps: readonly Step[];
  /** Sentences that say which steps could not be read. */
  readonly missing: readonly string[];
  readonly cursor: string;
  readonly resets?: readonly Reset[] | undefined;
}

/** A reset writes directly to etcd, so only the revisions of its writes are known: from the first (exclusive) to the second (inclusive). */
export interface Reset {
  readonly atMs: number;
  readonly revisions: readonly [after: number, last: number];
}

/** More than the ring buffers of two API servers can hold. */
const STEPS_MAX = 50_000;

/** Merges a later response into an earlier one. */
export function joinTraces(older: TraceData, newer: TraceData): TraceData {
  if (newer.cursor === older.cursor) return { ...newer, steps: older.steps };
  const byId = new Map(
    [...older.steps, ...newer.steps].map((step) => [step.revision ?? JSON.stringify(step), step]),
  );
  return { ...newer, steps: [...byId.values()].slice(-STEPS_MAX) };
}
