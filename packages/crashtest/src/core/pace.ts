/**
 * Timings measured in the operator's baseline (fault-free) runs. They determine how long to wait for the
 * operator.
 */
import { type Ignores, relevantFields } from './fields.ts';
import { actionOf, type Change, type Run } from './run.ts';

export interface Pace {
  /** The longest time that the operator took to react to a change. */
  readonly reactionMs: number;
  /** The longest time without a change while the workload ran. */
  readonly pauseMs: number;
  /** Whether the operator keeps updating timestamps. If so, such updates do not count as activity. */
  readonly hasHeartbeats: boolean;
}

export const UNKNOWN_PACE: Pace = { reactionMs: 0, pauseMs: 0, hasHeartbeats: true };

/** Reports whether a change means that the cluster has not settled yet. */
export function isActivity(change: Change, ignores: Ignores, { hasHeartbeats }: Pace): boolean {
  if (ignores(change.object.kind ?? '', '')) return false;
  if (actionOf(change) !== 'update' || relevantFields(change, ignores).length > 0) return true;
  return !hasHeartbeats && change.object.kind !== 'Node';
}

export function learnPace(runs: readonly Run[], ignores: Ignores): Pace {
  let [reactionMs, pauseMs, hasHeartbeats] = [0, 0, false];
  for (const { changes, writes, workloadMs } of runs) {
    const own = new Set(writes.map(({ change }) => change));
    let [lastMs, endMs] = workloadMs;
    for (const change of changes.filter(({ atMs }) => atMs >= workloadMs[0])) {
      if (!isActivity(change, ignores, UNKNOWN_PACE)) {
        hasHeartbeats ||= change.object.kind !== 'Node';
        continue;
      }
      if (own.has(change)) reactionMs = Math.max(reactionMs, change.atMs - lastMs);
      pauseMs = Math.max(pauseMs, Math.min(change.atMs, endMs) - lastMs);
      lastMs = change.atMs;
    }
    pauseMs = Math.max(pauseMs, endMs - lastMs);
  }
  return { reactionMs, pauseMs, hasHeartbeats };
}
