/**
 * Service load balancer controller — assigns each Service of type LoadBalancer one address per IP family from
 * the lab's network, like a cloud provider. The kube-proxy on each node forwards the Service's traffic.
 * Reads: services, deployments (cache). Writes: services/status, including the cleanup finalizer.
 * Invariants
 *   LBA-1  an address belongs to one Service
 *   LBA-2  a Service keeps its address as long as its type is LoadBalancer and the address is still in the
 *          lab's network
 *   LBA-3  a Service has the cleanup finalizer before it gets an address, and loses it only when it has no
 *          address from this controller
 *   LBA-4  a Service that another load balancer handles is left to it, and gets an event
 */
import {
  Deployment,
  getCondition,
  isStatus,
  type LoadBalancerIngress,
  objectKey,
  removeCondition,
  Service,
  setCondition,
} from '@kubelab/api';
import { ADDON_YIELDED, otherBalancerOf, otherManagerOf } from '@kubelab/api/addons';
import { type ControllerDeps, type ControllerSpec, type DeepReadonly, done } from '@kubelab/client';
import { assert, errorMessage, rfc3339 } from '@kubelab/component-base';
import { ipFamilyOf, splitList } from '@kubelab/component-base/ip';
import { patchSeen } from '../shared/writes.ts';
import { AddressRange } from './address-range.ts';
import { isMetalLb } from './metallb.ts';

/**
 * The retry interval when no address is free. Retries are needed because an address can be released without
 * an event that this controller sees.
 */
const FULL_RETRY_MS = 30_000;
const FINALIZER = 'service.kubernetes.io/load-balancer-cleanup';
/**
 * A Service only has this condition while it cannot get an address. Unlike an event, it does not expire, and
 * a Gateway can repeat it.
 */
const ASSIGNED = 'kubelab.dev/AddressAssigned';
/** An address that is removed once is replaced. If it happens again, a controller is removing it. */
const REMOVALS_MAX = 2;
const BY_PRODUCT = 'load-balancer';

export function serviceLoadBalancerController(
  { client, informers, events, clock }: ControllerDeps,
  { range, hostname = '' }: { readonly range: string; readonly hostname?: string },
): ControllerSpec {
  const services = informers.of(Service);
  const deployments = informers.of(Deployment);
  deployments.addIndex(BY_PRODUCT, (deployment) => (isMetalLb(deployment) ? ['metallb'] : []));
  const isOff = range === 'none';
  const ranges = splitList(isOff ? '' : range).map((text) => new AddressRange(text));
  const isOurs = (address: string) => ranges.some((one) => one.has(address));
  /**
   * The addresses that were just assigned to each Service. An entry is retained until the cache reflects the
   * assignment.
   */
  const justAssigned = new Map<string, readonly string[]>();
  /** How often something else has removed each Service's address. */
  const removals = new Map<string, number>();
  /** The reason for yielding that each Service's last event gave. */
  const told = new Map<string, string>();

  return {
    name: 'service-lb',
    // Only one worker, so that two passes cannot choose the same free address.
    workers: 1,
    watch(enqueue) {
      services.addHandler({
        onAdd: (service) => needsAttention(service) && enqueue(objectKey(service)),
        onUpdate(old, service) {
          const isRemoved = hasOwnAddress(old) && addressesOf(service).length === 0;
          if (!isBalanced(service)) removals.delete(objectKey(service));
          // This controller's own write would have removed the finalizer too.
          else if (isRemoved && hasFinalizer(service)) {
            removals.set(objectKey(service), (removals.get(objectKey(service)) ?? 0) + 1);
            justAssigned.delete(objectKey(service));
          }
          if (needsAttention(service) || isBalanced(old)) enqueue(objectKey(service));
          if (addressesOf(service).length < addressesOf(old).length) enqueueWaiting();
        },
        onDelete(service) {
          for (const map of [justAssigned, removals, told]) map.delete(objectKey(service));
          if (addressesOf(service).length > 0) enqueueWaiting();
        },
      });
      const metalLbChanged = () => {
        removals.clear();
        for (const service of services.list().filter(isBalanced)) enqueue(objectKey(service));
      };
      deployments.addHandler({
        onAdd: (deployment) => isMetalLb(deployment) && metalLbChanged(),
        onUpdate: (old, deployment) => isMetalLb(old) !== isMetalLb(deployment) && metalLbChanged(),
        onDelete: (deployment) => isMetalLb(deployment) && metalLbChanged(),
      });
      function enqueueWaiting(): void {
        for (const other of services.list())
          if (isBalanced(other) && addressesOf(other).length === 0) enqueue(objectKey(other));
      }
    },
    async reconcile(key) {
      const service = services.get(key);
      if (service === undefined) return done;
      const reason = reasonToYield(service);
      if (reason !== undefined) return await yieldService(service, reason).then(() => done);
      told.delete(key);

      const current = addressesOf(service);
      if (current.length > 0 || !isBalanced(service)) justAssigned.delete(key);
      if (!isBalanced(service)) {
        if (current.some(isOurs) || hasFinalizer(service)) await release(service);
        return done;
      }
      if (!hasFinalizer(service)) {
        // LBA-3. The watch event of this write starts the next pass.
        await write(service, { finalizers: [...(service.metadata.finalizers ?? []), FINALIZER] });
        return done;
      }
      const families = familiesOf(service).filter((family) => ranges.some((one) => one.family === family));
      const asked = service.spec.loadBalancerIP ?? '';
      const kept = families.map((family) =>
        current.find(
          (ip) =>
            isOurs(ip) &&
            ipFamilyOf(ip) === family &&
            (asked === '' || ipFamilyOf(asked) !== family || ip === asked),
        ),
      ); // LBA-2
      if (current.length === families.length && !kept.includes(undefined)) return done;
      if (justAssigned.has(key)) return done;
      const taken = new Set([
        ...[...justAssigned.values()].flat(),
        ...services.list().flatMap((other) => (objectKey(other) === key ? [] : addressesOf(other))),
      ]);
      const given: string[] = [];
      for (const [index, family] of families.entries()) {
        const isAsked = asked !== '' && ipFamilyOf(asked) === family;
        const range = ranges.find((one) => one.family === family);
        const ip = kept[index] ?? (isAsked ? asked : range?.firstFree(taken));
        if (ip === undefined || taken.has(ip) || !isOurs(ip)) {
          const why = ip === undefined ? 'no address is left' : `${ip} is taken or not in ${range?.text}`;
          const message = `Error syncing load balancer: failed to ensure load balancer: ${why}`;
          events.event(service, 'Warning', 'SyncLoadBalancerFailed', message);
          if (getCondition(service.status?.conditions, ASSIGNED)?.message !== why)
            await write(service, { failure: why });
          return { requeueAfterMs: FULL_RETRY_MS };
        }
        assert(!taken.has(ip), 'LBA-1');
        given.push(ip);
      }
      events.event(service, 'Normal', 'EnsuringLoadBalancer', 'Ensuring load balancer');
      // The name comes first, because scripts read the first entry. Ingresses and Gateways keep only their
      // IPs.
      const named = hostname === '' || isForIngresses(service) ? [] : [{ hostname }];
      await write(service, { ingress: [...named, ...given.map((ip) => ({ ip, ipMode: 'VIP' }))] });
      justAssigned.set(key, given);
      events.event(service, 'Normal', 'EnsuredLoadBalancer', 'Ensured load balancer');
      return done;
    },
  };

  function reasonToYield(service: DeepReadonly<Service>): string | undefined {
    if (isOff) return 'it is turned off';

    const [metalLb] = deployments.byIndex(BY_PRODUCT, 'metallb');
    if (metalLb !== undefined) return `MetalLB is installed (Deployment ${objectKey(metalLb)})`;

    const manager = otherBalancerOf(service);
    if (manager !== undefined) return `the field manager "${manager}" has set its address`;

    const isContested = (removals.get(objectKey(service)) ?? 0) >= REMOVALS_MAX;
    return isContested ? 'another controller keeps removing its address' : undefined;
  }

  /** LBA-4. Removes only what this controller has written. Cloud providers use the same finalizer. */
  async function yieldService(service: DeepReadonly<Service>, reason: string): Promise<void> {
    const key = objectKey(service);
    justAssigned.delete(key);
    if (isBalanced(service) && told.get(key) !== reason) {
      const message = `The built-in load balancer leaves this Service to other controllers, because ${reason}`;
      events.event(service, 'Normal', ADDON_YIELDED, message);
      told.set(key, reason);
    }

    const finalizerPath = ['f:metadata', 'f:finalizers', `v:"${FINALIZER}"`];
    // If the Service was copied from a cluster with its finalizer, kubectl manages that field.
    const isOwn = hasOwnAddress(service) || /^(kubectl|$)/.test(otherManagerOf(service, finalizerPath) ?? '');
    const hasOwnFinalizer = hasFinalizer(service) && isOwn;
    if (!hasOwnFinalizer && !hasOwnAddress(service)) return;
    await write(service, {
      ...(hasOwnFinalizer && { finalizers: otherFinalizers(service) }),
      ...(hasOwnAddress(service) && { ingress: [] }),
    });
  }

  /**
   * Takes back the Service's addresses. Addresses that another controller has published stay in the status.
   */
  async function release(service: DeepReadonly<Service>): Promise<void> {
    events.event(service, 'Normal', 'DeletingLoadBalancer', 'Deleting load balancer');
    await write(service, {
      finalizers: otherFinalizers(service),
      ...(addressesOf(service).some(isOurs) && { ingress: [] }),
    });
    events.event(service, 'Normal', 'DeletedLoadBalancer', 'Deleted load balancer');
  }

  /**
   * Writes through the status subresource. As in upstream, the controller has no permission to update the
   * Service itself.
   */
  async function write(
    service: DeepReadonly<Service>,
    {
      finalizers,
      ingress,
      failure,
    }: { finalizers?: string[]; ingress?: LoadBalancerIngress[]; failure?: string },
  ): Promise<void> {
    const before = service.status?.conditions;
    const failed = {
      type: ASSIGNED,
      status: 'False',
      reason: 'SyncLoadBalancerFailed',
      message: failure ?? '',
    };
    const conditions =
      failure === undefined
        ? removeCondition(before, ASSIGNED)
        : setCondition(before, failed, rfc3339(clock.now()));
    const isChanged = failure !== undefined || getCondition(before, ASSIGNED) !== undefined;
    const changes = {
      ...(finalizers && { metadata: { finalizers } }),
      status: { ...(ingress && { loadBalancer: { ingress } }), ...(isChanged && { conditions }) },
    };
    await patchSeen(client, Service, service, changes).catch((error: unknown) => {
      const message = `Error syncing load balancer: failed to update load balancer status: ${errorMessage(error)}`;
      if (!isStatus(error, 'Conflict', 'NotFound'))
        events.event(service, 'Warning', 'SyncLoadBalancerFailed', message);
      throw error;
    });
  }
}

/**
 * Reports whether this controller handles the Service: it must have the type LoadBalancer and not be
 * terminating. A `loadBalancerClass` means that another controller handles it.
 */
function isBalanced({ metadata, spec }: DeepReadonly<Service>): boolean {
  return (
    spec.type === 'LoadBalancer' &&
    spec.loadBalancerClass === undefined &&
    metadata.deletionTimestamp === undefined
  );
}

function isForIngresses({ metadata }: DeepReadonly<Service>): boolean {
  return metadata.labels?.['app.kubernetes.io/managed-by'] === 'kubelab-ingress';
}

function hasFinalizer({ metadata }: DeepReadonly<Service>): boolean {
  return metadata.finalizers?.includes(FINALIZER) === true;
}

function otherFinalizers({ metadata }: DeepReadonly<Service>): string[] {
  return (metadata.finalizers ?? []).filter((name) => name !== FINALIZER);
}

function hasOwnAddress(service: DeepReadonly<Service>): boolean {
  const isAssigned = service.spec.loadBalancerClass === undefined && addressesOf(service).length > 0;
  return isAssigned && otherBalancerOf(service) === undefined;
}

function needsAttention(service: DeepReadonly<Service>): boolean {
  return isBalanced(service) || hasFinalizer(service) || addressesOf(service).length > 0;
}

function addressesOf({ status }: DeepReadonly<Service>): string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

/** Returns the Service's IP families. Defaults to IPv4 if the Service was stored without `ipFamilies`. */
function familiesOf({ spec }: DeepReadonly<Service>): readonly string[] {
  return spec.ipFamilies ?? ['IPv4'];
}
