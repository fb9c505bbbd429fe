/**
 * Describes a pod as an endpoint of a Service: its address, its ports, and whether it should get traffic. The
 * EndpointSlice controller and the older Endpoints controller both use these functions, so that they agree.
 *
 * In Kubernetes: `podToEndpoint` and `getEndpointPorts` in staging/src/k8s.io/endpointslice/utils.go.
 */
import { isPodReady, isPodTerminal, targetPortOn, isTerminating, type Pod, type Service } from '@kubelab/api';
import { formatIp, type IpFamily, ipFamilyOf, parseIp } from '@kubelab/component-base/ip';
import type { Cached } from './objects.ts';
import type { CachedPod } from './pods.ts';

export type CachedService = Cached<Service>;

/** A Service's port, resolved for one pod. */
export interface ResolvedPort {
  readonly name: string;
  readonly protocol: string;
  readonly port: number;
  readonly appProtocol?: string | undefined;
}

/** The conditions of a pod as an endpoint. */
export interface EndpointConditions {
  /** Whether the endpoint should get new connections. */
  readonly ready: boolean;
  /**
   * Whether the pod is Ready, even if it is being deleted. Proxies fall back to such pods if none is `ready`.
   */
  readonly serving: boolean;
  /** Whether the pod is being deleted. */
  readonly terminating: boolean;
}

/**
 * Reports whether the pod has an IP address and may still serve traffic. Succeeded and failed pods are
 * excluded; terminating pods are included until they are removed.
 */
export function isEndpointPod(pod: CachedPod): boolean {
  return !isPodTerminal(pod) && (pod.status?.podIP ?? '') !== '' && (pod.spec.nodeName ?? '') !== '';
}

/** Returns the pod's address in the given IP family, or undefined if it has none. */
export function podAddress(pod: CachedPod, family: IpFamily): string | undefined {
  const { podIP, podIPs } = pod.status ?? {};
  const addresses = podIPs?.map(({ ip }) => ip) ?? [podIP ?? ''];
  return addresses.find((address) => address !== '' && ipFamilyOf(address) === family);
}

/** Returns the canonical form of an address, which EndpointSlices require. IPv6 has several forms. */
export function canonicalAddress(text: string): string {
  const ip = ipFamilyOf(text) === 'IPv6' ? parseIp(text) : undefined;
  return ip === undefined ? text : formatIp(ip);
}

/** Returns the IP families of a Service's endpoints, primary family first. */
export function familiesOf({ spec }: CachedService): readonly IpFamily[] {
  if (spec.ipFamilies !== undefined && spec.ipFamilies.length > 0) return spec.ipFamilies as IpFamily[];
  return spec.clusterIP === undefined || spec.clusterIP === 'None'
    ? ['IPv4', 'IPv6']
    : [ipFamilyOf(spec.clusterIP)];
}

// #region ready
export function endpointConditions(pod: CachedPod, service: CachedService): EndpointConditions {
  const serving = isPodReady(pod);
  const terminating = isTerminating(pod);
  const ready = service.spec.publishNotReadyAddresses === true || (serving && !terminating);
  return { ready, serving, terminating };
}
// #endregion

/**
 * Resolves each Service port to a port number on the pod. A named target port that the pod does not define is
 * omitted.
 */
export function resolvePorts(service: CachedService, pod: CachedPod): ResolvedPort[] {
  return (service.spec.ports ?? []).flatMap((port) => {
    const number = targetPortOn(port, pod);
    if (number === undefined) return [];

    const protocol = port.protocol ?? 'TCP';
    const appProtocol = port.appProtocol === undefined ? {} : { appProtocol: port.appProtocol };
    return [{ name: port.name ?? '', protocol, port: number, ...appProtocol }];
  });
}

/**
 * Returns the hostname under which DNS resolves this pod in a headless Service, or undefined if it has none.
 */
export function hostnameOf(pod: CachedPod, service: CachedService): string | undefined {
  const { hostname, subdomain } = pod.spec;
  const isInSubdomain = (hostname ?? '') !== '' && subdomain === service.metadata.name;
  return isInSubdomain && pod.metadata.namespace === service.metadata.namespace ? hostname : undefined;
}

export function isHeadless(service: CachedService): boolean {
  return service.spec.clusterIP === 'None';
}

/** Returns the pod fields that affect Services. Changes to other fields do not trigger a reconcile. */
export function fieldsAffectingEndpoints(pod: CachedPod): readonly unknown[] {
  return [
    pod.metadata.labels,
    pod.status?.podIP,
    pod.status?.podIPs,
    pod.spec.nodeName,
    pod.spec.hostname,
    pod.spec.subdomain,
    isPodReady(pod),
    isTerminating(pod),
    isPodTerminal(pod),
  ];
}

export function podRef(pod: Cached<Pod>) {
  const { namespace, name, uid } = pod.metadata;
  return { kind: 'Pod', namespace, name, uid };
}
