/**
 * Taint eviction controller — deletes pods that do not tolerate, or no longer tolerate, a NoExecute taint of their node.
 * Reads: nodes, pods (cache). Writes: pods/status (DisruptionTarget), pod deletions.
 * Invariants
 *   TE-1  a pod is deleted only while its node, as last seen, has a taint that the pod's tolerations do not cover
 *   TE-2  tolerationSeconds are counted by this process's own clock, from when it first saw both the pod and the taint;
 *         a restart resets the countdown, and a later change of tolerationSeconds does not change the deadline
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
  const tolerating = new Map<ObjectKey, Countdown>();
  const podsOn = indexByNode(pods);

  return {
    name: 'taint-eviction-controller',
    workers: WORKERS,
    watch(enqueue) {
      const wakePods = (node: Cached<Node>) => {
        for (const pod of podsOn(node.metadata.name)) enqueue(objectKey(pod));
      };
      const wakePod = (pod: CachedPod) => {
        if (hasNoExecute(nodes.get(pod.spec.nodeName ?? '')?.spec.taints)) enqueue(objectKey(pod));
      };
      nodes.addHandler({
        onAdd: (node) => hasNoExecute(node.spec.taints) && wakePods(node),
        onUpdate: (old, node) => !semanticEqual(old.spec.taints, node.spec.taints) && wakePods(node),
      });
      pods.addHandler({
        onAdd: wakePod,
        onUpdate: (old, pod) => {
          const moved = old.spec.nodeName !== pod.spec.nodeName;
          if (moved || !semanticEqual(old.spec.tolerations, pod.spec.tolerations)) wakePod(pod);
        },
        onDelete: (pod) => tolerating.delete(objectKey(pod)),
      });
    },
    async reconcile(key) {
      const pod = pods.get(key);
      if (pod === undefined || isTerminating(pod)) {
        tolerating.delete(key);
        return done;
      }
      // #region eviction
      const taints = nodes.get(pod.spec.nodeName ?? '')?.spec.taints ?? [];
      const stay = stayUnder(taints, pod.spec.tolerations ?? []);
      if (stay === 'forever') {
        if (tolerating.delete(key)) tell(pod, `Cancelling deletion of Pod ${key}`);
        return done;
      }
      if (stay !== 'now') {
        const leftMs = deadlineMs(pod, taints, stay.ms) - clock.monotonic();
        if (leftMs > 0) return { requeueAfterMs: leftMs };
      }
      assert(hasNoExecute(taints), 'TE-1');
      tolerating.delete(key);
      tell(pod, `Marking for deletion Pod ${key}`);
      await evictPod(client, pod, DISRUPTION_TARGET, rfc3339(clock.now())); // Deletes the Pod.
      // #endregion
      return done;
    },
  };

  /**
   * Returns when the pod is evicted. Unlike upstream, a running countdown takes the new length `ms` when the node becomes or stops being
   * unreachable, because labs tolerate the two states for very different times (ADR 0003).
   */
  function deadlineMs(pod: CachedPod, taints: readonly Cached<Taint>[], ms: number): number {
    const { uid } = pod.metadata;
    const isUnreachable = taints.some(({ key, effect }) => key === UNREACHABLE && effect === 'NoExecute');
    let countdown = tolerating.get(objectKey(pod));
    if (countdown?.uid !== uid) countdown = { uid, sinceMs: clock.monotonic(), ms, isUnreachable };
    else if (countdown.isUnreachable !== isUnreachable) countdown = { ...countdown, ms, isUnreachable };
    tolerating.set(objectKey(pod), countdown);
    return countdown.sinceMs + countdown.ms;
  }

  function tell(pod: CachedPod, message: string): void {
    events.event(pod, 'Normal', 'TaintManagerEviction', message);
  }
}
