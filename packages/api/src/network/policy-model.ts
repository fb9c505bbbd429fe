/** Resolves the selectors and port names of NetworkPolicies. kube-proxy builds packet rules from this, and `why` predicts them. */
import { type IpFamily, ipFamilyOf } from '@kubelab/component-base/ip';
import { isPodTerminal } from '../helpers/pods.ts';
import type { DeepReadonly, Namespace, NetworkPolicy, Pod } from '../index.ts';
import { labelSelectorMatcher } from '../selectors/labels.ts';

export interface PolicySubjects {
  readonly pods: readonly DeepReadonly<Pod>[];
  readonly namespaces: readonly DeepReadonly<Namespace>[];
  /**
   * The cluster DNS addresses. If the DNS server runs directly on the nodes, network policies treat it as if it ran in the usual
   * `kube-dns` pods.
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

export type Direction = 'ingress' | 'egress';
type Labels = Readonly<Record<string, string>>;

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
    const dns = dnsAddresses.map((address) => ({
      namespace: 'kube-system',
      labels: DNS_LABELS,
      address,
      namedPorts: new Map([
        ['udp/dns', 53],
        ['tcp/dns-tcp', 53],
      ]),
    }));
    const ingress = this.nodeAddresses.map((address) => ({
      namespace: 'kube-system',
      labels: INGRESS_LABELS,
      address,
      namedPorts: new Map<string, number>(),
    }));
    this.#endpoints = [...ofPods, ...dns, ...ingress];
    this.#namespaceLabels = new Map(namespaces.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]));
    this.dnsAddresses = dnsAddresses;
  }

  /** Returns the pods of a node to which the policy applies. */
  selectedBy({ metadata, spec }: DeepReadonly<NetworkPolicy>, nodeName: string): Endpoint[] {
    const isSelected = this.#peerMatcher(metadata.namespace ?? '', { podSelector: spec.podSelector ?? {} });
    return this.#endpoints.filter((endpoint) => endpoint.nodeName === nodeName && isSelected(endpoint));
  }

  /** Returns the addresses that a peer's selectors match, for a policy in `namespace`. */
  addressesOf(namespace: string, peer: DeepReadonly<Peer>): string[] {
    return this.#endpoints.filter(this.#peerMatcher(namespace, peer)).map(({ address }) => address);
  }

  portsNamed(protocol: string, name: string): (readonly [address: string, port: number])[] {
    return this.#endpoints.flatMap(({ address, namedPorts }) => {
      const number = namedPorts.get(`${protocol.toLowerCase()}/${name}`);
      return number === undefined ? [] : [[address, number] as const];
    });
  }

  #peerMatcher(namespace: string, peer: DeepReadonly<Peer>): (endpoint: Endpoint) => boolean {
    const pods = labelSelectorMatcher(peer.podSelector ?? {});
    if (peer.namespaceSelector === undefined)
      return (endpoint) => endpoint.namespace === namespace && pods.matches(endpoint.labels);
    const namespaces = labelSelectorMatcher(peer.namespaceSelector);
    const chosen = new Set(
      [...this.#namespaceLabels].flatMap(([name, labels]) => (namespaces.matches(labels) ? [name] : [])),
    );
    return (endpoint) => chosen.has(endpoint.namespace) && pods.matches(endpoint.labels);
  }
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
 * Returns the pod as a policy endpoint. `hostNetwork` pods are omitted: they share the node's address, so policies do not apply to them.
 */
function endpointOf(pod: DeepReadonly<Pod>, family: IpFamily): Endpoint[] {
  const { podIP = '', podIPs = [{ ip: podIP }] } = pod.status ?? {};
  const address = podIPs.find(({ ip }) => ip !== '' && ipFamilyOf(ip) === family)?.ip;
  if (pod.spec.hostNetwork === true || address === undefined || isPodTerminal(pod)) return [];
  const namedPorts = new Map(
    pod.spec.containers.flatMap(({ ports = [] }) =>
      ports.flatMap(({ name, protocol = 'TCP', containerPort }) =>
        name === undefined ? [] : [[`${protocol.toLowerCase()}/${name}`, containerPort] as const],
      ),
    ),
  );
  return [
    {
      namespace: pod.metadata.namespace ?? '',
      labels: pod.metadata.labels ?? {},
      address,
      namedPorts,
      nodeName: pod.spec.nodeName,
    },
  ];
}
