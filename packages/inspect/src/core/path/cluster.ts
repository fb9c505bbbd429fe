/** Reads the objects that decide where a request goes. */
import type {
  ConfigMap,
  EndpointSlice,
  Event,
  Namespace,
  NetworkPolicy,
  Node,
  Pod,
  Service,
} from '@kubelab/api';
import { SERVICE_NAME_LABEL } from '@kubelab/api/endpoints';
import { isMemberPod, isPodTerminal } from '@kubelab/api/pods';
import type { PredictRoute } from '@kubelab/api/route-prediction';
import { errorMessage } from '@kubelab/component-base/errors';
import { ipFamilyOf } from '@kubelab/component-base/ip';
import type { AnyObject } from '../why/facts.ts';
import {
  EVENTS,
  type Kind,
  NAMESPACES,
  NETWORK_POLICIES,
  NODES,
  PODS,
  pathOf,
  type Read,
  type ReadText,
  SERVICES,
  SLICES,
} from '../why/kinds.ts';

/** What the caller knows about the lab, beyond the API. */
export interface PathOptions {
  /** Reads the log of a pod that keeps a request from working. */
  readonly readText?: ReadText;
  /** Needs Node.js. Without it, a path ends at the ingress controller. */
  readonly predictRoute?: PredictRoute;
  /** The TCP ports of this machine's loopback address that lead to a node, or to any node. */
  readonly forwards?: readonly { readonly hostPort: number; readonly port: number; readonly node?: string }[];
  /** True if kube-proxy opens connections of its own, so that policies do not see a Service's clients. */
  readonly hasUserspaceProxy?: boolean;
}

export type Cluster = Awaited<ReturnType<typeof readCluster>>;

/** A request on its way. */
export interface Trip extends Cluster, PathOptions {
  readonly nowMs: number;
  readonly unread: Set<string>;
  readonly clusterDomain: string;
  readonly url: URL;
  readonly protocol: 'TCP' | 'UDP';
  /** The pod that connects. Undefined for the ingress controller and for a client outside the cluster. */
  readonly client: Pod | undefined;
  /** The node of that pod or of the ingress controller. */
  readonly node: Node | undefined;
}

export async function readCluster(read: Read) {
  const list = async <T>(kind: Kind, fieldSelector?: string, namespace?: string) => {
    const query = fieldSelector === undefined ? '' : `?fieldSelector=${encodeURIComponent(fieldSelector)}`;
    const found = await read<{ items: T[] | null }>(pathOf(kind, namespace) + query).catch(
      (error: unknown) => {
        throw new Error(`cannot read ${kind.resource}: ${errorMessage(error)}`, { cause: error });
      },
    );
    if (found === undefined) throw new Error(`cannot read ${kind.resource}: the list is not available`);
    return found.items ?? [];
  };
  const configMap = (name: string) =>
    list<ConfigMap>({ ...PODS, resource: 'configmaps' }, `metadata.name=${name}`, 'kube-system');
  const [pods, nodes, namespaces, services, slices, policies, notEnforced, [coredns], [custom]] =
    await Promise.all([
      list<Pod>(PODS),
      list<Node>(NODES),
      list<Namespace>(NAMESPACES),
      list<Service>(SERVICES),
      list<EndpointSlice>(SLICES),
      list<NetworkPolicy>(NETWORK_POLICIES),
      list<Event>(EVENTS, 'reason=NotEnforced'),
      configMap('coredns'),
      configMap('coredns-custom'),
    ]);
  const running = pods.filter((pod) => !isPodTerminal(pod) && !isMemberPod(pod));
  return {
    read,
    list,
    pods,
    running,
    nodes,
    namespaces,
    services,
    policies,
    notEnforced,
    corefile: coredns?.data?.['Corefile'] ?? '',
    /** True if DNS imports k3s's ConfigMap, whose settings are not traced. */
    hasCustomDns: Object.keys(custom?.data ?? {}).some((key) => /\.(override|server)$/.test(key)),
    service: (key: string) => services.find((service) => keyOf(service) === key),
    slices: (key: string) =>
      slices.filter(
        ({ metadata }) => `${metadata.namespace}/${metadata.labels?.[SERVICE_NAME_LABEL]}` === key,
      ),
    nodeNamed: (name: string | undefined) => nodes.find(({ metadata }) => metadata.name === name),
    nodeAt: (address: string) => nodes.find((node) => ipsOf(node).includes(address)),
    podAt: (address: string) =>
      running.find((pod) => pod.spec.hostNetwork !== true && ipsOf(pod).includes(address)),
  };
}

export function keyOf({ metadata }: AnyObject): string {
  return `${metadata.namespace}/${metadata.name}`;
}

export function ipsOf(object: Pod | Node | undefined): string[] {
  const { podIPs = [], addresses = [] }: Partial<Pod['status'] & Node['status']> = (object?.status ??
    {}) as object;
  return [
    ...podIPs.map(({ ip }) => ip),
    ...addresses.flatMap(({ type, address }) => (type === 'InternalIP' ? address : [])),
  ];
}

/** Returns the object's address in the IP family of `other`. */
export function ipLike(object: Pod | Node | undefined, other: string): string | undefined {
  return ipsOf(object).find((ip) => ipFamilyOf(ip) === ipFamilyOf(other));
}

/** Returns the request's URL with another host or port, in backticks. */
export function urlWith({ url }: Pick<Trip, 'url'>, change: { hostname?: string; port?: string }): string {
  const usual = { 80: 'http:', 443: 'https:' }[Number(change.port)];
  const protocol = (/^https?:$/.test(url.protocol) && usual) || url.protocol;
  return `\`${Object.assign(new URL(url), { protocol }, change).href.replaceAll('`', '%60')}\``;
}
