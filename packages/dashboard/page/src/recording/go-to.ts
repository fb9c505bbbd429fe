import type { Replay } from '@kubelab/inspect/recording';
import { moment } from '../api/moment.ts';

/** In a recording, an undefined moment means its end. */
export function goToTime(replay: Replay, wantedMs: number): void {
  const timeMs = Math.max(replay.startMs, wantedMs);
  moment.set(timeMs >= replay.endMs ? undefined : { revision: replay.revisionAt(timeMs), timeMs });
}

export function goToRevision(replay: Replay, wanted: number): void {
  const revision = Math.min(Math.max(replay.history.first, wanted), replay.history.last);
  moment.set({ revision, timeMs: replay.timeOf(revision) });
}
