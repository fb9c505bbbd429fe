/** Builds the trace of one write from the steps of all API servers, for `kubelab trace` and the dashboard. */
import type { Reset, Step, TraceData } from './data.ts';
import { STEP_FILES } from './files.ts';
import { joinRemovals } from './removals.ts';
import { actorOf, objectWords, timeWords, workWords, writeWords } from './words.ts';
import { type Inference, type TraceSubject, UNKNOWN, type Write, Writes } from './writes.ts';

/** One line of a trace. Times are wall-clock times. */
export interface Span {
  /** The span's id, which stays the same when the trace is rebuilt. */
  readonly id: string;
  readonly parent: string | undefined;
  /** `admission`, `commit` and `watch` are phases of their parent write. */
  readonly type: 'write' | 'work' | 'admission' | 'commit' | 'watch';
  readonly actor: string;
  readonly text: string;
  readonly file: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly error?: string | undefined;
  readonly inferred?: Inference | undefined;
  /** Only set if the span represents a write. */
  readonly step?: Step | undefined;
}

export interface Trace {
  /** The revision of the traced write. */
  readonly revision: number;
  /** False if nothing is known about the traced write except its revision. */
  readonly isKnown: boolean;
  /** The write that caused the traced one. */
  readonly cause?: { readonly revision: number; readonly text: string } | undefined;
  /** The revision of the previous change to the same object. */
  readonly previous?: number | undefined;
  /** The first span is the root, and every other span comes after its parent. */
  readonly spans: readonly Span[];
  /** Notes for the user about what is missing from the trace. */
  readonly notes: readonly string[];
}

export interface TraceChoice {
  /** The revision of the write to trace. By default, the latest change is traced. */
  readonly revision?: number | undefined;
  /** Trace the latest change that was made at or before this revision. */
  readonly untilRevision?: number | undefined;
}

/** Builds the trace of the chosen write. Returns undefined if no such write is known. */
export function buildTrace(
  { steps: recorded, missing, resets = [] }: TraceData,
  subject: TraceSubject,
  choice: TraceChoice = {},
): Trace | undefined {
  const { steps, revisionOf } = joinRemovals(recorded);
  const writes = new Writes(steps, subject, resets);
  const root =
    choice.revision === undefined
      ? writes.lastChange(subject, choice.untilRevision ?? Infinity)
      : writes.at(revisionOf(choice.revision));
  if (root === undefined) return undefined;

  // Causes are older than their effects, so one pass in revision order is enough. A step is placed under its
  // first cause.
  const members = new Map<number, Write>([[root.revision, root]]);
  const effects: (readonly [Step, Write])[] = [];
  for (const step of [...writes.all, ...steps.filter(({ revision }) => revision === undefined)]) {
    const cause = members.get(writes.causesOf(step).find((revision) => members.has(revision)) ?? 0);
    if (cause === undefined) continue;
    effects.push([step, cause]);
    if (step.revision !== undefined) members.set(step.revision, step as Write);
  }

  const isKnown = root.verb !== UNKNOWN;
  const later = spansOfEffects(effects, writes);
  const firstMs = later.reduce((least, { startMs }) => Math.min(least, startMs), later[0]?.startMs ?? 0);
  const spans = [
    ...(isKnown
      ? spansOfWrite(root, idOf(root), undefined)
      : [unknownSpan(root, firstMs, writes.resetOf(root))]),
    ...later,
  ];
  const cause = writes.at(writes.causesOf(root)[0] ?? 0);
  return {
    revision: root.revision,
    isKnown,
    cause: cause && {
      revision: cause.revision,
      text:
        cause.verb === UNKNOWN
          ? // The objects that an API server creates at its start share a revision.
            `a write of ${objectWords(cause.revision === root.previous ? root : cause)}`
          : `${actorOf(cause)} ${writeWords(cause).text}`,
    },
    previous: writes.lastChange(root, root.revision - 1)?.revision,
    spans: inOrderOfTime(spans),
    notes: [
      ...missing,
      ...notesOf(root, [...members.values()], writes, missing.length === 0),
      ...deletionNotes(root, subject, writes, resets),
    ],
  };
}

function spansOfEffects(effects: readonly (readonly [Step, Write])[], writes: Writes): Span[] {
  const spans = new Map<string, Span>();
  // Add each span only once. Duplicates occur because all writes of one reconcile refer to the same watch
  // event, and because a component reports its work again after a rejected write.
  const add = (span: Span) => spans.has(span.id) || spans.set(span.id, span);
  const refusalCounts = new Map<string, number>();
  for (const [step, cause] of effects) {
    const parent = idOf(cause);
    const actor = actorOf(step);
    const seenMs = writes.seenMs(step, cause.revision);
    if (seenMs !== undefined) {
      const startMs = cause.verb === UNKNOWN ? seenMs : Math.min(endOf(cause), seenMs);
      const text = 'receives it through its watch';
      add({
        id: `${parent} watch ${actor}`,
        parent,
        type: 'watch',
        actor,
        text,
        file: STEP_FILES.watch,
        startMs,
        endMs: seenMs,
      });
    }
    for (const work of step.note?.work ?? []) {
      const { startMs, endMs, error } = work;
      const words = workWords(step, work);
      add({
        id: `${parent} ${actor} ${startMs} ${words.text}`,
        parent,
        type: 'work',
        actor,
        ...words,
        startMs,
        endMs,
        error,
      });
    }
    if (step.verb === 'report') continue;
    // A controller retries a rejected request indefinitely, so only the first attempt is shown.
    const id =
      step.refusal === undefined ? idOf(step) : `${parent} ${actor} ${writeWords(step).text} ${step.refusal}`;
    if (step.refusal !== undefined) refusalCounts.set(id, (refusalCounts.get(id) ?? 0) + 1);
    for (const span of spansOfWrite(step, id, parent, writes.inferenceOf(step))) add(span);
  }
  return [...spans.values()].map((span) => {
    const count = refusalCounts.get(span.id) ?? 1;
    return count === 1 ? span : { ...span, error: `${span.error}, ${count} times` };
  });
}

function spansOfWrite(step: Step, id: string, parent: string | undefined, inferred?: Inference): Span[] {
  const { atMs, admitMs = 0, server, raft, refusal } = step;
  const endMs = endOf(step);
  const error = refusal === undefined ? undefined : `refused: ${refusal}`;
  const write: Span = {
    id,
    parent,
    type: 'write',
    actor: actorOf(step),
    ...writeWords(step),
    startMs: atMs,
    endMs,
    error,
    inferred,
    step,
  };
  if (refusal !== undefined) return [write];
  const askedMs = atMs + admitMs;
  const admission = {
    actor: server,
    text: 'takes the request through authorization, admission and validation',
    file: STEP_FILES.admission,
  };
  const commit =
    raft === undefined
      ? { text: `commits revision ${step.revision}`, file: STEP_FILES.store }
      : {
          text: `commits Raft index ${raft[0]} of term ${raft[1]} as revision ${step.revision}`,
          file: STEP_FILES.commit,
        };
  return [
    write,
    { id: `${id} admission`, parent: id, type: 'admission', ...admission, startMs: atMs, endMs: askedMs },
    { id: `${id} commit`, parent: id, type: 'commit', actor: 'etcd', ...commit, startMs: askedMs, endMs },
  ];
}

function unknownSpan(step: Write, atMs: number, reset: Reset | undefined): Span {
  const words = {
    actor: reset === undefined ? 'somebody' : 'a reset',
    text: `wrote ${objectWords(step)}`,
    file: STEP_FILES.unknown,
  };
  return { id: idOf(step), parent: undefined, type: 'write', ...words, startMs: atMs, endMs: atMs, step };
}

/**
 * Sorts spans by start time. Clocks can differ between machines and only have millisecond resolution, so each
 * span is adjusted to start no earlier than its parent.
 */
function inOrderOfTime(spans: readonly Span[]): Span[] {
  const starts = new Map<string | undefined, number>();
  return spans
    .map((span) => {
      const startMs = Math.max(span.startMs, starts.get(span.parent) ?? 0);
      starts.set(span.id, startMs);
      return { ...span, startMs, endMs: Math.max(span.endMs, startMs) };
    })
    .toSorted((a, b) => a.startMs - b.startMs);
}

function notesOf(root: Write, members: readonly Write[], writes: Writes, isComplete: boolean): string[] {
  const notes: string[] = [];
  const why =
    'An API server keeps only its newest steps, loses them when it restarts, ' +
    'and has none for its own writes or for direct writes to etcd, such as those of a reset';
  const reset = writes.resetOf(root);
  if (reset !== undefined)
    notes.push(
      `The reset at ${timeWords(reset.atMs)} wrote ${objectWords(root)} (revision ${root.revision}). ` +
        'A reset writes directly to etcd, so there is no API request to trace.',
    );
  else if (root.verb === UNKNOWN)
    notes.push(
      `The last change of ${objectWords(root)}, at revision ${root.revision} or before, is not ` +
        (isComplete ? `in any API server's trace buffer. ${why}.` : 'among the steps that could be read.'),
    );
  const uids = new Set(members.map(({ uid }) => uid));
  const unknown = writes.all.filter(
    ({ verb, uid, revision }) => verb === UNKNOWN && revision > root.revision && uids.has(uid),
  );
  if (unknown.length > 0 && root.verb !== UNKNOWN)
    notes.push(
      `Some later writes of these objects are missing with what they caused, such as revision ${unknown[0]?.revision}. ${why}.`,
    );
  if (members.some(({ verb, raft }) => verb !== UNKNOWN && raft === undefined))
    notes.push(
      "Raft indexes are missing: etcd is not kubelab's own implementation, was unreachable, or no longer has those entries.",
    );
  const silent = new Set(
    members.filter((write) => write !== root && writes.inferenceOf(write) !== undefined).map(actorOf),
  );
  if (silent.size > 0)
    notes.push(
      `These writers report no causes: ${[...silent].join(', ')}. Each of their lines says how it was attached. ` +
        'Writes that could not be attached are missing.',
    );
  return notes;
}

/**
 * Returns a note for the user if the object was probably deleted by a lab reset. A reset records no trace
 * steps, so without the note the object would appear to still exist.
 */
function deletionNotes(
  root: Write,
  subject: TraceSubject,
  writes: Writes,
  resets: readonly Reset[],
): string[] {
  if (subject.metadata !== undefined || subject.name !== root.name || subject.resource !== root.resource)
    return [];
  const last = writes.all.findLast(({ uid }) => uid === root.uid) ?? root;
  const reset = resets.find(({ revisions }) => revisions[1] > last.revision);
  if (last.verb === 'delete' || reset === undefined) return [];
  return [
    `${objectWords(root)} no longer exists. It was probably deleted by the reset at ${timeWords(reset.atMs)}.`,
  ];
}

function idOf({ revision }: Step): string {
  return String(revision);
}

function endOf({ atMs, admitMs = 0, storeMs = 0 }: Step): number {
  return atMs + admitMs + storeMs;
}
