/**
 * What happens to a pod that gets no node. If no node fits, the pod waits in the queue for a change in the
 * cluster, and may preempt pods of lower priority. After an error, it is tried again when its backoff ends.
 * In both cases, an Event and the pod's `PodScheduled` condition give the reason.
 *
 * In Kubernetes: `handleSchedulingFailure` in pkg/scheduler/schedule_one.go, and the PostFilter extension
 * point.
 */
import { errorMessage, reportInternalError } from '@kubelab/component-base';
import { fitMessage } from '../core/fit-message.ts';
import type { PodInfo } from '../core/pod-info.ts';
import { type NoPreemption, planPreemption } from '../core/preemption.ts';
import type { QueuedPod } from '../core/queue.ts';
import type { Diagnosis } from '../core/select-node.ts';
import { obstacleOf } from '../decisions/obstacles.ts';
import { patchPodStatus } from '../shell/pod-status.ts';
import { evictVictims } from '../shell/preempt.ts';
import type { AttemptResult } from '../shell/prometheus-metrics.ts';
import { reportFailure } from '../shell/report-failure.ts';
import type { SchedulerState } from '../state.ts';
import type { Attempt } from './attempt.ts';

/** Handles a pod for which filtering found no node. Returns 'error' if that is because a plugin failed. */
export function markUnschedulable(attempt: Attempt, diagnosis: Diagnosis): AttemptResult {
  const { state, queued, profile } = attempt;
  const { info } = queued;
  if (diagnosis.preFilter?.isError === true) {
    const { plugin, reasons } = diagnosis.preFilter;
    retryAfterError(state, queued, `running "${plugin}" filter plugin: ${reasons.join(', ')}`);
    return 'error';
  }

  const rejectedBy = new Set([...diagnosis.verdicts.values()].map(({ plugin }) => plugin));
  if (diagnosis.preFilter !== undefined) rejectedBy.add(diagnosis.preFilter.plugin);
  state.queue.reject(queued, rejectedBy, state.deps.clock.monotonic());
  if (waitsForDeviceSearch(attempt)) return 'unschedulable';

  const claims = state.objects.devices?.deallocateFor(info.pod);
  const preemption = profile.canPreempt && diagnosis.nodeCount > 0 ? preempt(attempt, diagnosis) : undefined;
  // A change that satisfies one of these plugins may make preemption possible.
  for (const plugin of preemption?.rejectedBy ?? []) rejectedBy.add(plugin);

  const filters = new Set(profile.filters.map(({ name }) => name));
  const obstacle = obstacleOf(diagnosis, filters, preemption?.nodeName);
  state.decisions.record({ info, timeMs: state.deps.clock.now(), obstacle });

  const message = fitMessage(diagnosis, preemption?.message, preemption?.nodeName ? undefined : claims);
  const nominatedNodeName =
    preemption?.nodeName ?? (preemption?.isIneligible ? undefined : endNomination(state, info));
  reportFailure(info.pod, { reason: 'Unschedulable', message, nominatedNodeName }, state.deps);
  return 'unschedulable';
}

/** Lets an unfinished search for the pod's devices continue, and tries the pod again when it ends. */
function waitsForDeviceSearch({ state, queued: { info }, profile, signal }: Attempt): boolean {
  const { clock, log } = state.deps;
  const deadlineMs = clock.monotonic() + (profile.deviceSearchMs || Number.POSITIVE_INFINITY);
  const isPending = () =>
    state.pods.get(info.key)?.metadata.uid === info.pod.metadata.uid && !state.cache.hasPod(info.key);
  const isLate = () => signal.aborted || !isPending() || clock.monotonic() > deadlineMs;
  const search = state.objects.devices?.continueSearch(info.pod, isLate);
  if (search === undefined) return false;

  state.decisions.record({ info, timeMs: clock.now(), obstacle: 'The search for its devices continues.' });
  search.then(
    () => {
      state.queue.wake(info.key, clock.monotonic());
      state.wakeUp();
    },
    (error: unknown) => reportInternalError(log, 'scheduling', error, { key: info.key }),
  );
  return true;
}

/**
 * Requeues the pod, unless the watch has shown meanwhile that it was replaced or bound. `wasNominated` says
 * that this attempt has set the pod's `status.nominatedNodeName`.
 */
export function retryAfterError(
  state: SchedulerState,
  queued: QueuedPod,
  message: string,
  wasNominated = false,
): void {
  const { info } = queued;
  const { pod, key } = info;
  const now = state.pods.get(key);
  const isWaiting = now?.metadata.uid === pod.metadata.uid && (now.spec.nodeName ?? '') === '';
  if (isWaiting && !state.cache.hasPod(key) && state.queue.placeOf(key) === undefined) {
    state.queue.retry(queued, state.deps.clock.monotonic());

    const obstacle = `The last attempt ended with an error, and will be repeated: ${message}`;
    state.decisions.record({ info, timeMs: state.deps.clock.now(), obstacle });
    const nominatedNodeName = endNomination(state, info) ?? (wasNominated ? '' : undefined);
    reportFailure(pod, { reason: 'SchedulerError', message, nominatedNodeName }, state.deps);
  }
  state.wakeUp();
}

/**
 * Frees the room that a nomination reserves. Returns the new `status.nominatedNodeName`, or undefined if the
 * pod had no nomination.
 */
function endNomination({ nominator }: SchedulerState, { key, pod }: PodInfo): '' | undefined {
  return nominator.drop(key) || pod.status?.nominatedNodeName ? '' : undefined;
}

/** Looks for a node where evictions make room. If there is one, nominates the pod and starts to evict. */
function preempt(
  { state, queued, profile }: Attempt,
  diagnosis: Diagnosis,
): Partial<Omit<NoPreemption, 'nodeName'>> & { readonly nodeName?: string | undefined } {
  const { info } = queued;
  const { client, log } = state.deps;
  const cluster = state.cluster();
  const plan = planPreemption(info, { profile, cluster, nominations: state.nominator.all(), diagnosis });
  if (plan.nodeName === undefined) return plan;

  const { nodeName, victims } = plan;
  state.metrics?.preempted(victims.length);
  log.info('preempting', { key: info.key, node: nodeName, victims: victims.map(({ key }) => key) });

  // Lower-priority pods that are nominated to this node may no longer fit there, so they have to look for a
  // node again.
  for (const { key, pod, priority } of state.nominator.all().get(nodeName) ?? []) {
    if (priority >= info.priority) continue;
    state.nominator.drop(key);
    patchPodStatus(client, pod, { nominatedNodeName: '' }).catch((err: unknown) =>
      log.info('failed to clear the nomination of a pod', { key, err }),
    );
  }

  state.nominator.nominate(info, nodeName);
  evictVictims(info.pod, plan, state.deps).catch((error: unknown) => {
    log.warn('preemption failed', { key: info.key, err: errorMessage(error) });
    if (state.queue.placeOf(info.key) !== 'unschedulable') return;
    state.queue.delete(info.key);
    retryAfterError(state, queued, `preemption: ${errorMessage(error)}`);
  });
  return {
    nodeName,
    message: `found a potential placement for pod on node ${nodeName}, preempting ${victims.length} victims`,
  };
}
