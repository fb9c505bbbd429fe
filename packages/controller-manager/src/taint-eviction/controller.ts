/**
 * Taint eviction controller — deletes pods that do not tolerate, or no longer tolerate, a NoExecute taint of their node.
 * Reads: nodes, pods (cache). Writes: pods/status (DisruptionTarget), pod deletions.
 * Invariants
 *   TE-1  a pod is deleted only while its node, as last seen, has a taint that the pod's tolerations do not cover
 *   TE-2  tolerationSeconds are counted by this process's own clock, from when it first saw both the pod and the taint;
 *         a restart resets the countdown
 */
import { isTerminating, Node, objectKey, Pod, semanticEqual } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey } from '@kubelab/client';
import { assert, rfc3339 } from '@kubelab/component-base';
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

export function taintEvictionController({
  client,
  informers,
  events,
  clock,
}: ControllerDeps): ControllerSpec {
  const nodes = informers.of(Node);
  const pods = informers.of(Pod);
  /** For each pod, the time at which its `tolerationSeconds` countdown started. */
  const tolerating = new Map<ObjectKey, { readonly uid: string; readonly sinceMs: number }>();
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
        const leftMs = sinceMs(key, pod) + stay.ms - clock.monotonic();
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

  function sinceMs(key: ObjectKey, pod: CachedPod): number {
    const known = tolerating.get(key);
    if (known?.uid === pod.metadata.uid) return known.sinceMs;
    const sinceMsNow = clock.monotonic();
    tolerating.set(key, { uid: pod.metadata.uid, sinceMs: sinceMsNow });
    return sinceMsNow;
  }

  function tell(pod: CachedPod, message: string): void {
    events.event(pod, 'Normal', 'TaintManagerEviction', message);
  }
}
