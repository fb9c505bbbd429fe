/**
 * Tracks which watch events caused a request. The reflector provides the revision of each event, the
 * controller stores that revision with the queued key, and the client sends it in a header with each write
 * made while that key is reconciled (docs/trace.md).
 * Invariants
 *   CAUSE-1  writes made while a key is reconciled refer to the events that queued that key, and never to
 *            events of another key
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { type Cause, TRACE_LIMITS, type TraceNote, type Work } from '@kubelab/api/trace';
import { type Clock, errorMessage } from '@kubelab/component-base';

/**
 * Holds the current origin. AsyncLocalStorage propagates it to callbacks and promises, so components that
 * share a process do not interfere with each other.
 */
const running = new AsyncLocalStorage<Origin>();

export const NO_CAUSES: readonly Cause[] = [];

/** The component that is acting, and the writes that triggered it. */
export class Origin {
  readonly #by: string;
  causes: readonly Cause[];
  /** The API path of the object being processed. */
  readonly #path: string | undefined;
  /**
   * Work recorded for tracing. It is sent along with the next write to the object, so that no extra request
   * is needed.
   */
  #work: readonly Work[] = [];

  constructor(by: string, causes: readonly Cause[], path?: string) {
    this.#by = by;
    this.causes = causes;
    this.#path = path;
  }

  /** Returns the origin of the running code, or undefined if that code does not belong to a component. */
  static current(): Origin | undefined {
    const origin = running.getStore();
    return origin === undefined || origin.#by === '' ? undefined : origin;
  }

  /**
   * Runs an informer's event handlers. Their work is traced as being caused by the write at
   * `resourceVersion`. `seenMs` is undefined if the object came from a list instead of a watch.
   */
  static handling(resourceVersion: string, seenMs: number | undefined, handle: () => void): void {
    const origin = new Origin('', [{ revision: Number(resourceVersion), seenMs }]);
    origin.run(handle);
    // Clear the trace causes. Timers and loops started by a handler outlive it, and their writes must not
    // inherit its causes.
    origin.causes = NO_CAUSES;
  }

  /** Attributes all writes of `code`, including asynchronous ones, to this origin. */
  run<T>(code: () => T): T {
    return running.run(this, code);
  }

  /**
   * Replaces the list of writes that triggered this component, and discards any recorded work that has not
   * been reported yet.
   */
  follow(causes: readonly Cause[]): void {
    this.causes = causes;
    this.#work = [];
  }

  did(work: Work): void {
    if (this.causes.length === 0) return;
    const short = (text?: string) => text?.slice(0, TRACE_LIMITS.textCharacters);
    const kept = this.#work.slice(1 - TRACE_LIMITS.work);
    this.#work = [...kept, { ...work, detail: short(work.detail), error: short(work.error) }];
  }

  /** Calls `write` with the trace header to send with a write to `path`. */
  async sign<T>(path: string, write: (header: string) => Promise<T>): Promise<T> {
    const isAbout = this.#work.length > 0 && `${path}/`.startsWith(`${this.#path}/`);
    const work = isAbout ? this.#work : undefined;
    const result = await write(headerOf({ by: this.#by, causes: this.causes, work }));
    if (work !== undefined) this.#work = this.#work.filter((each) => !work.includes(each));
    return result;
  }
}

/**
 * Returns the writes that triggered the running code. In an informer's handler, that is the write whose event
 * is being handled.
 */
export function currentCauses(): readonly Cause[] {
  return running.getStore()?.causes ?? NO_CAUSES;
}

/**
 * Merges two lists of causes. If there are too many, it keeps the newest ones and the first, which is usually
 * the user's own write.
 */
export function joinCauses(known: readonly Cause[] | undefined, more: readonly Cause[]): readonly Cause[] {
  if (known === undefined || known.length === 0) return more;
  const all = [
    ...known,
    ...more.filter(({ revision }) => !known.some((cause) => cause.revision === revision)),
  ];
  return all.toSpliced(1, all.length - TRACE_LIMITS.causes);
}

/** Runs `act`, and records it in the current trace context as `Work`, even if it fails. */
export async function traced<T>(
  clock: Clock,
  what: string,
  detail: string | undefined,
  act: () => Promise<T>,
): Promise<T> {
  const origin = running.getStore();
  const startMs = clock.now();
  try {
    const result = await act();
    origin?.did({ what, detail, startMs, endMs: clock.now() });
    return result;
  } catch (error) {
    origin?.did({ what, detail, startMs, endMs: clock.now(), error: errorMessage(error) });
    throw error;
  }
}

/**
 * Encodes a trace note as a header value. Non-ASCII characters are escaped, and the oldest work entries are
 * dropped if the value is too long, because servers ignore an oversized header.
 */
function headerOf(note: TraceNote): string {
  const text = JSON.stringify(note).replace(
    /[^ -~]/g,
    (other) => `\\u${other.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  const { work = [] } = note;
  return text.length <= TRACE_LIMITS.noteCharacters || work.length === 0
    ? text
    : headerOf({ ...note, work: work.slice(1) });
}
