/**
 * Makes room for a pod whose resize the kubelet has deferred, by preempting pods of lower priority on its
 * node. The pod keeps running, and waits in the queue like a pending pod until the node has room. A Node's
 * `spec.podPreemptionPolicy` can forbid this. Only the kubelet applies the resize.
 *
 * In Kubernetes: the plugin in pkg/scheduler/framework/plugins/deferredpodscheduling.
 */
import { Pod } from '@kubelab/api';
import { errorMessage, rfc3339 } from '@kubelab/component-base';
import { fitMessage } from '../core/fit-message.ts';
import { type FilterPlugin, unresolvable } from '../core/framework.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { planPreemption } from '../core/preemption.ts';
import { EVALUATED, heldRequests, isResizeDeferred, RESIZE, waitsForRoom } from '../core/resize.ts';
import { findFeasible } from '../core/select-node.ts';
import { evictVictims } from '../shell/preempt.ts';
import type { Attempt } from './attempt.ts';

const nodePolicy: FilterPlugin = {
  name: RESIZE,
  wakesOn: ['NodePreemptionPolicy'],
  isNodeLocal: true,
  filter:
    () =>
    ({ node }) =>
      node.spec?.podPreemptionPolicy?.disableResizePreemption?.length
        ? unresolvable('node had resize preemption disabled')
        : undefined,
};

export function makeRoomForResize(attempt: Attempt): void {
  const { state, queued } = attempt;
  const { info } = queued;
  const { clock, events, log } = state.deps;
  const node = state.cache.node(info.pod.spec.nodeName ?? '');
  const cluster = {
    nodes: node === undefined ? [] : [asKubeletCounts(node, info.key)],
    objects: state.objects,
  };
  const fit = attempt.profile.filters.filter(({ name }) => name === 'NodeResourcesFit');
  const profile = { ...attempt.profile, filters: [nodePolicy, ...fit] };
  const nominations = state.nominator.all();

  const { diagnosis } = findFeasible(info, profile, { cluster, nominations });
  if (diagnosis === undefined) return reportRoom(attempt);
  state.queue.reject(queued, new Set([RESIZE]), clock.monotonic());

  const plan = profile.canPreempt
    ? planPreemption(info, { profile, cluster, nominations, diagnosis })
    : undefined;
  if (plan?.nodeName === undefined) {
    events.event(info.pod, 'Warning', 'FailedScheduling', fitMessage(diagnosis, plan?.message));
    return;
  }

  const { nodeName, victims } = plan;
  const message = `found potential victims for pod resize on node ${nodeName}, preempting ${victims.length} victims`;
  events.event(info.pod, 'Warning', 'FailedScheduling', fitMessage(diagnosis, message));
  state.metrics?.preempted(victims.length);
  log.info('preempting for a resize', {
    key: info.key,
    node: nodeName,
    victims: victims.map(({ key }) => key),
  });
  evictVictims(info.pod, plan, state.deps).catch((error: unknown) => retry(attempt, error));
}

/** Returns a copy of the node without the pod. Other deferred resizes get no room, as in the kubelet. */
function asKubeletCounts(node: NodeInfo, key: string): NodeInfo {
  const copy = node.clone();
  copy.removePod(key);
  for (const other of node.pods()) {
    if (other.key === key || !isResizeDeferred(other.pod)) continue;
    copy.removePod(other.key);
    copy.addPod({ ...other, requests: heldRequests(other.pod) });
  }
  return copy;
}

/** Sets the condition only on this version of the pod, because the kubelet may have resized it meanwhile. */
function reportRoom(attempt: Attempt): void {
  const { client, clock } = attempt.state.deps;
  const { name, namespace, uid, resourceVersion, generation } = attempt.queued.info.pod.metadata;
  const condition = {
    ...EVALUATED,
    observedGeneration: generation,
    lastTransitionTime: rfc3339(clock.now()),
  };
  const patch = { metadata: { uid, resourceVersion }, status: { conditions: [condition] } };
  client
    .patch(Pod, { name, namespace }, patch, { subresource: 'status' })
    .catch((error: unknown) => retry(attempt, error));
}

/** Requeues the pod after a failed request, if its resize still waits. */
function retry({ state, queued }: Attempt, error: unknown): void {
  const { key } = queued.info;
  state.deps.log.info('failed to make room for a resize', { key, err: errorMessage(error) });
  const info = state.cache.placed(key)?.info;
  if (info === undefined || !waitsForRoom(info.pod)) return;

  state.queue.delete(key);
  state.queue.retry({ ...queued, info }, state.deps.clock.monotonic());
  state.wakeUp();
}
