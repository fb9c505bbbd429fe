import { obstacle } from '@kubelab/inspect/obstacle';
import { useMemo } from 'preact/hooks';
import { lastNodeFault, type Replay, stopwatchAfter } from '@kubelab/inspect/recording';
import { moment } from '../api/moment.ts';
import { useStore } from '../api/store.ts';
import { StopwatchCard } from '../board/stopwatch-card.tsx';

/** The stopwatch of the last node fault, at the selected point in time. */
export function RecordedStopwatch({ replay }: { replay: Replay }) {
  const nowMs = useStore(moment)?.timeMs ?? replay.endMs;
  const fault = lastNodeFault(replay, nowMs);
  const states = useMemo(() => fault && stopwatchAfter(replay, fault), [fault]);
  const watch = states?.findLast(({ fromMs }) => fromMs <= nowMs)?.watch;
  if (watch === undefined) return null;
  return (
    <StopwatchCard watch={watch} nowMs={nowMs} hindrance={obstacle(replay.membersAt(nowMs), watch.member)} />
  );
}
