/**
 * Limits the damage of a bug to the request or object that triggered it. Exiting would not help: the client
 * repeats the request, or the restarted process reads the same object again.
 */
import { appendFileSync } from 'node:fs';
import { isInternalError, SharedStateError } from './assert.ts';
import { attempt, errorMessage } from './errors.ts';
import type { LogFields, Logger } from './log.ts';
import { withSourceLines } from './source-lines.ts';

/** The message of the log line for each internal error. */
export const INTERNAL_ERROR = 'internal error';

/** Like the `process_*` metrics, the count covers all components in the process. */
let count = 0;

/**
 * Logs and counts an error that no code expected, and lets the caller continue with other work. `during`
 * names the work that failed. After a `SharedStateError`, the process exits, whatever the callers catch.
 */
export function reportInternalError(log: Logger, during: string, err: unknown, fields?: LogFields): void {
  if (err instanceof SharedStateError) {
    process.nextTick(() => {
      throw err;
    });
    return;
  }
  count++;
  log.error(INTERNAL_ERROR, { during, ...fields, err });
  const file = process.env['KUBELAB_INTERNAL_ERRORS_FILE'];
  const line = JSON.stringify({
    during,
    err: err instanceof Error ? withSourceLines(err.stack) : String(err),
  });
  // The error is already in the log, and reporting it must not throw.
  if (file !== undefined) attempt(() => appendFileSync(file, `${line}\n`));
}

/**
 * Logs an ordinary failure, such as a lost connection. If the error indicates a bug, reports it as an
 * internal error instead.
 */
export function logFailure(log: Logger, msg: string, error: unknown, fields?: LogFields): void {
  if (isInternalError(error)) reportInternalError(log, msg, error, fields);
  else log.warn(msg, { ...fields, err: errorMessage(error) });
}

/** Returns the result of `work`. If it throws, reports an internal error and returns undefined. */
export function contain<T>(log: Logger, during: string, work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    reportInternalError(log, during, error);
    return undefined;
  }
}

export function internalErrorCount(): number {
  return count;
}
