import { setTimeout as delay } from 'node:timers/promises';
import { ENDED_BY_RESET } from '@kubelab/api/reset';
import { rfc3339 } from '@kubelab/component-base';
import type { Change } from './core/differences.ts';
import { podOf, PODS, valueOf } from './core/objects.ts';
import type { StoreCopy } from './store-copy.ts';
import type { StoreGateway } from './store-gateway.ts';

/**
 * If no pod has terminated for this long, the remaining pods are deleted without waiting for their kubelets.
 */
const SILENCE_MS = 30_000;
export const POLL_MS = 20;

/**
 * Marks the pods as deleted and removes their finalizers. Then waits for the kubelets to clean up the
 * containers and mounts, and to delete the Pod objects. `nodes` lists the nodes whose kubelets are known to
 * be running.
 */
export async function endPods(
  store: StoreGateway,
  live: StoreCopy,
  keys: readonly string[],
  nodes: ReadonlySet<string>,
): Promise<void> {
  let untilMs = performance.now() + SILENCE_MS;
  for (let left = keys; left.length > 0;) {
    if (performance.now() > untilMs) return store.write(left.map((key) => ({ key })));
    await store.write(
      left.flatMap((key): Change[] => {
        const stored = live.objects.get(key);
        const pod = podOf(stored);
        if (pod === undefined) return [{ key }];
        const { nodeName } = pod.spec;
        if (nodeName === undefined && (pod.metadata.finalizers ?? []).length === 0) return [{ key }];
        if (pod.metadata.annotations?.[ENDED_BY_RESET] === pod.metadata.uid)
          return nodes.has(nodeName ?? '') ? [] : [{ key }];
        const metadata = {
          ...pod.metadata,
          annotations: { ...pod.metadata.annotations, [ENDED_BY_RESET]: pod.metadata.uid },
          finalizers: undefined,
          deletionTimestamp: rfc3339(Date.now()),
          // Use 1 s, because with a grace period of 0 the API server would remove the pod at the kubelet's
          // next status update.
          deletionGracePeriodSeconds: 1,
        };
        return [{ key, value: valueOf({ ...pod, metadata }), ifRevision: stored?.revision }];
      }),
    );
    await delay(POLL_MS);
    await live.read(PODS);
    const still = left.filter((key) => live.objects.has(key));
    if (still.length < left.length) untilMs = performance.now() + SILENCE_MS;
    left = still;
  }
}
