import { DEFAULT_BUCKETS, histogram, logFailure } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import type { EngineFeatures, PodListing, RuntimeEvent, StateEntry } from '../core/runtime.ts';
import { NO_FEATURES } from '../core/security-modules.ts';

export interface PlegOptions extends Pick<KubeletContext, 'runtime' | 'clock' | 'log' | 'metrics'> {
  /** The interval at which all pods are relisted from the runtime, in case an event was lost. */
  readonly relistMs: number;
  /** Aborted when the runtime is about to start, which resets the backoff. */
  readonly starting?: AbortSignal | undefined;
  /** Called when the runtime becomes available. `listing` contains all of this node's pods in the runtime. */
  readonly onUp: (version: string, listing: PodListing, features: EngineFeatures) => void;
  readonly onDown: (error: unknown) => void;
  readonly onEvent: (event: RuntimeEvent) => void;
  readonly onStates: (states: readonly StateEntry[]) => void;
}

const RELIST = histogram(
  'kubelet_pleg_relist_duration_seconds',
  'Time to list the states of all containers.',
  [],
  DEFAULT_BUCKETS,
);
const INTERVAL = histogram(
  'kubelet_pleg_relist_interval_seconds',
  'Time between the starts of two such listings.',
  [],
  DEFAULT_BUCKETS,
);

/** The runtime is treated as unavailable if it takes longer than this to respond. */
const ANSWER_MS_MAX = 30_000;
const RETRY_MS_MIN = 100;
const RETRY_MS_MAX = 1_000;

/**
 * Runs the pod lifecycle event generator (PLEG), which reports changes in the container runtime until the
 * signal is aborted. It uses the runtime's events to see changes quickly, and relists periodically to catch
 * any that it missed.
 */
export async function runPleg(options: PlegOptions, signal: AbortSignal): Promise<void> {
  const { runtime, clock, log } = options;
  let retryMs = RETRY_MS_MIN;
  let wasUp = true;
  while (!signal.aborted) {
    const round = new AbortController();
    try {
      const version = await answer(options, runtime.version());
      const ended = runtime.subscribe(options.onEvent, AbortSignal.any([signal, round.signal]));
      ended.catch(harmless('it is awaited below, after the listing'));
      const [listing, features] = await answer(
        options,
        Promise.all([runtime.listPods(), runtime.features?.()]),
      );
      options.onUp(version, listing, features ?? NO_FEATURES);
      log.info('container runtime is up', { runtime: version });
      wasUp = true;
      retryMs = RETRY_MS_MIN;
      await relistUntil(options, ended, signal);
      if (signal.aborted) return;
      throw new Error('the connection to the container runtime ended');
    } catch (err) {
      if (wasUp) {
        logFailure(log, 'container runtime is down', err);
        options.onDown(err);
      }
      wasUp = false;
    }
    round.abort(new Error('the container runtime is down')); // a hung runtime keeps its event stream open

    const starting = options.starting?.aborted === false ? options.starting : undefined;
    const interrupted = starting === undefined ? signal : AbortSignal.any([signal, starting]);
    await clock.sleep(retryMs, interrupted).catch(harmless('only an abort interrupts the sleep'));
    retryMs = interrupted.aborted ? RETRY_MS_MIN : Math.min(retryMs * 2, RETRY_MS_MAX);
  }
}

async function relistUntil(options: PlegOptions, ended: Promise<void>, signal: AbortSignal): Promise<void> {
  const stop = new AbortController();
  const relist = async () => {
    const { clock, metrics } = options;
    for (let lastMs = clock.monotonic(); ;) {
      await clock.sleep(options.relistMs, AbortSignal.any([stop.signal, signal]));
      const startMs = clock.monotonic();
      metrics.observe(INTERVAL, {}, (startMs - lastMs) / 1000);
      lastMs = startMs;
      try {
        options.onStates(await answer(options, options.runtime.listStates()));
      } finally {
        metrics.observe(RELIST, {}, (clock.monotonic() - startMs) / 1000);
      }
    }
  };
  const relisting = relist();
  relisting.catch(harmless('the race reports it, unless the abort below caused it'));
  try {
    await Promise.race([ended, relisting]);
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    stop.abort(new Error('stopped'));
  }
}

async function answer<T>({ clock }: PlegOptions, promise: Promise<T>): Promise<T> {
  const tooLate = Promise.withResolvers<never>();
  const timer = clock.setTimer(ANSWER_MS_MAX, () =>
    tooLate.reject(new Error(`the container runtime has not responded for ${ANSWER_MS_MAX / 1000} s`)),
  );
  return Promise.race([promise, tooLate.promise]).finally(() => timer.cancel());
}
