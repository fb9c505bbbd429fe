import { createHash } from 'node:crypto';
import type { Happening } from './world/timeline.ts';

export interface TraceLine extends Happening {
  readonly timeMs: number;
  readonly role: string;
  readonly term: number;
  readonly commit: number;
}

export const TRACE_HEADER = columns('time ms', 'node', 'event', 'role', 'term', 'commit', 'note');

/**
 * Records every simulation event as a line with fixed columns. The hash of all lines identifies the run
 * (SIM-1).
 */
export class Trace {
  readonly #hash = createHash('sha256');
  readonly #onLine: ((line: string, event: string) => void) | undefined;
  lineCount = 0;

  constructor(onLine?: (line: string, event: string) => void) {
    this.#onLine = onLine;
  }

  add({ timeMs, node, event, role, term, commit, note }: TraceLine): void {
    const line = columns(
      timeMs.toFixed(3),
      node,
      event,
      role,
      term === 0 ? '' : String(term),
      commit === 0 ? '' : String(commit),
      note,
    );
    this.lineCount++;
    this.#hash.update(line).update('\n');
    this.#onLine?.(line, event);
  }

  /** Ends the trace and returns its hash. */
  digest(): string {
    return this.#hash.digest('hex');
  }
}

function columns(...[time, node, event, role, term, commit, note]: readonly string[]): string {
  return [
    time?.padStart(10),
    node?.padEnd(4),
    event?.padEnd(16),
    role?.padEnd(13),
    term?.padStart(4),
    commit?.padStart(6),
    note,
  ]
    .join('  ')
    .trimEnd();
}
