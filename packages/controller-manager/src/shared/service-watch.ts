import { labelSetMatcher, objectKey, type Pod, semanticEqual, type Service } from '@kubelab/api';
import { indexByLabels, indexBySelector, type Informer } from '@kubelab/client';
import { fieldsAffectingEndpoints, type CachedService } from './endpoint-address.ts';
import type { CachedPod } from './pods.ts';
import { type Enqueue, enqueueSelf } from './watching.ts';

/**
 * Matches Services and pods with each other. Must be called before the informers start, because it adds
 * indexes.
 */
export function serviceSelection(services: Informer<Service>, pods: Informer<Pod>) {
  const podsMatching = indexByLabels(pods);
  const servicesOf = indexBySelector(services, (service) =>
    hasSelector(service) ? labelSetMatcher(service.spec.selector) : undefined,
  );
  const wakeServicesOf = (pod: CachedPod, enqueue: Enqueue): void => {
    for (const service of servicesOf(pod)) enqueue(objectKey(service));
  };
  return {
    wakeServicesOf,
    podsOf: ({ metadata, spec }: CachedService): CachedPod[] =>
      podsMatching(metadata.namespace, labelSetMatcher(spec.selector)),
    /**
     * Queues a Service when the Service or one of the pods that it selects changes. For a pod update, both
     * the old and the new labels are matched.
     */
    watch(enqueue: Enqueue): void {
      enqueueSelf(services, enqueue);
      pods.addHandler({
        onAdd: (pod) => wakeServicesOf(pod, enqueue),
        onUpdate: (old, pod) => {
          if (semanticEqual(fieldsAffectingEndpoints(old), fieldsAffectingEndpoints(pod))) return;
          wakeServicesOf(pod, enqueue);
          if (!semanticEqual(old.metadata.labels, pod.metadata.labels)) wakeServicesOf(old, enqueue);
        },
        onDelete: (pod) => wakeServicesOf(pod, enqueue),
      });
    },
  };
}

/**
 * Reports whether the Service has a selector. Controllers do not manage the endpoints of a Service without a
 * selector.
 */
export function hasSelector(service: CachedService): boolean {
  return service.spec.selector !== undefined && Object.keys(service.spec.selector).length > 0;
}
