import type { Socket } from 'node:net';
import { errorMessage } from '@kubelab/component-base';
import type { Connection } from '../cluster/follow-list.ts';
import { type AddressedNode, balancerAddresses, type HostPort, nodeAddresses } from '../core/host-ports.ts';
import type { Dial } from './tunnel.ts';

/** A Service without endpoints rejects connections on every node, so not all nodes are tried. */
const ADDRESSES_MAX = 3;

interface EndpointSlice {
  readonly endpoints?: readonly { nodeName?: string; conditions?: { ready?: boolean } }[] | null;
}

/**
 * Connects to a Service as a client outside the cluster does, so that kube-proxy and NetworkPolicies apply.
 */
export class Backends {
  readonly #connection: Connection;
  readonly #dial: Dial;
  /** The node that last accepted a connection, by port. Staying with it preserves session affinity. */
  readonly #working = new Map<number, string>();
  #nodes: readonly AddressedNode[] = [];

  constructor(connection: Connection, dial: Dial) {
    this.#connection = connection;
    this.#dial = dial;
  }

  async connect(port: HostPort): Promise<Socket | undefined> {
    const { hostPort, kind, service } = port;
    if (kind === 'load balancer port') return this.#dial(balancerAddresses(service)[0] ?? '', hostPort);

    const last = this.#working.get(hostPort);
    const usual = last === undefined ? undefined : await this.#dial(last, hostPort);
    if (usual !== undefined) return usual;

    this.#working.delete(hostPort);
    const [preferred] = await Promise.all([this.#nodesWithEndpoints(port), this.readNodes()]);
    const others = nodeAddresses(this.#nodes, service, preferred).filter((address) => address !== last);
    for (const address of others.slice(0, ADDRESSES_MAX)) {
      const socket = await this.#dial(address, hostPort);
      if (socket === undefined) continue;
      this.#working.set(hostPort, address);
      return socket;
    }
    return undefined;
  }

  /** Updates the list of nodes. If the API is down, the previous list stays, because Services still work. */
  async readNodes(): Promise<void> {
    this.#nodes = (await this.#list<AddressedNode>('/api/v1/nodes')) ?? this.#nodes;
  }

  /** With the external traffic policy `Local`, only the nodes that run one of the Service's pods respond. */
  async #nodesWithEndpoints({ namespace, name, service }: HostPort): Promise<string[]> {
    if (service.spec.externalTrafficPolicy !== 'Local') return [];
    const slices = await this.#list<EndpointSlice>(
      `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?labelSelector=kubernetes.io/service-name%3D${name}`,
    );
    return (slices ?? [])
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ nodeName, conditions }) => (conditions?.ready === false ? [] : (nodeName ?? [])));
  }

  async #list<T>(path: string): Promise<T[] | undefined> {
    const { api, server, log } = this.#connection;
    try {
      return ((await api.ask('GET', server + path)) as { items: T[] }).items;
    } catch (error) {
      log.debug('could not choose the best node', { err: errorMessage(error) });
      return undefined;
    }
  }
}
