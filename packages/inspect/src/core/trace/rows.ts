/** Lays out a trace as rows, for the terminal and the dashboard. */
import { plainText } from '../plain-text.ts';
import type { Span, Trace } from './build.ts';
import { timeWords } from './words.ts';

export interface Row {
  readonly span: Span;
  /** The tree lines drawn to the left of the span, such as `│ ├ `. */
  readonly branches: string;
  /** Additional information about the span. */
  readonly remark: string;
}

/**
 * The maximum indentation depth. A rollout is a long chain of causes, so deeper rows continue at the left
 * margin.
 */
const DEPTH_MAX = 10;
const PHASES = ['admission', 'commit', 'watch'];
const INFERENCES = {
  owner: 'attached by its owner reference',
  watch: "attached by its writer's last watch event",
  object: 'attached as a write to the same object',
} as const;

/**
 * Converts a trace to rows. The admission, commit and watch phases are shown for every write if `hasPhases`
 * is set, and otherwise only for the root.
 */
export function rowsOf({ spans }: Trace, hasPhases: boolean): Row[] {
  const [root] = spans;
  if (root === undefined) return [];
  const shown = spans.filter(({ type, parent }) => hasPhases || parent === root.id || !PHASES.includes(type));
  const children = Map.groupBy(shown, ({ parent }) => parent);
  const rows: Row[] = [];
  const tops = [root];
  const addBelow = ({ id }: Span, indent: string) => {
    const own = (children.get(id) ?? []).toSorted((a, b) => rankOf(a) - rankOf(b));
    for (const span of own) {
      const isLast = span === own.at(-1);
      const isCut = indent.length >= 2 * DEPTH_MAX && children.has(span.id);
      rows.push({
        span,
        branches: `${indent}${isLast ? '└ ' : '├ '}`,
        remark: remarkOf(span, isCut ? 'continued below' : undefined),
      });
      if (isCut) tops.push(span);
      else addBelow(span, `${indent}${isLast ? '  ' : '│ '}`);
    }
  };
  for (const span of tops) {
    rows.push({ span, branches: '', remark: remarkOf(span, span === root ? undefined : 'continued') });
    addBelow(span, '');
  }
  return rows;
}

/**
 * Sorts admission and commit spans before other spans. A watch event is therefore shown after the commit,
 * even if it arrived before etcd's response.
 */
function rankOf({ type }: Span): number {
  return type === 'admission' || type === 'commit' ? 0 : 1;
}

function remarkOf({ step, inferred }: Span, more: string | undefined): string {
  const { revision, raft } = step ?? {};
  return [
    revision && `revision ${revision}`,
    raft && `Raft ${raft[0]}`,
    inferred && INFERENCES[inferred],
    more,
  ]
    .filter(Boolean)
    .join(', ');
}

export function durationWords(ms: number): string {
  if (ms < 999.5) return `${ms.toFixed(ms < 9.95 ? 1 : 0)} ms`;
  return ms < 600_000 ? `${(ms / 1000).toFixed(ms < 99_995 ? 2 : 0)} s` : `${Math.round(ms / 60_000)} min`;
}

/** Returns the trace's start time and its duration up to the end of the last step. */
export function extentOf({ spans }: Trace): { readonly startMs: number; readonly lengthMs: number } {
  const startMs = spans[0]?.startMs ?? 0;
  return { startMs, lengthMs: spans.reduce((most, { endMs }) => Math.max(most, endMs - startMs), 0) };
}

function effectCount({ spans }: Trace): number {
  return spans.filter(({ type, step }) => type === 'write' && step?.revision !== undefined).length - 1;
}

/**
 * If the write had no effects, adds a hint about the previous change, which is often the one that the user is
 * looking for.
 */
export function notesWithHint(trace: Trace): readonly string[] {
  const { notes, previous } = trace;
  if (previous === undefined || effectCount(trace) > 0) return notes;
  return [...notes, `To trace the previous change of this object, add --revision ${previous}.`];
}

export function summaryOf(trace: Trace): string {
  const count = effectCount(trace);
  const { startMs, lengthMs } = extentOf(trace);
  const when = trace.isKnown ? ` of ${timeWords(startMs)}` : '';
  const effects =
    count === 0
      ? 'no other write'
      : `${count} ${count === 1 ? 'write' : 'writes'} within ${durationWords(lengthMs)}`;
  return `Revision ${trace.revision}${when} has caused ${effects}.`;
}

/**
 * Collapses whitespace and replaces control characters. Names and errors are user-supplied, so they must not
 * be able to move the terminal's cursor or start a new line.
 */
export function oneLine(text: string): string {
  return plainText(text.replace(/\s+/g, ' '));
}

/**
 * Formats the trace as a tree for a terminal. `isWide` adds the phases of every write and the source files.
 */
export function renderTrace(trace: Trace, isWide: boolean): string {
  const { startMs } = extentOf(trace);
  const lines = rowsOf(trace, isWide).map(({ span, branches, remark }) => {
    const times = [span.startMs - startMs, span.endMs - span.startMs].map((ms) =>
      durationWords(ms).padStart(8),
    );
    const words = [
      `${span.actor} ${span.text}`,
      span.error && `✗ ${span.error}`,
      remark && `(${remark})`,
      isWide && `[${span.file}]`,
    ];
    return `${times.join(' ')}  ${branches}${oneLine(words.filter(Boolean).join(' '))}`;
  });
  const { cause } = trace;
  const notes = notesWithHint(trace);
  const head =
    cause === undefined ? [] : [oneLine(`Its own cause is revision ${cause.revision}: ${cause.text}.`)];
  const foot = notes.length === 0 ? [] : ['', ...notes.map(oneLine)];
  return [summaryOf(trace), ...head, '', '   AFTER     TOOK  STEP', ...lines, ...foot, ''].join('\n');
}
