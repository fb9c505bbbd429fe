import type { Replay } from '@kubelab/inspect/recording';

/**
 * Everything that the UI reads or changes goes through one source: a live lab, or the file that
 * `kubelab record` has written.
 */
export interface Source {
  /** True for a recording. Views then hide everything that would change the lab or needs a running one. */
  readonly isReadOnly: boolean;
  /** The recording itself. It is used by the views that exist only for recordings. */
  readonly replay?: Replay;
  /** Requests a path from the dashboard's server. Rejects only if there is no response at all. */
  ask(path: string, ask: Ask): Promise<Answer>;
  /** Opens a watch, a log or a shell. */
  open(op: 'read' | 'exec', path: string, handlers: StreamHandlers, accept?: string): Stream;
}

export interface Ask {
  readonly method?: string;
  readonly body?: unknown;
  /** Content type of the body; default: JSON. */
  readonly type?: string;
  readonly accept?: string;
  /** Marks a write that can safely be sent again if its response is lost. */
  readonly isIdempotent?: boolean;
  readonly signal?: AbortSignal;
}

export interface Answer {
  /** The HTTP status. */
  readonly code: number;
  readonly text: string;
}

export interface StreamHandlers {
  readonly onData: (text: string) => void;
  /** Called when the stream ends. `why` is empty if it ended normally. */
  readonly onEnd: (why: string) => void;
}

export interface Stream {
  input(text: string): void;
  size(columns: number, rows: number): void;
  end(): void;
}

/** Set once by the page's entry point, before the first render. It must not be used while modules load. */
export let source: Source;

export function readFrom(chosen: Source): void {
  source = chosen;
}
