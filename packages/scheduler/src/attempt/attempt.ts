import type { Profile } from '../core/framework.ts';
import type { QueuedPod } from '../core/queue.ts';
import type { AttemptResult } from '../shell/prometheus-metrics.ts';
import type { SchedulerState } from '../state.ts';

/** One attempt to schedule a pod, from when it leaves the queue until it is bound or back in the queue. */
export interface Attempt {
  readonly state: SchedulerState;
  readonly queued: QueuedPod;
  readonly profile: Profile;
  /** Aborted when this scheduler stops being the leader. */
  readonly signal: AbortSignal;
  /** When the attempt began: by the wall clock for traces, and by the monotonic clock for metrics. */
  readonly start: { readonly wallMs: number; readonly monotonicMs: number };
  /** The pods that the attempt has taken from the queue. They are requeued if it throws. */
  readonly taken: QueuedPod[];
}

/** Updates the metrics at the end of the scheduling cycle. */
export function countDecision(attempt: Attempt, result: AttemptResult): void {
  attempt.state.metrics?.decided?.(elapsedMs(attempt));
  // An attempt that has found a node ends with its binding.
  if (result !== 'scheduled') countAttempt(attempt, result);
}

/** Updates the metrics at the end of the attempt. */
export function countAttempt(attempt: Attempt, result: AttemptResult): void {
  attempt.state.metrics?.attempted(result, attempt.profile.schedulerName, elapsedMs(attempt));
}

function elapsedMs({ state, start }: Attempt): number {
  return state.deps.clock.monotonic() - start.monotonicMs;
}
