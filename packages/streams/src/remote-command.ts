import type { Readable, Writable } from 'node:stream';
import { queryBoolean } from '@kubelab/api';
import type { TerminalSize } from './channels.ts';

/** Specifies which streams the client requested in the query. Only those streams are created. */
export interface RemoteCommandOptions {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** A terminal has only one output stream, so `stderr` is always false when `tty` is true. */
  readonly tty: boolean;
}

/** The `v1.Status` that ends a session. kubectl derives its own exit code from it. */
export interface RemoteCommandStatus {
  readonly metadata: Record<string, never>;
  readonly status: 'Success' | 'Failure';
  readonly reason?: string;
  readonly message?: string;
  readonly code?: number;
  readonly details?: { readonly causes: readonly { readonly reason: string; readonly message: string }[] };
}

/**
 * The server's side of one exec or attach, independent of the transport: `websocket-session.ts` implements it
 * for WebSocket channels and `spdy-session.ts` for SPDY streams.
 */
export interface RemoteCommandSession {
  /**
   * The client's stdin, or undefined if the client did not request stdin. The stream ends when the client
   * closes it or disconnects.
   */
  readonly stdin: Readable | undefined;
  readonly stdout: Writable | undefined;
  readonly stderr: Writable | undefined;
  /**
   * Sets the resize handler. If a size has already been received, the handler is called immediately with the
   * latest size.
   */
  onResize(handler: (size: TerminalSize) => void): void;
  /** Aborted when the client has disconnected. */
  readonly signal: AbortSignal;
  /**
   * Sends the status after everything written so far, and then closes the session. Only the first call has an
   * effect.
   */
  finish(status: RemoteCommandStatus): Promise<void>;
}

export const success: RemoteCommandStatus = { metadata: {}, status: 'Success' };

/**
 * Returns the Status for an exit code: `Success` for zero, and otherwise a failure with the reason
 * `NonZeroExitCode`.
 */
export function exitStatus(exitCode: number): RemoteCommandStatus {
  if (exitCode === 0) return success;
  return {
    metadata: {},
    status: 'Failure',
    reason: 'NonZeroExitCode',
    message: `command terminated with non-zero exit code: exit status ${exitCode}`,
    details: { causes: [{ reason: 'ExitCode', message: String(exitCode) }] },
  };
}

export function failure(message: string): RemoteCommandStatus {
  return { metadata: {}, status: 'Failure', reason: 'InternalError', message, code: 500 };
}

/**
 * Parses the stream options from a query. kubectl uses `stdin`, `stdout` and `stderr`, while the API server's
 * requests to kubelets use `input`, `output` and `error`.
 */
export function remoteCommandOptions(query: URLSearchParams): RemoteCommandOptions {
  const isOn = (...names: string[]) => names.some((name) => queryBoolean(query.get(name)));
  const tty = isOn('tty');
  return {
    stdin: isOn('stdin', 'input'),
    stdout: isOn('stdout', 'output'),
    stderr: isOn('stderr', 'error') && !tty,
    tty,
  };
}
