/**
 * Reports a watch that keeps failing. `kubelab status` and `kubelab why` read these log lines, because the
 * log is the only way out of a component whose credentials are rejected.
 */
import type { Clock } from './clock.ts';
import { errorMessage } from './errors.ts';
import type { Logger } from './log.ts';

export const WATCH_FAILING = 'watch keeps failing';
/** The watch works again, or is no longer needed. */
export const WATCH_RECOVERED = 'watch is no longer failing';
/** A component logs this when it starts, which voids the reports of its earlier process. */
export const CONNECTING = 'connecting to the API server';

/** Longer than an election or the restart of an API server. */
const LASTING_MS = 15_000;
const REMINDER_MS = 30_000;
/**
 * A report that is not repeated within this time is outdated, for example because its client has given up.
 */
export const WATCH_REPORT_MS = 2 * REMINDER_MS;

interface Failures {
  /** The time of the first failure, which also identifies these failures in the log. */
  readonly since: string;
  lastMs: number;
  reportAtMs: number;
  isReported: boolean;
}

/**
 * Tracks the consecutive failures of one watch, or of a request that must succeed before a component starts
 * its watches.
 */
export class WatchHealth {
  readonly #resource: string;
  readonly #clock: Clock;
  readonly #log: Logger;
  #failures: Failures | undefined;

  constructor(resource: string, { clock, log }: { readonly clock: Clock; readonly log: Logger }) {
    this.#resource = resource;
    this.#clock = clock;
    this.#log = log;
  }

  get isFailing(): boolean {
    return this.#failures !== undefined;
  }

  failed(error: unknown): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - (this.#failures?.lastMs ?? nowMs) > WATCH_REPORT_MS) this.clear();
    const failures = (this.#failures ??= {
      since: new Date(this.#clock.now()).toISOString(),
      lastMs: nowMs,
      reportAtMs: nowMs + LASTING_MS,
      isReported: false,
    });
    failures.lastMs = nowMs;
    if (nowMs < failures.reportAtMs) return;

    failures.reportAtMs = nowMs + REMINDER_MS;
    failures.isReported = true;
    const { since } = failures;
    this.#log.warn(WATCH_FAILING, { resource: this.#resource, since, err: errorMessage(error) });
  }

  /** Call this after a success, and when the watch is stopped. */
  clear(): void {
    if (this.#failures?.isReported === true)
      this.#log.info(WATCH_RECOVERED, { resource: this.#resource, since: this.#failures.since });
    this.#failures = undefined;
  }
}
