/**
 * The taint eviction controller deletes pods that do not tolerate a NoExecute taint of their node. If a
 * toleration has `tolerationSeconds`, the pod is deleted when that time is up, unless the taint is removed
 * first. The controller does not replace the pod; its owner, such as a ReplicaSet, does.
 *
 * In Kubernetes: `processPodOnNode` in pkg/controller/tainteviction/taint_eviction.go.
 *
 * Reads: nodes, pods (cache). Writes: pods/status (DisruptionTarget), pod deletions.
 * Invariants
 *   TE-1  a pod is deleted only while its node, as last seen, has a taint that the pod's tolerations do not
 *         cover
 *   TE-2  tolerationSeconds are counted by this process's own clock, from when it first saw both the pod and
 *         the taint; a restart resets the countdown, and a later change of tolerationSeconds does not change
 *         the deadline, unless the node becomes or stops being unreachable
 */
import { isTerminating, Node, objectKey, Pod, semanticEqual, type Taint } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey } from '@kubelab/client';
import { assert, rfc3339 } from '@kubelab/component-base';
import { UNREACHABLE } from '../node-lifecycle/plan.ts';
import { indexByNode } from '../shared/node-index.ts';
import type { Cached } from '../shared/objects.ts';
import { evictPod } from '../shared/pod-condition.ts';
import type { CachedPod } from '../shared/pods.ts';
import { hasNoExecute, stayUnder } from './plan.ts';

const WORKERS = 16;
const DISRUPTION_TARGET = {
  reason: 'DeletionByTaintManager',
  message: 'Taint manager: deleting due to NoExecute taint',
};

/** The `tolerationSeconds` countdown of a pod. */
interface Countdown {
  /** Tells the pod apart from an earlier one with the same name. */
  readonly uid: string;
  readonly sinceMs: number;
  readonly ms: number;
  readonly isUnreachable: boolean;
}

export function taintEvictionController({
  client,
  informers,
  events,
  clock,
}: ControllerDeps): ControllerSpec {
  const nodes = informers.of(Node);
  const pods = informers.of(Pod);
  const countdowns = new Map<ObjectKey, Countdown>();
  const podsOn = indexByNode(pods);

  return {
    name: 'taint-eviction-controller',
    workers: WORKERS,
    watch(enqueue) {
      const enqueuePodsOn = (node: Cached<Node>) => {
        for (const pod of podsOn(node.metadata.name)) enqueue(objectKey(pod));
      };
      const enqueueIfTainted = (pod: CachedPod) => {
        if (hasNoExecute(nodes.get(pod.spec.nodeName ?? '')?.spec.taints)) enqueue(objectKey(pod));
      };

      nodes.addHandler({
        onAdd: (node) => hasNoExecute(node.spec.taints) && enqueuePodsOn(node),
        onUpdate: (old, node) => !semanticEqual(old.spec.taints, node.spec.taints) && enqueuePodsOn(node),
      });

      pods.addHandler({
        onAdd: enqueueIfTainted,
        onUpdate: (old, pod) => {
          const isNewlyBound = old.spec.nodeName !== pod.spec.nodeName;
          if (isNewlyBound || !semanticEqual(old.spec.tolerations, pod.spec.tolerations))
            enqueueIfTainted(pod);
        },
        onDelete: (pod) => countdowns.delete(objectKey(pod)),
      });
    },
    async reconcile(key) {
      const pod = pods.get(key);
      if (pod === undefined || isTerminating(pod)) {
        countdowns.delete(key);
        return done;
      }

      // #region eviction
      const taints = nodes.get(pod.spec.nodeName ?? '')?.spec.taints ?? [];
      const stay = stayUnder(taints, pod.spec.tolerations ?? []); // How long the pod may stay on its node.
      if (stay === 'forever') {
        if (countdowns.delete(key)) recordEvent(pod, `Cancelling deletion of Pod ${key}`);
        return done;
      }

      if (stay !== 'now') {
        const leftMs = trackDeadline(pod, taints, stay.ms) - clock.monotonic();
        if (leftMs > 0) return { requeueAfterMs: leftMs };
      }

      assert(hasNoExecute(taints), 'TE-1');
      countdowns.delete(key);
      recordEvent(pod, `Marking for deletion Pod ${key}`);
      await evictPod(client, pod, DISRUPTION_TARGET, rfc3339(clock.now())); // Deletes the Pod.
      // #endregion
      return done;
    },
  };

  /**
   * Starts the pod's countdown if it has none, and returns when it ends, on the monotonic clock.
   *
   * Unlike upstream, a running countdown takes the new length `ms` when the node becomes or stops being
   * unreachable, because a lab's pods tolerate the taint `not-ready` much longer than `unreachable` (ADR
   * 0003).
   */
  function trackDeadline(pod: CachedPod, taints: readonly Cached<Taint>[], ms: number): number {
    const { uid } = pod.metadata;
    const isUnreachable = taints.some(({ key, effect }) => key === UNREACHABLE && effect === 'NoExecute');

    let countdown = countdowns.get(objectKey(pod));
    if (countdown?.uid !== uid) countdown = { uid, sinceMs: clock.monotonic(), ms, isUnreachable };
    else if (countdown.isUnreachable !== isUnreachable) countdown = { ...countdown, ms, isUnreachable };

    countdowns.set(objectKey(pod), countdown);
    return countdown.sinceMs + countdown.ms;
  }

  function recordEvent(pod: CachedPod, message: string): void {
    events.event(pod, 'Normal', 'TaintManagerEviction', message);
  }
}
