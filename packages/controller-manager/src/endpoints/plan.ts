import type { EndpointAddress, EndpointPort, EndpointSubset } from '@kubelab/api';
import { compareText } from '@kubelab/component-base/text';
import {
  familiesOf,
  hostnameOf,
  isEndpointPod,
  isHeadless,
  podAddress,
  podRef,
  type ResolvedPort,
  resolvePorts,
  type CachedService,
  endpointConditions,
} from '../shared/endpoint-address.ts';
import { sum } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';

/** The maximum number of addresses in an Endpoints object. EndpointSlices contain all addresses. */
export const ADDRESSES_MAX = 1000;

/**
 * Computes the subsets of a Service. Addresses are grouped by their ports and sorted, so that the result is
 * deterministic. Terminating pods are omitted unless the Service sets `publishNotReadyAddresses`.
 */
export function planSubsets(service: CachedService, pods: readonly CachedPod[]): EndpointSubset[] {
  const groups = new Map<
    string,
    { ports: EndpointPort[]; ready: EndpointAddress[]; notReady: EndpointAddress[] }
  >();
  const [family = 'IPv4'] = familiesOf(service);
  for (const pod of pods) {
    const ip = isEndpointPod(pod) ? podAddress(pod, family) : undefined;
    if (ip === undefined) continue;
    const { ready, terminating } = endpointConditions(pod, service);
    if (terminating && service.spec.publishNotReadyAddresses !== true) continue;
    const ports = endpointPorts(service, pod);
    if (ports === undefined) continue;
    const key = JSON.stringify(ports);
    const group = groups.getOrInsertComputed(key, () => ({ ports, ready: [], notReady: [] }));
    (ready ? group.ready : group.notReady).push(addressOf(service, pod, ip));
  }
  return [...groups.entries()]
    .toSorted(([a], [b]) => compareText(a, b))
    .map(([, { ports, ready, notReady }]) => ({
      ...(ready.length === 0 ? {} : { addresses: ready.toSorted(byIp) }),
      ...(notReady.length === 0 ? {} : { notReadyAddresses: notReady.toSorted(byIp) }),
      ...(ports.length === 0 ? {} : { ports }),
    }));
}

/**
 * Resolves the Service's ports for a pod. Returns undefined if the pod has none of them. For a headless
 * Service without ports, returns an empty list instead.
 */
function endpointPorts(service: CachedService, pod: CachedPod): EndpointPort[] | undefined {
  const ports = resolvePorts(service, pod);
  if (ports.length === 0 && !((service.spec.ports ?? []).length === 0 && isHeadless(service)))
    return undefined;
  return ports.map(({ name, ...port }: ResolvedPort) => (name === '' ? port : { name, ...port }));
}

function addressOf(service: CachedService, pod: CachedPod, ip: string): EndpointAddress {
  const hostname = hostnameOf(pod, service);
  return {
    ip,
    ...(hostname === undefined ? {} : { hostname }),
    nodeName: pod.spec.nodeName,
    targetRef: podRef(pod),
  };
}

function byIp(a: EndpointAddress, b: EndpointAddress): number {
  return compareText(a.ip, b.ip) || compareText(a.targetRef?.uid ?? '', b.targetRef?.uid ?? '');
}

/**
 * Truncates the list if there are too many addresses, preferring ready ones. Also returns whether any address
 * was dropped.
 */
export function truncate(subsets: readonly EndpointSubset[]): {
  subsets: EndpointSubset[];
  isOverCapacity: boolean;
} {
  let left = ADDRESSES_MAX;
  const take = <T>(items: readonly T[] | undefined): T[] => {
    const taken = (items ?? []).slice(0, left);
    left -= taken.length;
    return taken;
  };
  const total = sum(subsets, (s) => (s.addresses?.length ?? 0) + (s.notReadyAddresses?.length ?? 0));
  if (total <= ADDRESSES_MAX) return { subsets: [...subsets], isOverCapacity: false };
  const withReady = subsets.map((subset) => ({ subset, addresses: take(subset.addresses) }));
  const all = withReady.map(({ subset, addresses }) => ({
    ...subset,
    addresses,
    notReadyAddresses: take(subset.notReadyAddresses),
  }));
  return {
    subsets: all.filter((s) => s.addresses.length + s.notReadyAddresses.length > 0),
    isOverCapacity: true,
  };
}
