import { controllerOf } from '@kubelab/api/owners';
import { isTerminating } from '@kubelab/api/pods';
import { ApiError, kube, mergePatch } from '../api/http.ts';
import { notify } from '../shell/notices.tsx';
import type { NodeObject, PodObject } from './types.ts';

/** The delay before retrying an eviction that a disruption budget rejected. */
const RETRY_MS = 1000;
const DRAIN_MS = 5 * 60_000;

export function cordon(node: NodeObject, isCordoned: boolean): Promise<unknown> {
  const spec = { unschedulable: isCordoned ? true : null };
  return mergePatch(`/api/v1/nodes/${encodeURIComponent(node.metadata.name)}`, { spec });
}

/** Does what `kubectl drain --ignore-daemonsets` does: cordons the node and evicts its pods. */
export async function drain(node: NodeObject, pods: readonly PodObject[]): Promise<void> {
  await cordon(node, true);
  const leaving = pods.filter((pod) => {
    const kind = controllerOf(pod)?.kind;
    return !isTerminating(pod) && kind !== 'DaemonSet' && kind !== 'Node';
  });
  await Promise.all(leaving.map(evict));
  notify(
    `${node.metadata.name} is drained: ${leaving.length} pods were evicted. Uncordon it to make it schedulable again.`,
  );
}

async function evict({ metadata: { name, namespace = '' } }: PodObject): Promise<void> {
  const untilMs = performance.now() + DRAIN_MS;
  for (;;) {
    try {
      await kube(`/api/v1/namespaces/${namespace}/pods/${encodeURIComponent(name)}/eviction`, {
        method: 'POST',
        body: { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } },
      });
      return;
    } catch (error) {
      if (error instanceof ApiError && error.code === 404) return;
      const mayRetry = error instanceof ApiError && error.code === 429 && performance.now() < untilMs;
      if (!mayRetry) throw error;
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}
