import { traced } from '@kubelab/client';
import { TIMER_MS_MAX } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { ContainerRecord } from '../core/runtime.ts';
import { containerNamed, type PodObject, podContainers, type PodSnapshot } from '../core/types.ts';
import type { PodDeps } from './deps.ts';
import { runHook } from './handlers.ts';

/**
 * The minimum grace period of a container, even if hooks or other containers have used up the pod's grace
 * period, as in upstream.
 */
const GRACE_SECONDS_MIN = 2;
/** How long after the grace period an unfinished preStop hook is abandoned. */
const LATE_HOOK_MS = 10_000;

/**
 * An operation that stops a pod's containers. `hurry` shortens the grace period of those that are still
 * running.
 */
export interface StopInProgress {
  readonly done: Promise<void>;
  graceSeconds: number;
  hurry(graceSeconds: number): void;
}

/**
 * Stops all running containers. First, all preStop hooks run concurrently. Then the regular containers are
 * stopped, followed by the sidecars in reverse start order. When the grace period ends, any containers that
 * are still running are stopped without waiting for their turn.
 */
export function stopContainers(
  deps: PodDeps,
  pod: PodObject,
  snapshot: PodSnapshot,
  graceSeconds: number,
): StopInProgress {
  const { clock } = deps;
  const running = snapshot.containers.filter((record) => record.state === 'running');
  const order = podContainers(pod);
  /** Returns the container's index among the sidecars, or -1 for any other container. */
  const sidecarIndex = ({ name }: ContainerRecord) =>
    order.findIndex(({ kind, spec }) => kind === 'sidecar' && spec.name === name);
  const podIp = snapshot.sandboxes[0]?.ip ?? '';
  const stopping = new Set<string>();
  const gone = new Map(running.map(({ id }) => [id, Promise.withResolvers<void>()]));
  let untilMs = clock.monotonic() + graceSeconds * 1000;
  let hurried = new AbortController();

  const untilTurn = async (record: ContainerRecord) => {
    const index = sidecarIndex(record);
    if (index < 0) return;
    const earlier = running.filter(
      (other) => pod.spec.containers.some(({ name }) => name === other.name) || sidecarIndex(other) > index,
    );
    const turn = Promise.all(earlier.flatMap(({ id }) => gone.get(id)?.promise ?? [])).then(() => true);
    // If the pod is deleted again with a shorter grace period, the wait is interrupted and the loop continues
    // with the new deadline.
    for (let isTurn = false; !isTurn && clock.monotonic() < untilMs;) {
      const waited = new AbortController();
      const signal = AbortSignal.any([waited.signal, hurried.signal]);
      const expiry = clock
        .sleep(untilMs - clock.monotonic(), signal)
        .catch(harmless('only an abort interrupts the sleep'));
      isTurn = (await Promise.race([turn, expiry])) === true;
      waited.abort(new Error('the wait is over'));
    }
  };
  const stopOne = async (record: ContainerRecord) => {
    try {
      await stopContainer(deps, pod, record, stop.graceSeconds, podIp, {
        untilTurn: async () => {
          await untilTurn(record);
          stopping.add(record.id);
          return (untilMs - clock.monotonic()) / 1000;
        },
      });
    } finally {
      stopping.delete(record.id);
      gone.get(record.id)?.resolve();
    }
  };
  const stop: StopInProgress = {
    graceSeconds,
    done: Promise.resolve(),
    hurry(seconds) {
      stop.graceSeconds = seconds;
      untilMs = Math.min(untilMs, clock.monotonic() + seconds * 1000);
      hurried.abort(new Error('the grace period was shortened'));
      hurried = new AbortController();
      // Call `stopContainer` again with the shorter timeout, so that the runtime kills the container sooner.
      for (const id of stopping)
        void deps.runtime.stopContainer(id, seconds).catch(harmless('the original stop call continues'));
    },
  };
  return Object.assign(stop, { done: Promise.all(running.map(stopOne)).then(() => undefined) });
}

export interface StopOptions {
  /**
   * Waits until it is this container's turn to stop, and returns the seconds that are left of the grace
   * period.
   */
  readonly untilTurn?: () => Promise<number>;
  /** The message of the `Killing` event, which says why the container is being stopped. */
  readonly message?: string;
}

/**
 * Runs the preStop hook and asks the container to stop. Kills the container if it is still running after the
 * grace period.
 */
export async function stopContainer(
  deps: PodDeps,
  pod: PodObject,
  record: ContainerRecord,
  graceSeconds: number,
  podIp: string,
  { untilTurn, message = `Stopping container ${record.name}` }: StopOptions = {},
): Promise<void> {
  const container = containerNamed(pod, record.name);
  deps.event(pod, 'Normal', 'Killing', message, record.name);
  deps.log.info('stopping container', {
    pod: pod.metadata.name,
    container: record.name,
    graceSeconds,
  });
  const hook = container?.lifecycle?.preStop;
  const startMs = deps.clock.monotonic();
  if (hook !== undefined && container !== undefined && graceSeconds > 0) {
    const target = { ...deps, containerId: record.id, container, podIp };
    const timeout = Promise.withResolvers<void>();
    const timer = deps.clock.setTimer(graceSeconds * 1000, timeout.resolve);
    // A hook that exceeds the grace period keeps running while the container is stopped.
    const ran = runHook(hook, target, Math.min(graceSeconds * 1000 + LATE_HOOK_MS, TIMER_MS_MAX)).then(
      ({ ok, output, isWarning }) => {
        if (isWarning === true) deps.event(pod, 'Warning', 'LifecycleHTTPFallback', output);
        if (ok) return;
        // As for postStart, the event leaves out the hook's output, which may contain secrets.
        deps.event(pod, 'Warning', 'FailedPreStopHook', 'PreStopHook failed', record.name);
        deps.log.warn('preStop hook failed', { pod: pod.metadata.name, container: record.name, err: output });
      },
    );
    await Promise.race([ran, timeout.promise]).finally(() => timer.cancel());
  }
  const leftSeconds =
    untilTurn === undefined ? graceSeconds - (deps.clock.monotonic() - startMs) / 1000 : await untilTurn();
  const seconds = Math.max(GRACE_SECONDS_MIN, Math.ceil(leftSeconds));
  await traced(deps.clock, 'stop', record.name, () => deps.runtime.stopContainer(record.id, seconds));
}
