import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { type Moment, moment } from '../api/moment.ts';
import { useStore } from '../api/store.ts';
import { CONTROL_LAB, useCan } from '../api/use-can.ts';
import { useObjectsAt } from '../api/use-objects.ts';
import { useMayControl } from '../board/faults.tsx';
import { type EventObject, eventTime } from '../objects/events.tsx';
import { Button } from '../shell/button.tsx';
import { Command } from '../shell/command.tsx';
import { Changes } from './changes.tsx';
import { findMoment, LIST_LEASES } from './find-moment.ts';
import { type Note, Saving } from './saving.tsx';

const SPANS_MIN = [5, 15, 30, 60] as const;
const KEY = 'kubelab-history-minutes';
const SETTLE_MS = 180;
/** Matches the event reasons that are marked on the time bar. */
const MARKED =
  /^(NodeNotReady|NodeReady|Killing|Scheduled|FailedScheduling|BackOff|TaintManagerEviction|ScalingReplicaSet|Starting)$/;

/**
 * A selector cannot name several values, but it can leave out the most frequent reasons that are not marked.
 */
const EVENTS = `/api/v1/events?fieldSelector=${['Pulling', 'Pulled', 'Created', 'Started', 'SuccessfulCreate', 'SuccessfulDelete'].map((reason) => `reason!%3D${reason}`).join()}`;
/** The marks are read after the view's own data. */
const MARKS_DELAY_MS = 1500;

/**
 * A timeline of the last few minutes. Dragging its handle back shows the cluster's earlier state, read from
 * past etcd revisions.
 */
export function TimeBar() {
  const at = useStore(moment);
  const mayLookBack = useCan(LIST_LEASES) === true;
  const maySave = useCan(CONTROL_LAB) === true;
  const canSaveNow = useMayControl();
  const [minutes, setMinutes] = useState<number>(
    () => SPANS_MIN.find((each) => String(each) === localStorage.getItem(KEY)) ?? 30,
  );
  const [endMs, setEnd] = useState(Date.now());
  /** The handle's position. `found` is set once its revision is known. */
  const [choice, setChoice] = useState<{ readonly timeMs: number; readonly found?: Moment }>();
  const [note, setNote] = useState<Note>();
  const [isComparing, setComparing] = useState(false);
  const [isAsking, setAsking] = useState(false);
  const [isBusy, setBusy] = useState(false);

  const [hasMarks, setMarks] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setMarks(true), MARKS_DELAY_MS);
    return () => clearTimeout(timer);
  }, []);

  const wantedMs = choice?.found === undefined ? choice?.timeMs : undefined;
  const isPast = at !== undefined || wantedMs !== undefined;
  useEffect(() => {
    // The timeline is frozen while the past is shown.
    if (isPast) return undefined;
    const timer = setInterval(() => setEnd(Date.now()), 5000);
    return () => clearInterval(timer);
  }, [isPast]);

  // A layout effect is cancelled before any response can arrive, so a late one never replaces a newer choice.
  useLayoutEffect(() => {
    if (wantedMs === undefined) return undefined;
    const stop = new AbortController();
    const lookUp = async () => {
      const { isOldest, ...found } = await findMoment(wantedMs, stop.signal);
      if (stop.signal.aborted) return;
      moment.set(found);
      setChoice({ timeMs: isOldest ? found.timeMs : wantedMs, found });
      if (isOldest) setNote({ text: 'etcd has no older history.' });
    };
    const fail = (error: unknown) => {
      if (stop.signal.aborted) return;
      setChoice(undefined);
      setNote({ text: `That moment cannot be shown: ${errorMessage(error)}` });
    };
    const timer = setTimeout(() => void lookUp().catch(fail), SETTLE_MS);
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [wantedMs]);

  const spanMs = minutes * 60_000;
  const handleMs = wantedMs ?? (choice?.found === at ? choice?.timeMs : undefined) ?? at?.timeMs ?? endMs;
  const shown = isPast ? clock(wantedMs ?? at?.timeMs ?? endMs) : 'now';
  const isFound = at !== undefined && wantedMs === undefined;

  const goBack = (agoMs: number) => {
    const nowMs = isPast && agoMs > 0 ? endMs : Date.now();
    setEnd(nowMs);
    setNote(undefined);
    setAsking(false);
    setChoice(agoMs > 0 ? { timeMs: nowMs - agoMs } : undefined);
    if (agoMs > 0) return;
    setComparing(false);
    moment.set(undefined);
  };
  const answered = (done?: Note) => {
    if (done !== undefined) goBack(0);
    setAsking(false);
    setNote(done);
  };
  // A user who loses the permission still needs the Live button to return to the present.
  if (!mayLookBack && !isPast) return null;
  return (
    <footer class={`time${isPast ? ' is-past' : ''}`} aria-label="Time">
      {isComparing && isFound && <Changes at={at} onClose={() => setComparing(false)} />}
      {isAsking && <Saving at={at} isBusy={isBusy} onBusy={setBusy} onClose={answered} />}
      {note !== undefined && (
        <div class="time-note" role="status">
          <p>{note.text}</p>
          {note.command !== undefined && <Command text={note.command} />}
          <Button class="is-quiet" onClick={() => setNote(undefined)} aria-label="Close the note">
            ✕
          </Button>
        </div>
      )}
      {/* Every control keeps its width, so that the track does not change during a drag. */}
      <div class="time-row">
        <Button
          class={`time-live${isPast ? '' : ' is-on'}`}
          disabled={isBusy}
          onClick={() => goBack(0)}
          aria-pressed={!isPast}
        >
          <span class="lamp tone-ready" /> Live
        </Button>
        <div class="time-track">
          {hasMarks && <Marks startMs={endMs - spanMs} spanMs={spanMs} />}
          <input
            type="range"
            aria-label="Point in time"
            aria-valuetext={shown}
            disabled={isBusy}
            min={0}
            max={spanMs}
            step={1000}
            value={Math.max(0, spanMs - (endMs - handleMs))}
            onInput={(event) => goBack(spanMs - Number(event.currentTarget.value))}
          />
        </div>
        <output class="time-shown">
          {shown}
          {isFound ? <small> revision {at.revision}</small> : isPast && <span> searching …</span>}
        </output>
        <Button
          class="time-compare"
          aria-expanded={isComparing}
          disabled={!isFound}
          onClick={() => setComparing(!isComparing)}
        >
          Show changes since
        </Button>
        {maySave && (
          <Button
            class="time-save"
            aria-expanded={isAsking}
            disabled={wantedMs !== undefined || isBusy || !canSaveNow}
            onClick={() => setAsking(!isAsking)}
          >
            {isPast ? 'Go back here' : 'Save'}
          </Button>
        )}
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
  // The marks always come from the live cluster, even while the dashboard shows an earlier point in time.
  const { items } = useObjectsAt<EventObject>(recorded === undefined ? EVENTS : undefined, undefined);
  const marks = new Map<number, boolean>();
  for (const event of recorded ?? items) {
    if (!MARKED.test(event.reason ?? '')) continue;
    const share = (Date.parse(eventTime(event)) - startMs) / spanMs;
    if (!(share >= 0 && share <= 1)) continue;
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
