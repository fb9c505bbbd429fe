/**
 * Turns Services and EndpointSlices into a list of ports, each with the endpoints that may get its traffic
 * from this node. That depends on the endpoints' readiness, the Service's traffic policies and topology
 * hints. Start reading at `servicePorts`. Nothing here does I/O.
 *
 * In Kubernetes: `BaseServicePortInfo` in pkg/proxy/serviceport.go, and `CategorizeEndpoints` in
 * pkg/proxy/topology.go.
 */
import {
  formatIp,
  hostPort,
  type IpFamily,
  ipFamilyOf,
  isInNetwork,
  parseIp,
  parseNetwork,
} from '@kubelab/component-base/ip';
import type { Endpoint, EndpointSlice, Service } from '../index.ts';
import type { DeepReadonly } from '../helpers/deep-readonly.ts';
import { endpointsForTraffic, isEndpointReady, SERVICE_NAME_LABEL } from '../helpers/endpoints.ts';

/** A port of a Service with its endpoints, which each proxy mode turns into rules. Pure data. */
export interface ServicePort {
  /** A unique id such as `default/web:http/tcp/80`, which is stable for the Service's lifetime. */
  readonly id: string;
  readonly protocol: 'tcp' | 'udp' | 'sctp';
  readonly port: number;
  /** The ClusterIP, for clients within the cluster. */
  readonly addresses: readonly string[];
  /** External and load balancer addresses. They are treated like the node port. */
  readonly externalAddresses: readonly string[];
  /** The subset of the external addresses that belong to a load balancer. */
  readonly balancerAddresses?: readonly string[] | undefined;
  /** The clients that may use the load balancer's addresses. Absent means all. */
  readonly sourceRanges?: readonly string[] | undefined;
  /** The external addresses to which the source ranges apply. */
  readonly guardedAddresses?: readonly string[] | undefined;
  readonly nodePort?: number | undefined;
  /**
   * How long a client's connections keep going to the same endpoint. Undefined if the Service has no session
   * affinity.
   */
  readonly affinitySeconds?: number | undefined;
  /** The endpoints for connections from within the cluster. */
  readonly internal: readonly Target[];
  /**
   * The endpoints for connections from outside. With externalTrafficPolicy Local, only those on this node.
   */
  readonly external: readonly Target[];
  /** Whether the client's address is preserved, as with externalTrafficPolicy Local. */
  readonly keepsSource: boolean;
  /**
   * All endpoints, regardless of traffic policies. They are the targets when a pod or the node itself
   * connects to an external address or a node port.
   */
  readonly everywhere: readonly Target[];
  /** The endpoints that keep their UDP flows, even if they get no new ones because they are terminating. */
  readonly serving?: readonly Target[] | undefined;
}

export interface Target {
  readonly address: string;
  readonly port: number;
}

/**
 * Computes the ports to proxy. PROXY-1: targets are exactly the ready endpoints or, if none is ready, the
 * terminating endpoints that are still serving. PROXY-2: the result does not depend on the order of the
 * input. Each IP family has its own ports, so a client is never sent to an endpoint of the other family.
 */
export function servicePorts(
  services: readonly DeepReadonly<Service>[],
  slices: readonly DeepReadonly<EndpointSlice>[],
  nodeName: string,
  zone?: string,
  family: IpFamily = 'IPv4',
  nodeIp = '',
): ServicePort[] {
  const place = { nodeName, zone, family, nodeIp };
  const byService = Map.groupBy(slices, (slice) => `${slice.metadata.namespace}/${proxiedServiceOf(slice)}`);
  return services
    .filter((service) => isProxied(service) && clusterAddress(service, family) !== undefined)
    .flatMap((service) => {
      const key = `${service.metadata.namespace}/${service.metadata.name}`;
      return knownPorts(service, key, byService.get(key) ?? [], place);
    })
    .toSorted((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0));
}

interface Known extends Place {
  readonly slices: readonly DeepReadonly<EndpointSlice>[];
  readonly ports: readonly ServicePort[];
}

/**
 * Caches the computed ports of each Service, because usually only one Service changes between syncs.
 * Comparing objects by identity is safe, because objects in informer caches are never modified.
 */
const known = { IPv4: new WeakMap<object, Known>(), IPv6: new WeakMap<object, Known>() } as const;

function knownPorts(
  service: DeepReadonly<Service>,
  key: string,
  slices: readonly DeepReadonly<EndpointSlice>[],
  place: Place,
): readonly ServicePort[] {
  const last = known[place.family].get(service);
  const isSame =
    last !== undefined &&
    last.nodeName === place.nodeName &&
    last.nodeIp === place.nodeIp &&
    last.zone === place.zone &&
    last.slices.length === slices.length &&
    last.slices.every((slice, i) => slice === slices[i]);
  if (isSame) return last.ports;
  const ports = portsOf(service, key, slices, place);
  known[place.family].set(service, { ...place, slices, ports });
  return ports;
}

/**
 * Reports whether this proxy handles the Service. Headless and ExternalName Services only exist in DNS, and
 * the `service-proxy-name` label assigns a Service to another proxy.
 */
function isProxied(service: DeepReadonly<Service>): boolean {
  const { clusterIP, type } = service.spec;
  if (clusterIP === undefined || clusterIP === '' || clusterIP === 'None' || type === 'ExternalName')
    return false;
  return service.metadata.labels?.['service.kubernetes.io/service-proxy-name'] === undefined;
}

/**
 * Returns the name of the EndpointSlice's Service. Returns '' if the slice has the headless label, because
 * such slices are only used for DNS.
 */
export function proxiedServiceOf({ metadata: { labels = {} } }: DeepReadonly<EndpointSlice>): string {
  return 'service.kubernetes.io/headless' in labels ? '' : (labels[SERVICE_NAME_LABEL] ?? '');
}

/** Returns the Service's cluster IP in the given IP family. */
function clusterAddress({ spec }: DeepReadonly<Service>, family: IpFamily): string | undefined {
  return (spec.clusterIPs ?? [spec.clusterIP ?? '']).find((address) => ipFamilyOf(address) === family);
}

function portsOf(
  service: DeepReadonly<Service>,
  key: string,
  slices: readonly DeepReadonly<EndpointSlice>[],
  place: Place,
): ServicePort[] {
  const { spec } = service;
  const isOfFamily = (address: string) => ipFamilyOf(address) === place.family;
  const balancer = virtualAddresses(service).filter(isOfFamily);
  const externalAddresses = [...new Set([...(spec.externalIPs ?? []).filter(isOfFamily), ...balancer])];
  const isLocal = spec.externalTrafficPolicy === 'Local';
  return (spec.ports ?? []).map((port): ServicePort => {
    const all = endpointsOf(slices, port, place);
    const local = all.filter((endpoint) => endpoint.isLocal);
    const endpoints = nearest(all);
    const protocol = (port.protocol ?? 'TCP').toLowerCase() as ServicePort['protocol'];
    return {
      id: `${key}:${port.name ?? ''}/${protocol}/${port.port}`,
      protocol,
      port: port.port,
      addresses: [clusterAddress(service, place.family) ?? ''],
      externalAddresses,
      balancerAddresses: balancer,
      ...guard(spec.loadBalancerSourceRanges, balancer, place),
      nodePort: port.nodePort === 0 ? undefined : port.nodePort,
      affinitySeconds: affinitySecondsOf(service),
      internal: pick(spec.internalTrafficPolicy === 'Local' ? local : endpoints),
      external: pick(isLocal ? local : endpoints),
      keepsSource: isLocal,
      everywhere: pick(endpoints),
      serving: protocol === 'udp' ? targetsOf(all.filter(isServing)) : undefined,
    };
  });
}

/** Returns the load balancer addresses that nodes handle, which excludes those with `ipMode: Proxy`. */
export function virtualAddresses({ status }: DeepReadonly<Service>): string[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) =>
    ip && ipMode !== 'Proxy' ? ip : [],
  );
}

/** Whether internalTrafficPolicy Local excludes all endpoints. Connections are then dropped, not refused. */
export function dropsInternal({ internal, everywhere }: ServicePort): boolean {
  return internal.length === 0 && everywhere.length > 0;
}

export function affinitySecondsOf({ spec }: DeepReadonly<Service>): number | undefined {
  if (spec.sessionAffinity !== 'ClientIP') return undefined;
  return spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 10_800;
}

function guard(
  ranges: readonly string[] | undefined,
  addresses: readonly string[],
  { family, nodeIp }: Place,
): Pick<ServicePort, 'sourceRanges' | 'guardedAddresses'> {
  const sourceRanges = (ranges ?? [])
    .map((range) => range.trim())
    .filter((range) => ipFamilyOf(range) === family);
  // The node that announces an address uses it as the source of its own connections to that address.
  if (isWithin(sourceRanges, nodeIp))
    sourceRanges.push(...addresses.filter((address) => !isWithin(sourceRanges, address)).map(hostNetwork));
  return sourceRanges.length === 0 ? {} : { sourceRanges, guardedAddresses: addresses };
}

/** The node and the zone of this proxy. */
interface Place {
  readonly nodeName: string;
  readonly nodeIp: string;
  readonly zone: string | undefined;
  readonly family: IpFamily;
}

/**
 * Filters endpoints by their topology hints, trying node hints first and then zone hints. PROXY-4: a kind of
 * hint is only used if every ready endpoint has one and at least one matches this node. Filtering therefore
 * never leaves a client without endpoints.
 */
function nearest(candidates: readonly Candidate[]): readonly Candidate[] {
  const ready = candidates.filter(isEndpointReady);
  for (const hint of ['isForNode', 'isForZone'] as const) {
    const near = ready.filter((endpoint) => endpoint[hint] === true);
    if (near.length > 0 && ready.every((endpoint) => endpoint[hint] !== undefined)) return near;
  }
  return candidates;
}

interface Candidate extends Target {
  readonly conditions: DeepReadonly<Endpoint>['conditions'];
  readonly isLocal: boolean;
  /**
   * Whether the endpoint's topology hints include this node or zone. Undefined if the endpoint has no such
   * hint.
   */
  readonly isForNode: boolean | undefined;
  readonly isForZone: boolean | undefined;
}

function endpointsOf(
  slices: readonly DeepReadonly<EndpointSlice>[],
  wanted: { readonly name?: string | undefined; readonly protocol?: string | undefined },
  { nodeName, zone, family }: Place,
): Candidate[] {
  const found = new Map<string, Candidate>();
  for (const slice of slices) {
    if (slice.addressType !== family) continue;
    const port = slice.ports?.find(
      ({ name = '', protocol = 'TCP' }) =>
        name === (wanted.name ?? '') && protocol === (wanted.protocol ?? 'TCP'),
    )?.port;
    // Skip invalid port numbers. The API accepts them, but a single one would make the kernel reject the
    // whole transaction.
    if (port === undefined || port < 1 || port > 65_535) continue;
    for (const { addresses, conditions, hints, nodeName: node } of slice.endpoints ?? []) {
      const address = addresses[0];
      if (address === undefined) continue;
      const key = `${address}:${port}`;
      // A terminating pod must not hide a new pod with the same address, as happens with hostNetwork.
      if (conditions?.terminating === true && found.has(key)) continue;
      found.set(key, {
        address,
        port,
        conditions,
        isLocal: node === nodeName,
        isForNode: meantFor(hints?.forNodes, nodeName),
        isForZone: meantFor(hints?.forZones, zone),
      });
    }
  }
  return [...found.values()];
}

function meantFor(
  hints: readonly { readonly name: string }[] | undefined,
  name: string | undefined,
): boolean | undefined {
  return hints === undefined || hints.length === 0 ? undefined : hints.some((hint) => hint.name === name);
}

function pick(candidates: readonly Candidate[]): Target[] {
  return targetsOf(endpointsForTraffic(candidates));
}

function isServing({ conditions }: Candidate): boolean {
  return (conditions?.serving ?? conditions?.ready) !== false;
}

function targetsOf(candidates: readonly Candidate[]): Target[] {
  return candidates
    .map(({ address, port }) => ({ address, port }))
    .toSorted((a, b) => a.address.localeCompare(b.address) || a.port - b.port);
}

/** A health-check node port, with the Service and the number of its endpoints on this node. */
export interface HealthCheck {
  readonly port: number;
  readonly namespace: string;
  readonly name: string;
  readonly localEndpoints: number;
}

/**
 * Returns the health-check node ports. Load balancers use them to find the nodes that have an endpoint of a
 * Service with externalTrafficPolicy Local.
 */
export function healthChecks(
  services: readonly DeepReadonly<Service>[],
  slicesOf: (service: DeepReadonly<Service>) => readonly DeepReadonly<EndpointSlice>[],
  nodeName: string,
): HealthCheck[] {
  return services.filter(isProxied).flatMap((service) => {
    const { metadata, spec } = service;
    const { namespace = '', name } = metadata;
    const port = spec.healthCheckNodePort ?? 0;
    if (port === 0 || spec.externalTrafficPolicy !== 'Local') return [];
    const local = slicesOf(service).flatMap(({ endpoints }) =>
      (endpoints ?? [])
        .filter(isEndpointReady)
        .flatMap(({ addresses, nodeName: node }) => (node === nodeName ? addresses.slice(0, 1) : [])),
    );
    // A dual-stack pod counts as one endpoint.
    const countOf = (family: IpFamily) =>
      new Set(local.filter((address) => ipFamilyOf(address) === family)).size;
    return [{ port, namespace, name, localEndpoints: Math.max(countOf('IPv4'), countOf('IPv6')) }];
  });
}

/** Returns the CIDR for a single address, such as `10.0.0.1/32` or `fd00::1/128`. */
export function hostNetwork(address: string): string {
  return `${address}/${address.includes(':') ? 128 : 32}`;
}

export function isWithin(networks: readonly string[], address: string): boolean {
  const ip = parseIp(address);
  return networks.map(parseNetwork).some((network) => network && ip && isInNetwork(network, ip));
}

export function distinctTargets(targets: readonly Target[]): Target[] {
  return [...new Map(targets.map((target) => [`${target.address}:${target.port}`, target])).values()];
}

/** An IPv6 address can be written in several ways. This returns the form that the kernel lists. */
export function canonicalAddress(address: string): string {
  const ip = address.includes(':') ? parseIp(address) : undefined;
  return ip === undefined ? address : formatIp(ip);
}

export function endpointKey({ address, port }: Target): string {
  return hostPort(canonicalAddress(address), port);
}
