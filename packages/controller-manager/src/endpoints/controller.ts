/**
 * Endpoints controller — maintains one Endpoints object (the predecessor of EndpointSlices) for each Service
 * with a selector. Reads: services, pods, endpoints (cache). Writes: endpoints.
 */
import { Endpoints, isStatus, objectKey, Pod, semanticEqual, Service } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey, type Result } from '@kubelab/client';
import { isHeadless, type CachedService } from '../shared/endpoint-address.ts';
import { restAfter } from '../shared/rest.ts';
import { hasSelector, serviceSelection } from '../shared/service-watch.ts';
import { TRIGGER_TIME, TriggerTimes } from '../shared/trigger-time.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { deleteSeen, isNamespaceTerminating } from '../shared/writes.ts';
import { planSubsets, truncate } from './plan.ts';

const MANAGED_BY = 'endpoints.kubernetes.io/managed-by';
const MANAGER = 'endpoint-controller';
const HEADLESS = 'service.kubernetes.io/headless';
const OVER_CAPACITY = 'endpoints.kubernetes.io/over-capacity';
const WORKERS = 5;

export function endpointsController({ client, informers, events }: ControllerDeps): ControllerSpec {
  const services = informers.of(Service);
  const pods = informers.of(Pod);
  const endpoints = informers.of(Endpoints);

  const selection = serviceSelection(services, pods);
  const triggerTimes = new TriggerTimes();
  /**
   * The uids of Endpoints whose Service was deleted while this controller was watching. Only these are
   * cleaned up. Other Endpoints without a Service are kept, because a user may create the Endpoints first and
   * the Service later.
   */
  const leftOver = new Map<ObjectKey, string>();

  return {
    name: 'endpoint',
    workers: WORKERS,
    watch(enqueue) {
      services.addHandler({
        onDelete: (service) => {
          const found = endpoints.get(objectKey(service));
          if (found !== undefined) leftOver.set(objectKey(service), found.metadata.uid);
        },
      });
      selection.watch(enqueue);
      // Requeue on every Endpoints change, even one that this controller made. An earlier pass may have read
      // a stale cache and wrongly found nothing to do.
      enqueueSelf(endpoints, enqueue);
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey): Promise<Result> {
    const service = services.get(key);
    const found = endpoints.get(key);
    if (service === undefined) {
      triggerTimes.forget(key);
      const isOurs = found?.metadata.labels?.[MANAGED_BY] === MANAGER;
      if (found !== undefined && (isOurs || leftOver.get(key) === found.metadata.uid))
        await deleteSeen(client, Endpoints, found);
      leftOver.delete(key);
      return done;
    }
    leftOver.delete(key);
    if (!hasSelector(service) || service.spec.type === 'ExternalName') return done;
    const endpointPods = selection.podsOf(service);
    const triggerTime = triggerTimes.next(key, service, endpointPods);
    const { subsets, isOverCapacity } = truncate(planSubsets(service, endpointPods));
    const labels = labelsFor(service);
    const ownAnnotations = isOverCapacity ? { [OVER_CAPACITY]: 'truncated' } : {};
    const { [TRIGGER_TIME]: _, ...annotationsBefore } = found?.metadata.annotations ?? {};
    const isSame =
      semanticEqual(found?.subsets ?? [], subsets) &&
      semanticEqual(found?.metadata.labels, labels) &&
      semanticEqual(annotationsBefore, ownAnnotations);
    if (found !== undefined && isSame) return restAfter(endpointPods.length);
    const annotations = {
      ...ownAnnotations,
      ...(triggerTime === undefined ? {} : { [TRIGGER_TIME]: triggerTime }),
    };
    const { name, namespace } = service.metadata;
    try {
      if (found === undefined)
        await client.create(Endpoints, { metadata: { name, namespace, labels, annotations }, subsets });
      else
        await client.update(Endpoints, {
          ...found,
          metadata: { ...found.metadata, labels, annotations },
          subsets,
        });
    } catch (error) {
      if (isNamespaceTerminating(error)) return done;
      const what = found === undefined ? 'create' : 'update';
      if (!isStatus(error, 'Conflict', 'AlreadyExists')) {
        const reason = found === undefined ? 'FailedToCreateEndpoint' : 'FailedToUpdateEndpoint';
        events.event(service, 'Warning', reason, `Failed to ${what} endpoint ${key}: ${String(error)}`);
      }
      throw error;
    }
    return restAfter(endpointPods.length);
  }
}

function labelsFor(service: CachedService): Record<string, string> {
  const { [HEADLESS]: _, ...labels } = service.metadata.labels ?? {};
  return {
    ...labels,
    [MANAGED_BY]: MANAGER,
    ...(isHeadless(service) ? { [HEADLESS]: '' } : {}),
  };
}
