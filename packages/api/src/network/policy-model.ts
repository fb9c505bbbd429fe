/**
 * Resolves the selectors and port names of NetworkPolicies. kube-proxy builds packet rules from this, and
 * `why` predicts them.
 */
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';
import { isPodTerminal } from '../helpers/pods.ts';
import type { DeepReadonly, Namespace, NetworkPolicy, Pod, Service } from '../index.ts';
import { labelSelectorMatcher } from '../selectors/labels.ts';
import { DNS_PORTS } from './cluster-dns.ts';
import { isWithin } from './service-ports.ts';

export interface PolicySubjects {
  readonly pods: readonly DeepReadonly<Pod>[];
  readonly namespaces: readonly DeepReadonly<Namespace>[];
  /** The Services of Ingresses and Gateways show the ports of the ingress controller. */
  readonly services: readonly DeepReadonly<Service>[];
  /**
   * The cluster DNS addresses. If the DNS server runs directly on the nodes, network policies treat it as if
   * it ran in the usual `kube-dns` pods.
   */
  readonly dnsAddresses: readonly string[];
  /** The addresses of all nodes, from which the ingress controller connects to pods. */
  readonly nodeAddresses: readonly string[];
  /** The IP family of the rules. Absent means IPv4. */
  readonly family?: IpFamily | undefined;
}

/** The standard labels of CoreDNS pods. NetworkPolicies use them to select cluster DNS. */
export const DNS_LABELS = { 'k8s-app': 'kube-dns' };
/** The labels that policies use to select the ingress controller, which runs directly on the nodes. */
export const INGRESS_LABELS = { 'k8s-app': 'kubelab-ingress' };

/** The ports that the ingress controller has even without an Ingress or a Gateway. */
const INGRESS_PORTS = [
  { name: 'http', protocol: 'TCP', port: 80 },
  { name: 'https', protocol: 'TCP', port: 443 },
  { name: 'metrics', protocol: 'TCP', port: 10_254 },
] as const;

export type Direction = 'ingress' | 'egress';
export type PolicyRule = ReturnType<typeof rulesOf>[number];
type Labels = Readonly<Record<string, string>>;

interface Port {
  readonly protocol: string;
  readonly port: number;
  readonly name?: string | undefined;
  /**
   * The port of the Service that leads here. A controller in a pod would listen on it, so policies may name
   * it.
   */
  readonly servicePort?: number;
}

/** A port of cluster DNS or the ingress controller on a node, which policies treat as a port of a pod. */
export interface BuiltInSocket extends Port {
  readonly address: string;
  readonly labels: Labels;
}

interface Endpoint {
  readonly namespace: string;
  readonly labels: Labels;
  readonly address: string;
  /** Container ports by name, such as `tcp/http` → 8080. */
  readonly namedPorts: ReadonlyMap<string, number>;
  readonly nodeName?: string | undefined;
}

export class PolicyModel {
  readonly family: IpFamily;
  readonly dnsAddresses: readonly string[];
  readonly nodeAddresses: readonly string[];
  readonly ingressPorts: readonly Port[];
  readonly sockets: readonly BuiltInSocket[];
  readonly #endpoints: readonly Endpoint[];
  readonly #namespaceLabels: ReadonlyMap<string, Labels>;

  constructor({ pods, namespaces, family = 'IPv4', ...input }: PolicySubjects) {
    this.family = family;
    const ofPods = pods.flatMap((pod) => endpointOf(pod, family));
    const isOfFamily = (address: string) => ipFamilyOf(address) === family;
    const dnsAddresses = input.dnsAddresses
      .filter(isOfFamily)
      .filter((address) => !ofPods.some((pod) => pod.address === address));
    this.nodeAddresses = input.nodeAddresses.filter(isOfFamily);
    this.ingressPorts = [...INGRESS_PORTS, ...input.services.flatMap(ingressPortsOf)];
    const socketsOf = (labels: Labels, addresses: readonly string[], ports: readonly Port[]) =>
      addresses.flatMap((address) => ports.map((port) => ({ ...port, address, labels })));
    this.sockets = [
      ...socketsOf(DNS_LABELS, dnsAddresses, DNS_PORTS),
      ...socketsOf(INGRESS_LABELS, this.nodeAddresses, this.ingressPorts),
    ];
    this.#endpoints = ofPods;
    this.#namespaceLabels = new Map(namespaces.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]));
    this.dnsAddresses = dnsAddresses;
  }

  /** Returns the pods of a node to which the policy applies. */
  selectedBy({ metadata, spec }: DeepReadonly<NetworkPolicy>, nodeName: string): Endpoint[] {
    const isSelected = peerMatcher(
      metadata.namespace ?? '',
      { podSelector: spec.podSelector ?? {} },
      this.#namespaceLabels,
    );
    return this.#endpoints.filter((endpoint) => endpoint.nodeName === nodeName && isSelected(endpoint));
  }

  /**
   * Returns the addresses that a peer's selectors match, for a policy in `namespace`. The ingress controller
   * connects to pods from the nodes' addresses. As a destination, it is only its `sockets`.
   */
  addressesOf(namespace: string, peer: DeepReadonly<Peer>, direction: Direction): string[] {
    const ofPods = this.#endpoints
      .filter(peerMatcher(namespace, peer, this.#namespaceLabels))
      .map(({ address }) => address);
    const hasNodes = direction === 'ingress' && this.selectsBuiltIn(namespace, peer, INGRESS_LABELS);
    return hasNodes ? [...ofPods, ...this.nodeAddresses] : ofPods;
  }

  /** Reports whether a peer's selectors match the component that has these labels. */
  selectsBuiltIn(namespace: string, peer: DeepReadonly<Peer>, labels: Labels): boolean {
    return peerMatcher(namespace, peer, this.#namespaceLabels)({ namespace: 'kube-system', labels });
  }

  /** Returns the sockets that an egress rule of a policy in `namespace` allows. */
  socketsAllowedBy(namespace: string, { peers, ports }: PolicyRule): BuiltInSocket[] {
    const isPeer = ({ address, labels }: BuiltInSocket) =>
      peers.length === 0 ||
      peers.some((peer) =>
        peer.ipBlock === undefined
          ? this.selectsBuiltIn(namespace, peer, labels)
          : isWithin([peer.ipBlock.cidr], address) && !isWithin(peer.ipBlock.except ?? [], address),
      );
    return this.sockets.filter((socket) => hasPort(ports, socket) && isPeer(socket));
  }

  portsNamed(protocol: string, name: string): (readonly [address: string, port: number])[] {
    return this.#endpoints.flatMap(({ address, namedPorts }) => {
      const number = namedPorts.get(`${protocol.toLowerCase()}/${name}`);
      return number === undefined ? [] : [[address, number] as const];
    });
  }
}

/** Returns a test for the pods that a peer's selectors match, for a policy in `namespace`. */
export function peerMatcher(
  namespace: string,
  peer: DeepReadonly<Peer>,
  namespaceLabels: ReadonlyMap<string, Labels>,
): (endpoint: Pick<Endpoint, 'namespace' | 'labels'>) => boolean {
  const pods = labelSelectorMatcher(peer.podSelector ?? {});
  if (peer.namespaceSelector === undefined)
    return (endpoint) => endpoint.namespace === namespace && pods.matches(endpoint.labels);
  const namespaces = labelSelectorMatcher(peer.namespaceSelector);
  const chosen = new Set(
    [...namespaceLabels].flatMap(([name, labels]) => (namespaces.matches(labels) ? [name] : [])),
  );
  return (endpoint) => chosen.has(endpoint.namespace) && pods.matches(endpoint.labels);
}

/** Reports whether a rule's list of ports includes a port. An empty list includes all. */
export function hasPort(ports: PolicyRule['ports'], own: Port): boolean {
  return (
    ports.length === 0 ||
    ports.some(({ protocol = 'TCP', port, endPort }) => {
      if (protocol !== own.protocol) return false;
      if (typeof port !== 'number') return port === undefined || port === own.name;
      return [own.port, own.servicePort ?? own.port].some((one) => port <= one && one <= (endPort ?? port));
    })
  );
}

/** The ingress controller listens on the ports and the target ports of the Services that it creates. */
function ingressPortsOf({ metadata, spec }: DeepReadonly<Service>): Port[] {
  if (metadata.labels?.['app.kubernetes.io/managed-by'] !== INGRESS_LABELS['k8s-app']) return [];
  return (spec.ports ?? []).flatMap(({ protocol = 'TCP', port, targetPort = port }) => {
    const name = INGRESS_PORTS.find((one) => one.protocol === protocol && one.port === port)?.name;
    return [port, Number(targetPort)].flatMap((own) =>
      Number.isInteger(own) ? { protocol, name, port: own, servicePort: port } : [],
    );
  });
}

/** Returns a policy's rules for one direction. An empty list of peers or ports matches all. */
export function rulesOf({ spec }: DeepReadonly<NetworkPolicy>, direction: Direction) {
  return direction === 'ingress'
    ? (spec.ingress ?? []).map(({ from = [], ports = [] }) => ({ peers: from, ports }))
    : (spec.egress ?? []).map(({ to = [], ports = [] }) => ({ peers: to, ports }));
}

export type Peer = NonNullable<NonNullable<NetworkPolicy['spec']['ingress']>[number]['from']>[number];
export type PolicyPort = NonNullable<NonNullable<NetworkPolicy['spec']['ingress']>[number]['ports']>[number];

export function directionsOf({ spec }: DeepReadonly<NetworkPolicy>): Direction[] {
  const types = spec.policyTypes ?? ['Ingress', ...((spec.egress ?? []).length > 0 ? ['Egress'] : [])];
  return (['ingress', 'egress'] as const).filter((direction) =>
    types.some((type) => type.toLowerCase() === direction),
  );
}

/**
 * Returns the pod as a policy endpoint. `hostNetwork` pods are omitted: they share the node's address, so
 * policies do not apply to them.
 */
function endpointOf(pod: DeepReadonly<Pod>, family: IpFamily): Endpoint[] {
  const { podIP = '', podIPs = [{ ip: podIP }] } = pod.status ?? {};
  const address = podIPs.find(({ ip }) => ip !== '' && ipFamilyOf(ip) === family)?.ip;
  if (pod.spec.hostNetwork === true || address === undefined || isPodTerminal(pod)) return [];
  return [
    {
      namespace: pod.metadata.namespace ?? '',
      labels: pod.metadata.labels ?? {},
      address,
      namedPorts: namedPortsOf(pod),
      nodeName: pod.spec.nodeName,
    },
  ];
}

/** Returns the ports that a policy can name, such as `tcp/http` → 8080. */
export function namedPortsOf(pod: DeepReadonly<Pod>): Map<string, number> {
  return new Map(
    pod.spec.containers.flatMap(({ ports = [] }) =>
      ports.flatMap(({ name, protocol = 'TCP', containerPort }) =>
        name === undefined ? [] : [[`${protocol.toLowerCase()}/${name}`, containerPort] as const],
      ),
    ),
  );
}
