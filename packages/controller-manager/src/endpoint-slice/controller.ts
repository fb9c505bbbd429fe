/**
 * EndpointSlice controller — maintains the slices of a Service with a selector: the addresses of its pods,
 * and whether they can receive traffic.
 * Reads: services, pods, nodes, endpointslices (cache). Writes: endpointslices.
 * Invariants
 *   EPS-1  at most ENDPOINTS_MAX endpoints per slice
 *   EPS-2  the name of a new slice is derived from the Service and a number, so that an outdated cache cannot
 *          create the same slice twice
 */
import {
  EndpointSlice,
  isNodeReady,
  isStatus,
  newControllerRef,
  Node,
  objectKey,
  Pod,
  semanticEqual,
  Service,
} from '@kubelab/api';
import {
  type ControllerDeps,
  type ControllerSpec,
  type DeepReadonly,
  done,
  type ObjectKey,
  type Result,
} from '@kubelab/client';
import { errorMessage } from '@kubelab/component-base';
import type { CachedService } from '../shared/endpoint-address.ts';
import { indexByNode } from '../shared/node-index.ts';
import { restAfter } from '../shared/rest.ts';
import { hasSelector, serviceSelection } from '../shared/service-watch.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { TRIGGER_TIME, TriggerTimes } from '../shared/trigger-time.ts';
import type { Enqueue } from '../shared/watching.ts';
import { deleteSeen, isNamespaceTerminating } from '../shared/writes.ts';
import { wantsTopologyHints, zoneShares } from './topology.ts';
import { planSlices, type CachedSlice, serviceNameOf, sliceLabels, type SlicePlan } from './plan.ts';

const BY_SERVICE = 'service';
const WORKERS = 5;

export function endpointSliceController({ client, informers, events }: ControllerDeps): ControllerSpec {
  const services = informers.of(Service);
  const pods = informers.of(Pod);
  const nodes = informers.of(Node);
  const slices = informers.of(EndpointSlice);
  const podsOn = indexByNode(pods);
  const selection = serviceSelection(services, pods);
  const triggerTimes = new TriggerTimes();
  /**
   * For each Service, the last reported reason why it has no topology hints, or an empty string if it has
   * hints.
   */
  const reportedProblems = new Map<ObjectKey, string>();
  const serviceKeyOf = (slice: CachedSlice) =>
    objectKey({ metadata: { namespace: slice.metadata.namespace, name: serviceNameOf(slice) } });
  slices.addIndex(BY_SERVICE, (slice) => (serviceNameOf(slice) === undefined ? [] : [serviceKeyOf(slice)]));

  return {
    name: 'endpointslice',
    workers: WORKERS,
    watch(enqueue) {
      selection.watch(enqueue);
      watchNodes(enqueue);
      const wake = (slice: CachedSlice) => serviceNameOf(slice) !== undefined && enqueue(serviceKeyOf(slice));
      slices.addHandler({
        onAdd: wake,
        onUpdate: (old, slice) => {
          wake(slice);
          if (serviceNameOf(old) !== serviceNameOf(slice)) wake(old);
        },
        onDelete: wake,
      });
    },
    reconcile,
  };

  async function reconcile(key: ObjectKey): Promise<Result> {
    const service = services.get(key);
    const own = slices
      .byIndex(BY_SERVICE, key)
      .filter((slice) => slice.metadata.deletionTimestamp === undefined);
    if (service === undefined) {
      triggerTimes.forget(key);
      reportedProblems.delete(key);
      await allOrThrow(own.map((slice) => deleteSeen(client, EndpointSlice, slice)));
      return done;
    }
    if (!hasSelector(service) || service.spec.type === 'ExternalName') return done;
    const endpointPods = selection.podsOf(service);
    const triggerTime = triggerTimes.next(key, service, endpointPods);
    const isByZones = wantsTopologyHints(service.metadata.annotations);
    const shares = isByZones ? { shares: zoneShares(nodes.list()) } : undefined;
    const plan = planSlices(service, endpointPods, (name) => nodes.get(name), own, shares);
    await carryOut(service, plan, own, triggerTime);
    if (isByZones) reportHints(service, key, plan.hintProblem ?? '');
    else reportedProblems.delete(key);
    return restAfter(endpointPods.length);
  }

  /** Records an event when the topology hints of a Service become enabled or disabled. */
  function reportHints(service: CachedService, key: ObjectKey, problem: string): void {
    if (reportedProblems.get(key) === problem) return;
    reportedProblems.set(key, problem);
    if (problem === '')
      events.event(service, 'Normal', 'TopologyAwareHintsEnabled', 'Topology Aware Hints has been enabled');
    else events.event(service, 'Warning', 'TopologyAwareHintsDisabled', problem);
  }

  /**
   * Requeues Services when nodes change. Adding or deleting a node affects the Services that select its pods.
   * It also affects topology hints, which depend on each zone's share of the cluster's CPU.
   */
  function watchNodes(enqueue: Enqueue): void {
    const factsOf = ({ metadata, status }: DeepReadonly<Node>) => [
      metadata.labels,
      status?.allocatable?.cpu,
      isNodeReady({ status }),
    ];
    const wakeHinted = () => {
      for (const service of services.list())
        if (wantsTopologyHints(service.metadata.annotations)) enqueue(objectKey(service));
    };
    const wakeAll = ({ metadata }: DeepReadonly<Node>) => {
      wakeHinted();
      for (const pod of podsOn(metadata.name)) selection.wakeServicesOf(pod, enqueue);
    };
    nodes.addHandler({
      onAdd: wakeAll,
      onUpdate: (old, node) => !semanticEqual(factsOf(old), factsOf(node)) && wakeHinted(),
      onDelete: wakeAll,
    });
  }

  async function carryOut(
    service: CachedService,
    plan: SlicePlan,
    own: readonly CachedSlice[],
    triggerTime: string | undefined,
  ): Promise<void> {
    const labels = sliceLabels(service);
    const annotations = triggerTime === undefined ? undefined : { [TRIGGER_TIME]: triggerTime };
    const updated = new Set(plan.update.map(({ slice }) => slice));
    const relabel = own.filter(
      (slice) =>
        !updated.has(slice) && !plan.remove.includes(slice) && !semanticEqual(slice.metadata.labels, labels),
    );
    const write = (slice: CachedSlice, { ports, endpoints }: Pick<CachedSlice, 'ports' | 'endpoints'>) =>
      client.update(EndpointSlice, {
        ...slice,
        metadata: { ...slice.metadata, labels, annotations: withTriggerTime(slice, triggerTime) },
        ports,
        endpoints,
      });
    const create = ({ name, addressType, ports, endpoints }: SlicePlan['create'][number]) =>
      client.create(EndpointSlice, {
        metadata: {
          name,
          generateName: `${service.metadata.name}-`,
          namespace: service.metadata.namespace,
          labels,
          annotations,
          ownerReferences: [newControllerRef(service, Service)],
        },
        addressType,
        ports: [...ports],
        endpoints: [...endpoints],
      });
    try {
      await allOrThrow([
        ...plan.update.map(({ slice, ...content }) => write(slice, content)),
        ...relabel.map((slice) => write(slice, slice)),
      ]);
      // Stop at the first failure. With an outdated cache, a later slice could repeat an existing one's
      // endpoints.
      for (const slice of plan.create) await create(slice);
      await allOrThrow(plan.remove.map((slice) => deleteSeen(client, EndpointSlice, slice)));
    } catch (error) {
      if (isNamespaceTerminating(error)) return;
      // These errors only mean that the cache is stale, so they are retried without an event.
      if (isStatus(error, 'Conflict', 'AlreadyExists', 'NotFound')) throw error;
      const message = `Error updating Endpoint Slices for Service ${objectKey(service)}: ${errorMessage(error)}`;
      events.event(service, 'Warning', 'FailedToUpdateEndpointSlices', message);
      throw error;
    }
  }
}

/** Returns the slice's annotations with the trigger time set to `time`, or removed if `time` is undefined. */
function withTriggerTime(
  { metadata }: CachedSlice,
  time: string | undefined,
): Record<string, string> | undefined {
  const { [TRIGGER_TIME]: _, ...others } = metadata.annotations ?? {};
  const all = { ...others, ...(time === undefined ? {} : { [TRIGGER_TIME]: time }) };
  return Object.keys(all).length === 0 ? undefined : all;
}
