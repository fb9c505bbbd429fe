/**
 * The binding cycle, which begins when a pod's node has been chosen. The pod is assumed in the cache, the
 * PreBind plugins prepare its volumes and devices, and a Binding sets its `spec.nodeName`. If any of that
 * fails, the reservations are released and the pod goes back to the queue.
 *
 * In Kubernetes: `assume`, `bindingCycle` and `handleBindingCycleError` in pkg/scheduler/schedule_one.go.
 *
 * Invariants
 *   SCHED-1  an assumed pod fits its node, which is checked again when it is assumed
 */
import { assert, errorMessage, isInternalError, reportInternalError } from '@kubelab/component-base';
import type { BindPlugin, Profile } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { type Comparison, placed } from '../decisions/decision-log.ts';
import { hasRoom } from '../filters/node-resources-fit.ts';
import { patchPodStatus } from '../shell/pod-status.ts';
import { type Attempt, countAttempt } from './attempt.ts';
import { retryAfterError } from './failure.ts';

/** Reserves the pod's room on the node, and starts to bind it. `comparison` is kept for `kubelab why`. */
export function assumeAndBind(
  attempt: Attempt,
  node: NodeInfo,
  comparison: Comparison,
  binder = attempt.state.binder,
): void {
  const { state, queued, profile, start } = attempt;
  const { info } = queued;
  const nowMs = state.deps.clock.now();
  state.decisions.record(placed(info, node.name, comparison, nowMs));

  assert(!hasFit(profile) || hasRoom(info, node), 'SCHED-1', `${info.key} on ${node.name}`);
  state.cache.assume(info, node.name);
  state.nominator.drop(info.key);

  const origin = state.originOf(info.pod);
  origin.did({ what: 'choice', detail: node.name, startMs: start.wallMs, endMs: nowMs });
  void origin.run(() => bind(attempt, node, binder));
}

async function bind(attempt: Attempt, { name: nodeName, node }: NodeInfo, binder: BindPlugin): Promise<void> {
  const { state, queued, signal } = attempt;
  const { client, events, log } = state.deps;
  const { pod, key } = queued.info;

  // If the preparation takes time, `status.nominatedNodeName` tells others, such as an autoscaler, where the
  // pod will run. The PreBind plugins must reserve the pod's devices without waiting for that write.
  const nomination = state.preBinds.some((plugin) => plugin.hasWork?.(pod))
    ? patchPodStatus(client, pod, { nominatedNodeName: nodeName }).catch((err: unknown) =>
        log.info('failed to nominate pod', { key, err }),
      )
    : undefined;

  try {
    state.preparing.add(key);
    try {
      for (const plugin of state.preBinds) await plugin.preBind(pod, nodeName, signal, node);
    } finally {
      if (nomination !== undefined) await nomination;
      state.preparing.delete(key);
    }

    await binder.bind(pod, nodeName);

    countAttempt(attempt, 'scheduled');
    state.metrics?.bound?.(queued);
    events.event(pod, 'Normal', 'Scheduled', `Successfully assigned ${key} to ${nodeName}`);
    log.info('bound', { key, node: nodeName, attempts: queued.attemptCount });
  } catch (error) {
    if (signal.aborted) return;
    countAttempt(attempt, 'error');
    if (isInternalError(error)) reportInternalError(log, 'binding', error, { key });
    else log.warn('binding failed', { key, node: nodeName, err: errorMessage(error) });

    await undoAndRetry(attempt, `binding rejected: ${errorMessage(error)}`, nomination !== undefined);
  }
}

/** Releases what was reserved for a pod that could not be bound, and requeues the pod. */
async function undoAndRetry(
  { state, queued }: Attempt,
  message: string,
  wasNominated: boolean,
): Promise<void> {
  const { clock, log } = state.deps;
  const { pod, key } = queued.info;
  for (const plugin of state.preBinds)
    await plugin.undo?.(pod).catch((failure: unknown) => {
      log.warn('failed to release the reservations of an unbound pod', { key, err: errorMessage(failure) });
    });

  // Other pods may fit into the room that is free again.
  state.cache.forget(key, pod.metadata.uid);
  state.queue.moveOn('AssignedPodDelete', clock.monotonic());
  retryAfterError(state, queued, message, wasNominated);
}

/** Reports whether the profile includes the NodeResourcesFit filter, which may be deliberately disabled. */
function hasFit(profile: Profile): boolean {
  return profile.filters.some(({ name }) => name === 'NodeResourcesFit');
}
