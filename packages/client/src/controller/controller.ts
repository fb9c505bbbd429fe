import { setMaxListeners } from 'node:events';
import { isStatus } from '@kubelab/api';
import type { Cause } from '@kubelab/api/trace';
import {
  type Clock,
  isInternalError,
  type Logger,
  reportInternalError,
  type Timer,
} from '@kubelab/component-base';
import { currentCauses, joinCauses, NO_CAUSES, Origin } from '../trace.ts';
import type {
  Controller,
  ControllerSpec,
  InformerFactory,
  ObjectKey,
  ReconcileContext,
  RuntimeDeps,
} from '../types.ts';
import { WorkQueue } from './work-queue.ts';

/** The timeout for one reconcile call. After this time, the call's signal is aborted. */
const PASS_TIMEOUT_MS = 60_000;

/**
 * Thrown by a reconcile call if a retry would fail again. The error is logged, and the key is not requeued
 * until the object changes.
 */
export class TerminalError extends Error {
  override name = 'TerminalError';
}
export function terminal(message: string, cause?: unknown): TerminalError {
  return new TerminalError(message, { cause });
}

/**
 * Creates a controller with the standard work queue loop: get a key, reconcile it, then forget it, requeue it
 * or back off. `spec.watch` is called here, so that handlers are registered before the informers start. No
 * key is processed before `run`.
 */
export function createController(spec: ControllerSpec, deps: RuntimeDeps): Controller {
  const { clock } = deps;
  const log = deps.log.child({ controller: spec.name });
  const queue = new WorkQueue({ clock, metrics: deps.metrics, name: spec.name });
  /**
   * For tracing: the writes that caused each key to be queued. `delayedFor` holds the writes behind each
   * delayed requeue. Its entry for a key is only used if no newer write has queued that key.
   */
  const queuedFor = new Map<ObjectKey, readonly Cause[]>();
  const delayedFor = new Map<ObjectKey, readonly Cause[]>();
  const remember = (key: ObjectKey, causes: readonly Cause[]) => {
    if (causes.length > 0) queuedFor.set(key, joinCauses(queuedFor.get(key), causes));
  };
  spec.watch((key, afterMs = 0) => {
    remember(key, currentCauses());
    queue.addAfter(key, afterMs);
  });
  return { name: spec.name, run };

  async function run(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    // Disable the listener limit, because each controller adds a listener to this signal.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', () => queue.shutDown(), { once: true });
    log.debug('controller started', { workers: spec.workers });
    await Promise.all(Array.from({ length: spec.workers }, () => work(signal)));
  }

  async function work(signal: AbortSignal): Promise<void> {
    for (let key = await queue.get(); key !== undefined; key = await queue.get()) {
      const restMs = await pass(key, signal);
      if (restMs === undefined) queue.done(key);
      else queue.doneAfter(key, restMs);
    }
  }

  /** Reconciles a key once, and returns the minimum delay before the key may be reconciled again. */
  async function pass(key: ObjectKey, stop: AbortSignal): Promise<number | undefined> {
    const context = new PassContext(key, log, clock, stop);
    const origin = new Origin(spec.name, queuedFor.get(key) ?? delayedFor.get(key) ?? NO_CAUSES); // CAUSE-1
    queuedFor.delete(key);
    delayedFor.delete(key);
    try {
      const { requeueAfterMs, restMs } = await origin.run(() => spec.reconcile(key, context));
      queue.forget(key);
      if (requeueAfterMs === undefined) return restMs;
      if (origin.causes.length > 0) delayedFor.set(key, origin.causes);
      queue.addAfter(key, requeueAfterMs);
      return restMs;
    } catch (error) {
      if (stop.aborted) return undefined;
      if (error instanceof TerminalError) {
        queue.forget(key);
        context.log.error('reconcile failed permanently', { err: error });
        return undefined;
      }
      queuedFor.set(key, joinCauses(origin.causes, queuedFor.get(key) ?? NO_CAUSES));
      queue.addRateLimited(key);
      // A conflict only means that the cache was outdated; the next pass will see the newer object.
      if (isStatus(error, 'Conflict')) context.log.debug('reconcile hit a conflict', { err: error.message });
      else if (isInternalError(error)) reportInternalError(context.log, 'reconcile', error);
      else context.log.warn('reconcile failed', { err: error, failures: queue.failureCount(key) });
      return undefined;
    } finally {
      context.end();
      // Clear the trace causes. Timers and loops started by this reconcile call outlive it, and their writes
      // must not inherit its causes.
      origin.causes = NO_CAUSES;
    }
  }
}

/**
 * The context of one reconcile call. Its logger and abort signal are created lazily. Most calls have nothing
 * to do, so creating these two would cost more than the call itself.
 */
class PassContext implements ReconcileContext {
  readonly #key: ObjectKey;
  readonly #parent: Logger;
  readonly #clock: Clock;
  readonly #stop: AbortSignal;
  #deadline: { readonly signal: AbortSignal; readonly timer: Timer } | undefined;

  constructor(key: ObjectKey, log: Logger, clock: Clock, stop: AbortSignal) {
    this.#key = key;
    this.#parent = log;
    this.#clock = clock;
    this.#stop = stop;
  }
  get log(): Logger {
    return this.#parent.child({ key: this.#key });
  }
  get signal(): AbortSignal {
    if (this.#deadline === undefined) {
      const late = new AbortController();
      const timer = this.#clock.setTimer(PASS_TIMEOUT_MS, () => late.abort(new Error('reconcile timed out')));
      this.#deadline = { signal: AbortSignal.any([this.#stop, late.signal]), timer };
    }
    return this.#deadline.signal;
  }
  end(): void {
    this.#deadline?.timer.cancel();
  }
}

/**
 * Starts the informers, waits for their caches to sync, and runs every controller until the signal is
 * aborted.
 */
export async function runControllers(
  controllers: readonly Controller[],
  informers: InformerFactory,
  signal: AbortSignal,
): Promise<void> {
  informers.start(signal);
  await informers.waitForSync(signal);
  await Promise.all(controllers.map((controller) => controller.run(signal)));
}
