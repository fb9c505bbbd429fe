import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import {
  buildTrace,
  durationWords,
  extentOf,
  joinTraces,
  oneLine,
  type Row,
  rowsOf,
  summaryOf,
  type Trace,
  type TraceData,
  type TraceSubject,
} from '@kubelab/inspect/trace';
import { askJson } from '../api/http.ts';
import { moment } from '../api/moment.ts';
import { poll } from '../api/poll.ts';
import { useStore } from '../api/store.ts';
import { useShowMore } from '../shell/show-more.tsx';
import { link, route } from '../shell/route.ts';

const POLL_MS = 2000;
const ROWS_AT_ONCE = 1500;
const TICKS = [0, 0.25, 0.5, 0.75];

/** Renders a waterfall chart of the effects of an object's last change. */
export function TraceTab({ subject }: { readonly subject: TraceSubject }) {
  const { query } = useStore(route);
  const untilRevision = useStore(moment)?.revision;
  const revision = Number(query.get('revision')) || undefined;
  const { found, error } = useSteps(subject);
  const data = found?.data;
  const trace = useMemo(
    () => found && buildTrace(found.data, found.subject, { revision, untilRevision }),
    [found, revision, untilRevision],
  );
  const notes = trace?.notes ?? data?.missing ?? [];
  return (
    <section class="card block trace">
      {error !== undefined && <p class="notice is-bad">{error}</p>}
      {data === undefined && error === undefined && <p class="quiet">Loading …</p>}
      {data?.missing.length === 0 && trace === undefined && (
        <p class="quiet">No API server has this write in its trace buffer.</p>
      )}
      {trace !== undefined && (trace.isKnown || trace.spans.length > 1) && (
        <Waterfall trace={trace} isChosen={revision !== undefined} />
      )}
      {notes.map((note) => (
        <p key={note} class="quiet trace-note">
          {oneLine(note)}
        </p>
      ))}
    </section>
  );
}

function Waterfall({ trace, isChosen }: { readonly trace: Trace; readonly isChosen: boolean }) {
  const [hasPhases, setHasPhases] = useState(false);
  const { parts } = useStore(route);
  const rows = useMemo(() => rowsOf(trace, hasPhases), [trace, hasPhases]);
  const [shown, more] = useShowMore(rows, ROWS_AT_ONCE, 'steps');
  const extent = extentOf(trace);
  const follow = (revision?: number) => link(parts, { tab: 'trace', revision: revision?.toString() });
  return (
    <>
      <header class="trace-head">
        <h2>{summaryOf(trace)}</h2>
        {isChosen && <a href={follow()}>Back to the last change</a>}
        <label>
          <input type="checkbox" checked={hasPhases} onChange={() => setHasPhases(!hasPhases)} /> Show the
          phases of each write
        </label>
      </header>
      {trace.cause !== undefined && (
        <p class="quiet">
          Its own cause is <a href={follow(trace.cause.revision)}>revision {trace.cause.revision}</a>:{' '}
          {oneLine(trace.cause.text)}.
        </p>
      )}
      <ol class="waterfall">
        <li class="axis" aria-hidden="true">
          <span />
          <span class="track">
            {TICKS.map((part) => (
              <span key={part}>{durationWords(part * extent.lengthMs)}</span>
            ))}
          </span>
        </li>
        {shown.map((row) => (
          <Line key={`${row.span.id} ${row.branches === ''}`} row={row} extent={extent} follow={follow} />
        ))}
      </ol>
      {more}
    </>
  );
}

interface LineProps {
  readonly row: Row;
  readonly extent: ReturnType<typeof extentOf>;
  readonly follow: (revision: number) => string;
}

function Line({ row: { span, branches, remark }, extent, follow }: LineProps) {
  const percent = (ms: number) => `${(100 * ms) / (extent.lengthMs || 1)}%`;
  const [afterMs, tookMs] = [span.startMs - extent.startMs, span.endMs - span.startMs];
  const revision = span.step?.revision;
  const tone = span.error !== undefined ? 'failed' : span.inferred !== undefined ? 'inferred' : span.type;
  return (
    <li class={`is-${tone}`} style={{ '--depth': String(branches.length / 2) }}>
      <div class="step">
        <p>
          <b>{oneLine(span.actor)}</b> {oneLine(span.text)}{' '}
          {span.error !== undefined && <em>{oneLine(span.error)}</em>}
        </p>
        <small>
          <code>{span.file}</code>{' '}
          {revision !== undefined && (
            <a href={follow(revision)} title="Follow only this write">
              {remark}
            </a>
          )}
        </small>
      </div>
      <span class="track" title={`after ${durationWords(afterMs)}`}>
        <span class="bar" style={{ left: percent(afterMs), width: percent(tookMs) }} />
      </span>
      <span class="took">{durationWords(tookMs)}</span>
    </li>
  );
}

/**
 * Fetches all trace steps once, and then polls for new ones. Each result is returned with the version of the
 * object that was known before the request was sent. This guarantees that the steps include the write that
 * produced that version.
 */
function useSteps(subject: TraceSubject) {
  const newest = useRef(subject);
  newest.current = subject;
  const [found, setFound] = useState<{ readonly data: TraceData; readonly subject: TraceSubject }>();
  const [error, setError] = useState<string | undefined>();
  useEffect(() => {
    let data: TraceData | undefined;
    const read = async (signal: AbortSignal) => {
      const asked = newest.current;
      const query = data === undefined ? '' : `?since=${encodeURIComponent(data.cursor)}`;
      const answer = await askJson<TraceData>(`/traces${query}`, { signal });
      data = data === undefined ? answer : joinTraces(data, answer);
      setFound({ data, subject: asked });
      setError(undefined);
    };
    return poll(async (signal) => {
      if (data === undefined || !document.hidden)
        await read(signal).catch((why: unknown) => setError(errorMessage(why)));
      return POLL_MS;
    });
  }, []);
  return { found, error };
}
