import {
  type DiscoveryV1EndpointPort,
  type Endpoint,
  type EndpointHints,
  type EndpointSlice,
  hashOf,
  isEndpointReady,
  isMemberPod,
  type Node,
  semanticEqual,
  SERVICE_NAME_LABEL,
} from '@kubelab/api';
import { assert } from '@kubelab/component-base';
import { compareText } from '@kubelab/component-base/text';
import {
  familiesOf,
  hostnameOf,
  isEndpointPod,
  isHeadless,
  podAddress,
  podRef,
  resolvePorts,
  canonicalAddress,
  type CachedService,
  endpointConditions,
} from '../shared/endpoint-address.ts';
import type { Cached } from '../shared/objects.ts';
import type { CachedPod } from '../shared/pods.ts';
import { allocateZones } from './topology.ts';

export type CachedSlice = Cached<EndpointSlice>;

/** EPS-1: the maximum number of endpoints in a slice. Upstream sets it with `--max-endpoints-per-slice`. */
export const ENDPOINTS_MAX = 100;

/** The content of a slice without its metadata. */
export interface SliceContent {
  readonly addressType: string;
  readonly ports: readonly DiscoveryV1EndpointPort[];
  readonly endpoints: readonly Endpoint[];
}

export interface SlicePlan {
  readonly create: readonly (SliceContent & { readonly name: string })[];
  readonly update: readonly (SliceContent & { readonly slice: CachedSlice })[];
  readonly remove: readonly CachedSlice[];
  /** The reason why the endpoints have no hints although the Service requests them. */
  readonly hintProblem?: string | undefined;
}

/**
 * Plans a Service's EndpointSlices with as few writes as possible. Existing endpoints stay in their slice.
 * New endpoints are added first to slices that need an update anyway, then to other slices with room, and
 * then to new slices.
 */
export function planSlices(
  service: CachedService,
  pods: readonly CachedPod[],
  nodes: (name: string) => Cached<Node> | undefined,
  slices: readonly CachedSlice[],
  shares?: ZoneShares,
): SlicePlan {
  const { groups: wanted, hintProblem } = wantedGroups(service, pods, nodes, shares);
  const keyOf = (slice: CachedSlice) => groupKey(slice.addressType, slice.ports ?? []);
  const groups = Map.groupBy(slices, keyOf);
  const remove = new Set(slices.filter((slice) => !wanted.has(keyOf(slice))));
  const update: SlicePlan['update'][number][] = [];
  const unplaced: SliceContent[] = [];
  for (const [key, group] of wanted) {
    const outcome = planGroup(group, groups.get(key) ?? []);
    update.push(...outcome.update.map(({ slice, endpoints }) => ({ ...group, endpoints, slice })));
    unplaced.push(...outcome.create.map((endpoints) => ({ ...group, endpoints })));
    for (const slice of outcome.remove) remove.add(slice);
  }
  // A Service without pods has one empty slice for each family, which shows that it was processed.
  for (const addressType of familiesOf(service)) {
    if (![...wanted.values()].some((group) => group.addressType === addressType))
      unplaced.push({ addressType, ports: [], endpoints: [] });
  }
  const taken = new Set(slices.map((slice) => slice.metadata.name));
  const create: SlicePlan['create'][number][] = [];
  for (const content of unplaced) {
    // Reuse a slice that would be deleted: one update replaces a delete and a create.
    const slice = [...remove].find(({ addressType }) => addressType === content.addressType);
    if (slice === undefined) {
      create.push({ ...content, name: freeName(service, taken) });
      continue;
    }
    remove.delete(slice);
    if (!semanticEqual([slice.ports ?? [], slice.endpoints ?? []], [content.ports, content.endpoints]))
      update.push({ ...content, slice });
  }
  return { create, update, remove: [...remove], hintProblem };
}

function planGroup(
  group: SliceContent,
  slices: readonly CachedSlice[],
): { create: Endpoint[][]; update: { slice: CachedSlice; endpoints: Endpoint[] }[]; remove: CachedSlice[] } {
  const missing = new Map(group.endpoints.map((endpoint) => [identity(endpoint), endpoint]));
  const drafts = slices.map((slice) => {
    const endpoints: Endpoint[] = [];
    for (const old of slice.endpoints ?? []) {
      const wanted = missing.get(identity(old));
      if (wanted === undefined) continue;
      missing.delete(identity(old));
      endpoints.push(wanted);
    }
    return { slice, endpoints, isChanged: !semanticEqual(endpoints, slice.endpoints ?? []) };
  });
  const waiting = [...missing.values()];
  for (const draft of drafts.toSorted((a, b) => Number(b.isChanged) - Number(a.isChanged))) {
    const room = ENDPOINTS_MAX - draft.endpoints.length;
    if (waiting.length === 0 || room <= 0) continue;
    draft.endpoints.push(...waiting.splice(0, room));
    draft.isChanged = true;
  }
  const create: Endpoint[][] = [];
  while (waiting.length > 0) create.push(waiting.splice(0, ENDPOINTS_MAX));
  for (const { endpoints } of drafts) assert(endpoints.length <= ENDPOINTS_MAX, 'EPS-1');
  return {
    create,
    update: drafts.filter((draft) => draft.isChanged && draft.endpoints.length > 0),
    remove: drafts.filter((draft) => draft.endpoints.length === 0).map(({ slice }) => slice),
  };
}

type Group = SliceContent & { readonly endpoints: Endpoint[] };

/** Each zone's share of the cluster's CPU, if the Service requests topology hints. See `topology.ts`. */
export interface ZoneShares {
  readonly shares: ReadonlyMap<string, number> | undefined;
}

/** Groups endpoints by address type and resolved ports (a named port may differ between pods). */
function wantedGroups(
  service: CachedService,
  pods: readonly CachedPod[],
  nodes: (name: string) => Cached<Node> | undefined,
  shares: ZoneShares | undefined,
): { readonly groups: Map<string, Group>; readonly hintProblem?: string | undefined } {
  const groups = new Map<string, Group>();
  // The pods of a node that was deleted get no more traffic, even before they are removed.
  // The pods that represent the control plane have no Node.
  const isPlaced = (pod: CachedPod) =>
    service.spec.publishNotReadyAddresses === true ||
    isMemberPod(pod) ||
    nodes(pod.spec.nodeName ?? '') !== undefined;
  const candidates = pods.filter((pod) => isEndpointPod(pod) && isPlaced(pod));
  let hintProblem: string | undefined;
  for (const addressType of familiesOf(service)) {
    const endpoints: Endpoint[] = [];
    for (const pod of candidates) {
      const address = podAddress(pod, addressType);
      if (address === undefined) continue;
      const ports = resolvePorts(service, pod);
      const key = groupKey(addressType, ports);
      const group: Group = groups.get(key) ?? { addressType, ports, endpoints: [] };
      groups.set(key, group);
      const endpoint = endpointOf(service, pod, address, nodes);
      group.endpoints.push(endpoint);
      endpoints.push(endpoint);
    }
    if (shares === undefined) continue;
    const problem = hintByZones(endpoints, shares.shares);
    if (problem !== undefined) hintProblem ??= `${problem}, addressType: ${addressType}`;
  }
  for (const group of groups.values()) group.endpoints.sort((a, b) => compareText(identity(a), identity(b)));
  return { groups, hintProblem };
}

/**
 * Sets zone hints on all ready endpoints of one family. If that is impossible, sets none and returns the
 * reason.
 */
function hintByZones(
  endpoints: readonly Endpoint[],
  shares: ReadonlyMap<string, number> | undefined,
): string | undefined {
  const ready = endpoints.filter(isEndpointReady).toSorted((a, b) => compareText(identity(a), identity(b)));
  const found = allocateZones(
    ready.map(({ zone }) => zone),
    shares,
  );
  for (const [index, endpoint] of ready.entries()) {
    const zone = 'zones' in found ? found.zones[index] : undefined;
    if (zone === undefined) delete endpoint.hints;
    else endpoint.hints = { forZones: [{ name: zone }] };
  }
  return 'problem' in found ? found.problem : undefined;
}

function endpointOf(
  service: CachedService,
  pod: CachedPod,
  address: string,
  nodes: (name: string) => Cached<Node> | undefined,
): Endpoint {
  const hostname = hostnameOf(pod, service);
  const zone = nodes(pod.spec.nodeName ?? '')?.metadata.labels?.['topology.kubernetes.io/zone'];
  const conditions = endpointConditions(pod, service);
  const hints = conditions.ready
    ? hintsFor(service.spec.trafficDistribution, pod.spec.nodeName, zone)
    : undefined;
  return {
    addresses: [canonicalAddress(address)],
    conditions: { ...conditions },
    ...(hints === undefined ? {} : { hints }),
    ...(hostname === undefined ? {} : { hostname }),
    nodeName: pod.spec.nodeName,
    targetRef: podRef(pod),
    ...(zone === undefined ? {} : { zone }),
  };
}

/**
 * Returns the hints for a `trafficDistribution` value: the zone or node whose clients should prefer the
 * endpoint.
 */
function hintsFor(
  distribution: string | undefined,
  node: string | undefined,
  zone: string | undefined,
): EndpointHints | undefined {
  const isForNode = distribution === 'PreferSameNode';
  if (!isForNode && distribution !== 'PreferSameZone' && distribution !== 'PreferClose') return undefined;
  const hints = {
    ...(zone === undefined ? {} : { forZones: [{ name: zone }] }),
    ...(isForNode && node !== undefined ? { forNodes: [{ name: node }] } : {}),
  };
  return Object.keys(hints).length === 0 ? undefined : hints;
}

function identity(endpoint: Cached<Endpoint>): string {
  return `${endpoint.addresses[0] ?? ''} ${endpoint.targetRef?.uid ?? ''}`;
}

function groupKey(addressType: string, ports: readonly Cached<DiscoveryV1EndpointPort>[]): string {
  const texts = ports.map(({ name = '', protocol = 'TCP', port = 0, appProtocol = '' }) =>
    [name, protocol, port, appProtocol].join(':'),
  );
  return [addressType, ...texts.sort()].join(' ');
}

/**
 * EPS-2: returns an unused slice name. The name is derived from the Service and a counter, so that a stale
 * cache cannot cause duplicate slices.
 */
function freeName(service: CachedService, taken: Set<string>): string {
  for (let number = 0; ; number++) {
    const suffix = hashOf([service.metadata.uid, number]).slice(0, 5);
    const name = `${service.metadata.name.slice(0, 57)}-${suffix}`;
    if (taken.has(name)) continue;
    taken.add(name);
    return name;
  }
}

const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
const HEADLESS = 'service.kubernetes.io/headless';
export const MANAGER = 'endpointslice-controller.k8s.io';

export function sliceLabels(service: CachedService): Record<string, string> {
  const { [HEADLESS]: _, ...labels } = service.metadata.labels ?? {};
  return {
    ...labels,
    [SERVICE_NAME_LABEL]: service.metadata.name,
    [MANAGED_BY]: MANAGER,
    ...(isHeadless(service) ? { [HEADLESS]: '' } : {}),
  };
}

export function serviceNameOf(slice: CachedSlice): string | undefined {
  const labels = slice.metadata.labels ?? {};
  return labels[MANAGED_BY] === MANAGER ? labels[SERVICE_NAME_LABEL] : undefined;
}
