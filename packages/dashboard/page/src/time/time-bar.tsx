import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useRef, useState } from 'preact/hooks';
import { moment } from '../api/moment.ts';
import { useStore } from '../api/store.ts';
import { useObjects } from '../api/use-objects.ts';
import { type EventObject, eventTime } from '../objects/events.tsx';
import { Button } from '../shell/button.tsx';
import { Changes } from './changes.tsx';
import { findMoment } from './find-moment.ts';
import { Saving } from './saving.tsx';

const SPANS_MIN = [5, 15, 30, 60] as const;
const KEY = 'kubelab-history-minutes';
const SETTLE_MS = 180;
/** Matches the event reasons that are marked on the time bar. */
const MARKED =
  /^(NodeNotReady|NodeReady|Killing|Scheduled|FailedScheduling|BackOff|TaintManagerEviction|ScalingReplicaSet|Starting)$/;

/** A timeline of the last few minutes. Dragging its handle back shows the cluster's earlier state, read from past etcd revisions. */
export function TimeBar() {
  const at = useStore(moment);
  const [minutes, setMinutes] = useState(() => Number(localStorage.getItem(KEY)) || 30);
  const [nowMs, setNow] = useState(Date.now());
  const [wantedMs, setWanted] = useState<number | undefined>();
  const [note, setNote] = useState('');
  const [isComparing, setComparing] = useState(false);
  const [isAsking, setAsking] = useState(false);
  const pending = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  const isPast = at !== undefined || wantedMs !== undefined;
  useEffect(() => {
    // The timeline is frozen while the past is shown.
    if (isPast) return undefined;
    const timer = setInterval(() => setNow(Date.now()), 5000);
    return () => clearInterval(timer);
  }, [isPast]);

  const spanMs = minutes * 60_000;
  const startMs = nowMs - spanMs;
  const shownMs = wantedMs ?? at?.timeMs ?? nowMs;

  const goTo = (timeMs: number) => {
    clearTimeout(pending.current);
    setNote('');
    setAsking(false);
    if (timeMs >= nowMs - 1000) {
      live();
      return;
    }
    setWanted(timeMs);
    pending.current = setTimeout(() => {
      findMoment(timeMs).then(
        ({ isOldest, ...found }) => {
          moment.set(found);
          setWanted(undefined);
          if (isOldest) setNote('etcd has no older history.');
        },
        (error: unknown) => {
          setNote(errorMessage(error));
          setWanted(undefined);
        },
      );
    }, SETTLE_MS);
  };
  const live = () => {
    clearTimeout(pending.current);
    setWanted(undefined);
    setNow(Date.now());
    setNote('');
    setComparing(false);
    setAsking(false);
    moment.set(undefined);
  };
  const answered = (done: string) => {
    if (done !== '') live();
    setAsking(false);
    setNote(done);
  };
  return (
    <footer class={`time${isPast ? ' is-past' : ''}`} aria-label="Time">
      {isComparing && at !== undefined && <Changes at={at} onClose={() => setComparing(false)} />}
      {isAsking && <Saving at={at} onClose={answered} />}
      {note !== '' && <p class="time-note">{note}</p>}
      <div class="time-row">
        <Button class={`time-live${isPast ? '' : ' is-on'}`} onClick={live} aria-pressed={!isPast}>
          <span class="lamp tone-ready" /> Live
        </Button>
        <div class="time-track">
          <Marks startMs={startMs} spanMs={spanMs} />
          <input
            type="range"
            aria-label="Point in time"
            aria-valuetext={isPast ? clock(shownMs) : 'now'}
            min={0}
            max={spanMs}
            step={1000}
            value={Math.max(0, shownMs - startMs)}
            onInput={(event) => goTo(startMs + Number(event.currentTarget.value))}
          />
        </div>
        <output class="time-shown">
          {isPast ? clock(shownMs) : 'now'}
          {at !== undefined && <small> revision {at.revision}</small>}
        </output>
        {at !== undefined && (
          <Button aria-expanded={isComparing} onClick={() => setComparing(!isComparing)}>
            Show changes since
          </Button>
        )}
        <Button
          aria-expanded={isAsking}
          disabled={wantedMs !== undefined}
          onClick={() => setAsking(!isAsking)}
        >
          {isPast ? 'Go back here' : 'Save'}
        </Button>
        <select
          class="field"
          aria-label="Time range"
          value={minutes}
          onChange={(event) => {
            const value = Number(event.currentTarget.value);
            localStorage.setItem(KEY, String(value));
            setMinutes(value);
          }}
        >
          {SPANS_MIN.map((each) => (
            <option key={each} value={each} selected={each === minutes}>
              {each} min
            </option>
          ))}
        </select>
      </div>
    </footer>
  );
}

export function clock(timeMs: number): string {
  return new Date(timeMs).toLocaleTimeString(undefined, { hour12: false });
}

const MARKS_MAX = 300;

/** Renders a mark on the time bar for each important cluster event. */
export function Marks({
  startMs,
  spanMs,
  recorded,
}: {
  startMs: number;
  spanMs: number;
  recorded?: readonly EventObject[];
}) {
  const { items } = useObjects<EventObject>(recorded === undefined ? '/api/v1/events' : undefined);
  const seen = useRef<readonly EventObject[]>([]);
  // The event markers on the time bar always come from the live cluster, even while the dashboard shows an earlier point in time.
  if (moment.value === undefined) seen.current = items;
  const marks = new Map<number, boolean>();
  for (const event of recorded ?? seen.current.slice(-MARKS_MAX * 4)) {
    const share = (Date.parse(eventTime(event)) - startMs) / spanMs;
    if (!MARKED.test(event.reason ?? '') || !(share >= 0 && share <= 1)) continue;
    const place = Math.round(share * MARKS_MAX);
    marks.set(place, marks.get(place) === true || event.type === 'Warning');
  }
  return (
    <div class="time-marks" aria-hidden="true">
      {[...marks].map(([place, isWarning]) => (
        <i
          key={place}
          class={isWarning ? 'is-warning' : ''}
          style={{ left: `${(place / MARKS_MAX) * 100}%` }}
        />
      ))}
    </div>
  );
}
