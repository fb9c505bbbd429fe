import { attempt } from '@kubelab/component-base/errors';
import { obstacle } from '@kubelab/inspect/obstacle';
import { lastNodeFault, type Replay, stopwatchAfter } from '@kubelab/inspect/recording';
import { formatTook, NO_FAILOVER, type Timing } from '@kubelab/inspect/stopwatch';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { lab, timings } from '../api/lab.ts';
import { moment } from '../api/moment.ts';
import { Store, useStore } from '../api/store.ts';
import { Button } from '../shell/button.tsx';

const TICK_MS = 80;
/** Between two responses the time is extrapolated, but only this far. */
const AHEAD_MS_MAX = 2000;
const KEY = 'kubelab-closed-stopwatches';

/** The IDs of the stopwatches that the user has closed. Accessing localStorage may throw in a recording. */
const closed = new Store<readonly string[]>(attempt(() => localStorage.getItem(KEY))?.split(' ') ?? []);

function dismissStopwatch(only: string): void {
  const ids = timings.value.list.map(({ id }) => id);
  closed.set(ids.filter((id) => id === only || closed.value.includes(id)));
  attempt(() => localStorage.setItem(KEY, closed.value.join(' ')));
}

/**
 * Shows the lab's stopwatch for the latest fault, and for earlier ones from which the cluster is still
 * recovering.
 */
export function Stopwatches() {
  const { list, readMs } = useStore(timings);
  const [hidden, isKnown] = [useStore(closed), useStore(lab)?.error === undefined];
  const shown = list.filter(
    (timing) => (!timing.isOver || timing === list.at(-1)) && !hidden.includes(timing.id),
  );

  const [nowMs, setNow] = useState(() => performance.now());
  const isTicking = isKnown && shown.some(({ isOver }) => !isOver);
  useEffect(() => {
    if (!isTicking) return undefined;
    const timer = setInterval(() => setNow(performance.now()), TICK_MS);
    return () => clearInterval(timer);
  }, [isTicking]);

  const elapsed = ({ elapsedMs }: Timing) => elapsedMs + Math.min(Math.max(0, nowMs - readMs), AHEAD_MS_MAX);
  return (
    <>
      {shown.toReversed().map((timing) => (
        <StopwatchCard
          key={timing.id}
          timing={{
            ...timing,
            elapsedMs: elapsed(timing),
            note: isKnown || timing.isOver ? timing.note : 'The stopwatch cannot be read at the moment.',
          }}
          onDismiss={() => dismissStopwatch(timing.id)}
        />
      ))}
    </>
  );
}

/** Shows the stages of recovery from a fault, with their times on a common scale. */
function StopwatchCard({ timing, onDismiss }: { timing: Omit<Timing, 'id'>; onDismiss?: () => void }) {
  const { isOver, note, imageWait, gracePeriod } = timing;
  const stages = timing.stages.filter(({ isSkipped }) => isSkipped !== true);
  const last = Math.max(0, ...stages.map(({ tookMs }) => tookMs ?? 0));
  const totalMs = isOver ? last : Math.max(last, timing.elapsedMs);
  const now = stages.find(({ tookMs }) => tookMs === undefined);
  return (
    <section class={`watch card${isOver ? ' is-over' : ''}`} aria-label="Stopwatch" data-over={isOver}>
      <header class="watch-head">
        <h2 class="watch-title">
          {timing.member} {timing.what}
        </h2>
        {onDismiss !== undefined && (
          <Button class="is-quiet" onClick={onDismiss} aria-label="Close the stopwatch">
            ✕
          </Button>
        )}
      </header>
      {isOver && stages.length === 0 ? (
        <p class="label">{note ?? NO_FAILOVER}</p>
      ) : isOver && now !== undefined ? (
        <p class="label">{note ?? 'The stopwatch stopped before all stages had finished.'}</p>
      ) : (
        <p class="watch-time">
          {(totalMs / 1000).toFixed(1)}
          <small>s</small>
        </p>
      )}
      {!isOver && note !== undefined && <p class="watch-hindrance">{note}</p>}
      <ol>
        {stages.map((stage) => (
          <li
            key={stage.id}
            class={`stage${stage.tookMs === undefined ? '' : ' is-done'}${stage === now ? ' is-now' : ''}`}
            data-stage={stage.id}
            style={{ '--share': String((stage.tookMs ?? 0) / Math.max(totalMs, 1)) }}
          >
            <span>
              {stage.title}
              {stage.detail !== undefined && stage.tookMs === undefined && ` (${stage.detail})`}
            </span>
            <time>{stage.tookMs === undefined ? '' : formatTook(stage.tookMs)}</time>
            <i />
            {stage.id === 'running' && !isOver && imageWait !== undefined && (
              <small class="image-wait">Waiting for an image on {imageWait}</small>
            )}
          </li>
        ))}
      </ol>
      {gracePeriod !== undefined && <p class="grace-period">{gracePeriod}.</p>}
    </section>
  );
}

/** Shows the stopwatch for the last node fault, as of the selected point in time. */
export function RecordedStopwatch({ replay }: { replay: Replay }) {
  const nowMs = useStore(moment)?.timeMs ?? replay.endMs;
  const fault = lastNodeFault(replay, nowMs);
  const states = useMemo(() => fault && stopwatchAfter(replay, fault), [fault]);
  const watch = states?.findLast(({ fromMs }) => fromMs <= nowMs)?.watch;
  if (watch === undefined) return null;

  const note = watch.isOver ? undefined : obstacle(replay.membersAt(nowMs), watch.member);
  return <StopwatchCard timing={{ ...watch, elapsedMs: nowMs - watch.startMs, note }} />;
}
