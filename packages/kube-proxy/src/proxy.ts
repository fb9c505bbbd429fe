import { EndpointSlice, Node, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import type { DeepReadonly, Informer, InformerFactory } from '@kubelab/client';
import type { Clock, Logger } from '@kubelab/component-base';
import type { IpFamily } from '@kubelab/component-base/ip';
import { type HealthCheck, healthChecks, type ServicePort, servicePorts } from './core/services.ts';
import type { ProxyMode } from './modes.ts';
import { TableKeeper } from './table-keeper.ts';

export interface ProxyDeps {
  readonly informers: InformerFactory;
  readonly mode: ProxyMode;
  /** Whose addresses this proxy leads; absent: IPv4. */
  readonly family?: IpFamily | undefined;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** Called with the current health-check node ports. */
  onHealth?(checks: readonly HealthCheck[]): void;
  forgetUdp(flows: readonly UdpFlow[]): Promise<void>;
}

/** A UDP flow in the kernel's connection tracking. */
export interface UdpFlow {
  /** The address to which the client sends. Absent for a node port, which is open on every address of the node. */
  readonly address?: string | undefined;
  readonly port: number;
  /** The endpoint to which the flow was sent. Absent if there was none. */
  readonly endpoint?: string | undefined;
}

const ZONE = 'topology.kubernetes.io/zone';

/** Keeps the kernel's rules in sync with Services and their endpoints: observe (caches) → compile (pure) → apply the difference. */
export class Proxy {
  readonly #deps: ProxyDeps;
  readonly #services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #keeper: TableKeeper<unknown>;
  readonly #node: Informer<Node>;
  /** The ports whose rules are in the kernel or about to be written. */
  #ports: readonly ServicePort[] | undefined;
  #nextPorts: readonly ServicePort[] = [];

  constructor(deps: ProxyDeps) {
    this.#deps = deps;
    this.#services = deps.informers.of(Service);
    this.#slices = deps.informers.of(EndpointSlice);
    const { clock, log, mode, nodeName, family } = deps;
    // The node is only needed for its zone, to which hints of endpoints refer.
    this.#node = deps.informers.filtered(Node, { fieldSelector: `metadata.name=${nodeName}` });
    this.#keeper = new TableKeeper({
      table: family === 'IPv6' ? `${mode.name} (IPv6)` : mode.name,
      clock,
      log,
      apply: (before, after) => mode.apply(before, after),
      compile: () => {
        this.#nextPorts = servicePorts(
          this.#services.list(),
          this.#slices.list(),
          nodeName,
          this.#zone(),
          family,
        );
        return mode.compile(this.#nextPorts);
      },
      onApplied: () => this.#applied(),
    });
    this.#node.addHandler({
      onAdd: () => this.#keeper.changed(),
      onUpdate: (old, node) =>
        old.metadata.labels?.[ZONE] !== node.metadata.labels?.[ZONE] && this.#keeper.changed(),
    });
    const changed = () => {
      if (this.#services.hasSynced() && this.#slices.hasSynced()) this.#keeper.changed();
    };
    for (const informer of [this.#services, this.#slices]) {
      informer.addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    }
  }

  /** To be called when the caches are filled, because rules from an incomplete cache would cut connections. */
  start(): Promise<void> {
    return this.#keeper.sync();
  }

  stop(): void {
    this.#keeper.stop();
  }

  /** Whether the rules of this node are up to date. */
  get isHealthy(): boolean {
    return this.#keeper.isHealthy;
  }

  #zone(): string | undefined {
    return this.#node.get(this.#deps.nodeName)?.metadata.labels?.[ZONE];
  }

  async #applied(): Promise<void> {
    const slicesOf = ({ metadata: { namespace = '', name } }: DeepReadonly<Service>) =>
      this.#slices
        .byNamespace(namespace)
        .filter(({ metadata }) => metadata.labels?.[SERVICE_NAME_LABEL] === name);
    const checks = healthChecks(this.#services.list(), slicesOf, this.#deps.nodeName);
    this.#deps.onHealth?.(checks);
    await this.#forgetStaleFlows();
  }

  async #forgetStaleFlows(): Promise<void> {
    const stale = this.#ports === undefined ? [] : staleUdp(this.#ports, this.#nextPorts);
    this.#ports = this.#nextPorts;
    if (stale.length > 0) await this.#deps.forgetUdp(stale);
  }
}

/**
 * Flows that the kernel would keep sending to the wrong place: to a removed endpoint, or to none although there is one now. Flows to
 * remaining endpoints are not affected.
 */
export function staleUdp(before: readonly ServicePort[], after: readonly ServicePort[]): UdpFlow[] {
  const isUdp = ({ protocol }: ServicePort) => protocol === 'udp';
  const now = new Map(after.filter(isUdp).map((port) => [port.id, port]));
  return before.filter(isUdp).flatMap((port) => {
    const kept = new Set(now.get(port.id)?.everywhere.map(({ address }) => address));
    const gone = [...new Set(port.everywhere.map(({ address }) => address))].filter(
      (address) => !kept.has(address),
    );
    const endpoints = port.everywhere.length === 0 && kept.size > 0 ? [undefined] : gone;
    const destinations: UdpFlow[] = [
      ...[...port.addresses, ...port.externalAddresses].map((address) => ({ address, port: port.port })),
      ...(port.nodePort === undefined ? [] : [{ port: port.nodePort }]),
    ];
    return endpoints.flatMap((endpoint) => destinations.map((flow) => ({ ...flow, endpoint })));
  });
}
