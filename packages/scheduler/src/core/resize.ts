/**
 * How the scheduler sees a pod that is resized in place. Its spec has the desired requests, and its status
 * has those that the kubelet has allocated and applied. The kubelet defers a resize for which its node has no
 * room, and rejects one that can never fit as infeasible. Pure.
 */
import {
  type DeepReadonly,
  getCondition,
  type Pod,
  podRequests,
  type ResourceAmounts,
  resourceAmounts,
} from '@kubelab/api';

type AnyPod = DeepReadonly<Pod>;
type Status = Pick<NonNullable<AnyPod['status']>, 'allocatedResources' | 'resources'>;

/** The name of upstream's plugin for deferred resizes. */
export const RESIZE = 'DeferredPodScheduling';

/** The pod condition which tells the kubelet that the node now has room for a deferred resize. */
export const EVALUATED = {
  type: 'SchedulerEvaluationCompleted',
  status: 'True',
  reason: 'DeferredPodResize',
};

const pendingReason = ({ status }: AnyPod) => getCondition(status?.conditions, 'PodResizePending')?.reason;

export function isResizeDeferred(pod: AnyPod): boolean {
  return pendingReason(pod) === 'Deferred';
}

/** Reports whether the pod has a deferred resize, and the scheduler has not yet found room for it. */
export function waitsForRoom(pod: AnyPod): boolean {
  const evaluated = getCondition(pod.status?.conditions, EVALUATED.type);
  return (
    isResizeDeferred(pod) &&
    (evaluated === undefined || evaluated.observedGeneration !== pod.metadata.generation)
  );
}

/** Returns the room that a pod needs on its node. During a resize, that is the larger of the two sizes. */
export function reservedRequests(pod: AnyPod): ResourceAmounts {
  // A resize increments the generation.
  if (!pod.spec.nodeName || (pod.metadata.generation ?? 1) === 1) return podRequests(pod);
  return pendingReason(pod) === 'Infeasible'
    ? heldRequests(pod)
    : larger(podRequests(pod), heldRequests(pod));
}

/** Returns the requests that the kubelet has granted to the pod, whatever its spec asks for. */
export function heldRequests(pod: AnyPod): ResourceAmounts {
  return larger(
    reportedRequests(pod, (status) => status?.allocatedResources),
    reportedRequests(pod, (status) => status?.resources?.requests ?? status?.allocatedResources),
  );
}

/** Sums the requests that `read` finds in the status. The spec stands in for those that are not reported. */
function reportedRequests(
  { spec, status }: AnyPod,
  read: (status?: Status) => Status['allocatedResources'],
): ResourceAmounts {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const reported = (container: AnyPod['spec']['containers'][number]) => {
    const requests = read(statuses.find(({ name }) => name === container.name));
    return requests === undefined ? container : { ...container, resources: { requests } };
  };
  const containers = spec.containers.map(reported);
  const total = podRequests({
    spec: { ...spec, containers, initContainers: spec.initContainers?.map(reported) },
  });

  const ofPod = resourceAmounts(read(status));
  for (const name of Object.keys(spec.resources?.requests ?? {}))
    total[name] = ofPod[name] ?? total[name] ?? 0;
  return total;
}

function larger(a: ResourceAmounts, b: ResourceAmounts): ResourceAmounts {
  const names = Object.keys({ ...a, ...b });
  return Object.fromEntries(names.map((name) => [name, Math.max(a[name] ?? 0, b[name] ?? 0)]));
}
