/** Decides which host port serves which Service, and where its connections go. Pure. */
import type { PublishedPort, Publishing } from '@kubelab/lab/plan';

export interface WatchedService {
  readonly metadata: Readonly<Record<'namespace' | 'name' | 'uid' | 'creationTimestamp', string>>;
  readonly spec: {
    readonly type?: string;
    readonly ipFamilies?: readonly string[];
    readonly externalTrafficPolicy?: string;
    readonly ports?: readonly {
      readonly protocol: string;
      readonly port: number;
      readonly nodePort?: number;
    }[];
  };
  readonly status?: { readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string }[] } };
}

export interface AddressedNode {
  readonly metadata: { readonly name: string };
  readonly status?: {
    readonly addresses?: readonly { readonly type: string; readonly address: string }[];
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
  };
}

export interface HostPort extends PublishedPort {
  readonly service: WatchedService;
  /** True if the `ports` of a node already forward this host port to the Service. */
  readonly isMapped?: boolean;
}

/** The host ports that the lab's plan uses. */
export interface LabPorts {
  readonly reserved: readonly number[];
  readonly mappings: readonly { readonly hostPort: number; readonly containerPort: number }[];
}

/** Reports whether this is the Service that the lab creates for its Ingresses. */
export function isIngressService({ namespace, name }: Pick<PublishedPort, 'namespace' | 'name'>): boolean {
  return namespace === 'kube-system' && name === 'kubelab-ingress';
}

/**
 * Returns the TCP ports to publish. If several need the same host port, a node port has precedence, and then
 * the oldest Service. The lab's own Service comes last, so that the user's can have port 80.
 */
export function hostPortsOf(
  services: readonly WatchedService[],
  publishing: Publishing,
  { reserved, mappings }: LabPorts,
): HostPort[] {
  if (publishing === 'none') return [];
  const rank = ({ metadata }: WatchedService) =>
    `${Number(isIngressService(metadata))} ${metadata.creationTimestamp}`;
  const ports = services
    .toSorted((a, b) => rank(a).localeCompare(rank(b)))
    .flatMap((service) => (service.spec.ports ?? []).map((port) => ({ ...port, service })))
    .filter(({ protocol }) => protocol === 'TCP');

  const owners = new Map(reserved.map((port) => [port, 'the lab itself']));
  const assign = (
    { service, port, nodePort }: (typeof ports)[number],
    hostPort: number,
    kind: HostPort['kind'],
  ): HostPort => {
    const { namespace, name } = service.metadata;
    const wanted = { namespace, name, port, hostPort, kind, service };
    if (mappings.some((each) => each.hostPort === hostPort && each.containerPort === nodePort))
      return { ...wanted, isMapped: true };
    if (owners.has(hostPort)) return { ...wanted, problem: `${owners.get(hostPort)} uses this port` };
    owners.set(hostPort, `Service ${namespace}/${name}`);
    return wanted;
  };

  const balanced =
    publishing === 'all' ? ports.filter(({ service }) => balancerAddresses(service).length > 0) : [];
  return [
    ...ports.flatMap((each) => (each.nodePort ? assign(each, each.nodePort, 'node port') : [])),
    ...balanced.map((each) => assign(each, each.port, 'load balancer port')),
  ];
}

export function balancerAddresses({ spec, status }: WatchedService): string[] {
  const ingress = spec.type === 'LoadBalancer' ? (status?.loadBalancer?.ingress ?? []) : [];
  return ingress.flatMap(({ ip }) => ip ?? []).filter(isRemote);
}

/**
 * Returns the nodes' addresses in the Service's first IP family. Those of `preferred` nodes come first, then
 * Ready ones.
 */
export function nodeAddresses(
  nodes: readonly AddressedNode[],
  { spec }: WatchedService,
  preferred: readonly string[],
): string[] {
  const isIpv6 = spec.ipFamilies?.[0] === 'IPv6';
  const score = ({ metadata, status }: AddressedNode) =>
    2 * Number(preferred.includes(metadata.name)) +
    Number(status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') === true);
  return nodes
    .toSorted((a, b) => score(b) - score(a))
    .flatMap(({ status }) => status?.addresses ?? [])
    .filter(({ type, address }) => type === 'InternalIP' && address.includes(':') === isIpv6)
    .map(({ address }) => address)
    .filter(isRemote);
}

/** A connection to a loopback address would return to the publisher, and loop. */
function isRemote(address: string): boolean {
  return !/^(::ffff:)?127\.|^0\.0\.0\.0$|^::1?$/i.test(address);
}
