import { labelSetMatcher, objectKey, type Pod, semanticEqual, type Service } from '@kubelab/api';
import type { Informer, ObjectKey } from '@kubelab/client';
import { endpointFacts, type CachedService } from './endpoint-address.ts';
import type { CachedPod } from './pods.ts';
import { type Enqueue, enqueueSelf } from './watching.ts';

/**
 * Queues a Service when the Service or one of the pods that it selects changes. For a pod update, both the old and the new labels are
 * matched.
 */
export function watchServicesAndPods(
  services: Informer<Service>,
  pods: Informer<Pod>,
  enqueue: Enqueue,
): void {
  enqueueSelf(services, enqueue);
  pods.addHandler({
    onAdd: (pod) => void wakeServicesOf(services, pod, enqueue),
    onUpdate: (old, pod) => {
      if (semanticEqual(endpointFacts(old), endpointFacts(pod))) return;
      const woken = wakeServicesOf(services, pod, enqueue);
      if (!semanticEqual(old.metadata.labels, pod.metadata.labels))
        wakeServicesOf(services, old, enqueue, woken);
    },
    onDelete: (pod) => void wakeServicesOf(services, pod, enqueue),
  });
}

/** Queues the Services that select the pod, except those in `already`. Returns all Services queued so far. */
export function wakeServicesOf(
  services: Informer<Service>,
  pod: CachedPod,
  enqueue: Enqueue,
  already = new Set<ObjectKey>(),
): Set<ObjectKey> {
  for (const service of services.byNamespace(pod.metadata.namespace ?? '')) {
    const key = objectKey(service);
    if (already.has(key) || !isSelected(service, pod)) continue;
    already.add(key);
    enqueue(key);
  }
  return already;
}

/** Reports whether the Service has a selector. Controllers do not manage the endpoints of a Service without a selector. */
export function hasSelector(service: CachedService): boolean {
  return service.spec.selector !== undefined && Object.keys(service.spec.selector).length > 0;
}

export function isSelected(service: CachedService, pod: CachedPod): boolean {
  return hasSelector(service) && labelSetMatcher(service.spec.selector).matches(pod.metadata.labels);
}

export function podsOfService(service: CachedService, pods: Informer<Pod>): CachedPod[] {
  const matcher = labelSetMatcher(service.spec.selector);
  return pods
    .byNamespace(service.metadata.namespace ?? '')
    .filter((pod) => matcher.matches(pod.metadata.labels));
}
