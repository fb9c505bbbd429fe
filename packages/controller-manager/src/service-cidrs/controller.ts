/**
 * The Service CIDR controller reports when a range of Service addresses may be used, and delays its deletion.
 * Invariants
 *   CIDR-1  a ServiceCIDR is deleted only when no IPAddress depends on it
 */
import { getCondition, IPAddress, isTerminating, ServiceCIDR } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, type DeepReadonly, done } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { isInNetwork, parseIp, parseNetwork } from '@kubelab/component-base/ip';
import { refOf } from '../shared/objects.ts';
import { onAny } from '../shared/watching.ts';
import { ifThere, patchSeen } from '../shared/writes.ts';

const FINALIZER = 'networking.k8s.io/service-cidr-finalizer';
/**
 * How long to delay the deletion of a ServiceCIDR. An API server may keep assigning addresses from the range
 * until it has observed the deletion.
 */
const DELETION_GRACE_MS = 10_000;
const READY = { status: 'True', reason: '', message: 'Kubernetes Service CIDR is ready' };
const IN_USE = {
  status: 'False',
  reason: 'Terminating',
  message:
    'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR',
};

type CachedCidr = DeepReadonly<ServiceCIDR>;

export function serviceCidrController({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const cidrs = informers.of(ServiceCIDR);
  const addresses = informers.of(IPAddress);

  return {
    name: 'service-cidr',
    workers: 1,
    watch(enqueue) {
      onAny(cidrs, ({ metadata }) => {
        enqueue(metadata.name);
        // A change to this range may unblock the deletion of another one.
        for (const other of cidrs.list()) if (isTerminating(other)) enqueue(other.metadata.name);
      });
      addresses.addHandler({
        onDelete() {
          for (const cidr of cidrs.list()) if (isTerminating(cidr)) enqueue(cidr.metadata.name);
        },
      });
    },
    async reconcile(name) {
      const cidr = cidrs.get(name);
      if (cidr === undefined) return done;
      const { finalizers = [], deletionTimestamp } = cidr.metadata;
      if (deletionTimestamp === undefined) {
        if (!finalizers.includes(FINALIZER)) await setFinalizers(cidr, [...finalizers, FINALIZER]);
        await setReady(cidr, READY);
        return done;
      }
      if (!finalizers.includes(FINALIZER)) return done;
      if (isNeeded(cidr)) {
        await setReady(cidr, IN_USE);
        return done;
      }
      const leftMs = Date.parse(deletionTimestamp) + DELETION_GRACE_MS - clock.now();
      if (leftMs > 0) return { requeueAfterMs: leftMs };
      await setFinalizers(
        cidr,
        finalizers.filter((one) => one !== FINALIZER),
      ); // CIDR-1
      return done;
    },
  };

  function isNeeded(cidr: CachedCidr): boolean {
    const others = cidrs
      .list()
      .filter((other) => other.metadata.name !== cidr.metadata.name && !isTerminating(other));
    return addresses
      .list()
      .some(({ metadata: { name } }) => holds(cidr, name) && !others.some((other) => holds(other, name)));
  }

  async function setFinalizers(cidr: CachedCidr, finalizers: readonly string[]): Promise<void> {
    await ifThere(() => patchSeen(client, ServiceCIDR, cidr, { metadata: { finalizers } }));
  }

  async function setReady(cidr: CachedCidr, wanted: typeof READY): Promise<void> {
    const before = getCondition(cidr.status?.conditions, 'Ready');
    // Compare only the condition's `status` and ignore its message, because the API server writes a different
    // message for the default ServiceCIDR.
    if (before?.status === wanted.status) return;
    const condition = { type: 'Ready', ...wanted, lastTransitionTime: rfc3339(clock.now()) };
    const patch = { metadata: { uid: cidr.metadata.uid }, status: { conditions: [condition] } };
    await ifThere(() =>
      client.patch(ServiceCIDR, refOf(cidr), patch, { type: 'merge', subresource: 'status' }),
    );
  }
}

function holds({ spec }: CachedCidr, address: string): boolean {
  const ip = parseIp(address);
  return (spec?.cidrs ?? []).some((text) => {
    const network = parseNetwork(text);
    return network !== undefined && ip !== undefined && isInNetwork(network, ip);
  });
}
