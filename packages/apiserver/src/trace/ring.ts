import type { TraceStep } from '@kubelab/api/trace';
import { attempt } from '@kubelab/component-base';
import { noteOf } from '../core/trace-note.ts';

export const RING_CHARACTERS_MAX = 4 * 1024 * 1024;
const WATCHERS_MAX = 1000;

/**
 * A ring buffer of one server's latest trace steps. Each step is stored as one string, which is cheap for the
 * garbage collector and holds no reference to the request. Most steps are never read, so trace headers are
 * only parsed on demand.
 *
 * TRACE-1: the ring never holds more than `RING_CHARACTERS_MAX` characters.
 */
export class TraceRing {
  /** Identifies this ring, so that cursors from before a server restart can be recognized. */
  readonly #id: string;
  /** The steps, keyed by sequence number, oldest first. */
  readonly #texts = new Map<number, string>();
  /** The newest revision sent to each watcher, keyed by user, user agent and resource. */
  readonly #sent = new Map<string, number>();
  #first = 0;
  #characters = 0;

  constructor(id: string) {
    this.#id = id;
  }

  add(step: TraceStep, header = ''): void {
    // A newline is a safe separator, because JSON never contains a raw one.
    const text = [JSON.stringify(step), header].join('\n');
    this.#texts.set(this.#first + this.#texts.size, text);
    this.#characters += text.length;
    while (this.#characters > RING_CHARACTERS_MAX) {
      this.#characters -= this.#texts.get(this.#first)?.length ?? 0;
      this.#texts.delete(this.#first++);
    }
  }

  /**
   * Reports whether this revision is new to the watcher, and marks it as seen. This way, a client with many
   * watches causes only one trace step per revision.
   */
  isNewTo(watcher: string, revision: number): boolean {
    if (revision <= (this.#sent.get(watcher) ?? 0)) return false;
    if (this.#sent.size >= WATCHERS_MAX) this.#sent.clear();
    this.#sent.set(watcher, revision);
    return true;
  }

  /** Returns the steps after a cursor, or all steps if the cursor comes from another ring. */
  since(cursor: string): { readonly steps: TraceStep[]; readonly cursor: string } {
    const [id, number] = cursor.split('.');
    const from = id === this.#id ? Number(number) || 0 : 0;
    const steps: TraceStep[] = [];
    for (const [at, text] of this.#texts) if (at >= from) steps.push(stepOf(text));
    return { steps, cursor: `${this.#id}.${this.#first + this.#texts.size}` };
  }
}

function stepOf(text: string): TraceStep {
  const end = text.indexOf('\n');
  const step = JSON.parse(text.slice(0, end)) as TraceStep;
  const header = text.slice(end + 1);
  return header === '' ? step : { ...step, note: noteOf(attempt<unknown>(() => JSON.parse(header))) };
}
