import { labelSetMatcher, objectKey, type Pod, semanticEqual, type Service } from '@kubelab/api';
import type { Informer } from '@kubelab/client';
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
    onAdd: (pod) => wakeServicesOf(services, [pod], enqueue),
    onUpdate: (old, pod) => {
      if (semanticEqual(endpointFacts(old), endpointFacts(pod))) return;
      const hasSameLabels = semanticEqual(old.metadata.labels, pod.metadata.labels);
      wakeServicesOf(services, hasSameLabels ? [pod] : [pod, old], enqueue);
    },
    onDelete: (pod) => wakeServicesOf(services, [pod], enqueue),
  });
}

/** Queues each Service that selects any of the given versions of one pod. */
export function wakeServicesOf(services: Informer<Service>, versions: CachedPod[], enqueue: Enqueue): void {
  for (const service of services.byNamespace(versions[0]?.metadata.namespace ?? ''))
    if (versions.some((pod) => isSelected(service, pod))) enqueue(objectKey(service));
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
