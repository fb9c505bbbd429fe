import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Replay, Version } from '@kubelab/inspect/recording';
import type { KubeObject } from '../api/live-list.ts';
import { moment, goToRevision, goToTime } from '../api/moment.ts';
import { useStore } from '../api/store.ts';
import { Button } from '../shell/button.tsx';
import { Changes } from '../time/changes.tsx';
import { clock, Marks } from '../time/time-bar.tsx';
import { faultText } from './about.tsx';

const TICK_MS = 100;

/** Renders a recording's timeline, with controls to play the whole run or to step from write to write. */
export function RecordedTimeBar({ replay }: { replay: Replay }) {
  const at = useStore(moment);
  const [isPlaying, setPlaying] = useState(false);
  const [isComparing, setComparing] = useState(false);
  const { startMs, endMs, history, recording } = replay;
  const { revision, timeMs } = at ?? { revision: history.last, timeMs: endMs };
  const spanMs = Math.max(1, endMs - startMs);
  useEffect(() => {
    if (!isPlaying) return undefined;
    if (moment.value === undefined) goToTime(replay, startMs);
    const timer = setInterval(() => {
      goToTime(replay, (moment.value?.timeMs ?? endMs) + TICK_MS);
      if (moment.value === undefined) setPlaying(false);
    }, TICK_MS);
    return () => clearInterval(timer);
  }, [isPlaying]);
  const writes = useMemo(() => replay.writes.filter((write) => !replay.isHeartbeat(write)), []);
  const marks = useMemo(() => {
    const events = writes
      .filter(({ kind }) => history.kinds[kind]?.kind === 'Event')
      .flatMap(({ object }) => object ?? []);
    return <Marks startMs={startMs} spanMs={spanMs} recorded={events as KubeObject[]} />;
  }, []);
  const step = (label: string, sign: string, to: Version | undefined) => (
    <Button
      aria-label={label}
      title={label}
      disabled={to === undefined}
      onClick={() => {
        setPlaying(false);
        goToRevision(replay, to?.revision ?? revision);
      }}
    >
      {sign}
    </Button>
  );
  return (
    <footer class="time is-past" aria-label="Time">
      {isComparing && at !== undefined && <Changes at={at} onClose={() => setComparing(false)} />}
      <div class="time-row">
        <Button class="is-main time-play" onClick={() => setPlaying(!isPlaying)}>
          {isPlaying ? 'Pause' : 'Play'}
        </Button>
        <div class="time-track">
          {marks}
          <div class="time-faults">
            {recording.faults
              .filter(({ atMs }) => atMs >= startMs)
              .map((fault) => (
                <button
                  key={fault.atMs}
                  type="button"
                  title={faultText(fault)}
                  aria-label={faultText(fault)}
                  style={{ left: `${((fault.atMs - startMs) / spanMs) * 100}%` }}
                  onClick={() => goToTime(replay, fault.atMs)}
                />
              ))}
          </div>
          <input
            type="range"
            aria-label="Point in time"
            aria-valuetext={clock(timeMs)}
            min={0}
            max={Math.ceil(spanMs / TICK_MS)}
            value={Math.ceil((timeMs - startMs) / TICK_MS)}
            onInput={(event) => goToTime(replay, startMs + Number(event.currentTarget.value) * TICK_MS)}
          />
        </div>
        <output class="time-shown">{clock(timeMs)}</output>
        <span class="time-steps">
          {step(
            'Previous write',
            '‹',
            writes.findLast((write) => write.revision < revision),
          )}
          <input
            class="field"
            type="number"
            aria-label="Revision"
            title="Revision"
            min={history.first}
            max={history.last}
            value={revision}
            onFocus={() => setPlaying(false)}
            onChange={(event) => goToRevision(replay, Math.round(Number(event.currentTarget.value)))}
          />
          {step(
            'Next write',
            '›',
            writes.find((write) => write.revision > revision),
          )}
        </span>
        <Button
          disabled={at === undefined}
          aria-expanded={isComparing}
          onClick={() => setComparing(!isComparing)}
        >
          Show changes since
        </Button>
        <Button disabled={at === undefined} onClick={() => goToTime(replay, endMs)}>
          End
        </Button>
      </div>
    </footer>
  );
}
