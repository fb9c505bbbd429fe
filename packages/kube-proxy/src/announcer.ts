import { type DeepReadonly, EndpointSlice, isEndpointReady, Node, Service } from '@kubelab/api';
import { type InformerFactory, watch, type Watched } from '@kubelab/client';
import { splitList } from '@kubelab/component-base/ip';
import { announcedBy, balancerAddresses } from './core/announce.ts';
import type { RuleSet } from './core/ruleset.ts';
import { type NodeDeps, slicesOf } from './deps.ts';
import { distributor } from './distributor.ts';
import type { addressesOf } from './node-addresses.ts';
import { TableKeeper } from './table-keeper.ts';

export interface AnnouncerDeps extends NodeDeps {
  /**
   * Creates the informer factory for watching Nodes. Nodes are watched only while there is an address to
   * announce.
   */
  createInformers(): InformerFactory;
  /** This node's address, or one of each family, separated by a comma. */
  readonly nodeIp: string;
  readonly addresses: ReturnType<typeof addressesOf>;
  readonly hasIpvs?: boolean;
}

/**
 * Announces the addresses of LoadBalancer Services on the node network. Each address is announced by one
 * node.
 */
export class Announcer {
  readonly #deps: AnnouncerDeps;
  #nodes: Watched | undefined;
  readonly #keeper: TableKeeper<ReadonlyMap<string, DeepReadonly<Service>>>;
  #announced: ReadonlyMap<string, DeepReadonly<Service>> = new Map();
  #distributors: readonly TableKeeper<RuleSet>[] = [];

  constructor(deps: AnnouncerDeps) {
    this.#deps = deps;
    const { informers, clock, log } = deps;
    this.#keeper = new TableKeeper({
      table: 'load balancer addresses',
      clock,
      log,
      compile: () => this.#wanted(),
      apply: (_before, wanted) => this.#announce(wanted),
    });
    const changed = () => informers.of(Service).hasSynced() && this.#keeper.changed();
    informers.of(Service).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    informers.of(EndpointSlice).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
  }

  /** Call this once the caches have synced. */
  start(): Promise<void> {
    return this.#keeper.sync();
  }

  async stop(): Promise<void> {
    await this.#keeper.stop();
    await Promise.all(this.#distributors.map((keeper) => keeper.stop()));
    this.#nodes?.stop.abort();
  }

  async #announce(services: ReadonlyMap<string, DeepReadonly<Service>>): Promise<void> {
    const { addresses, log } = this.#deps;
    await this.#distribute(services);
    const wanted = new Set(services.keys());
    const current = new Set(wanted.size === 0 && this.#nodes === undefined ? [] : await addresses.list());
    for (const address of current.difference(wanted)) await addresses.remove(address);
    for (const address of wanted.difference(current)) {
      await addresses.add(address);
      log.info('announcing load balancer address', { address });
    }
  }

  /**
   * Updates the rules for Services with externalTrafficPolicy Local. They are only maintained once such a
   * Service has existed.
   */
  async #distribute(announced: ReadonlyMap<string, DeepReadonly<Service>>): Promise<void> {
    const { informers, nodeIp, hasIpvs = false } = this.#deps;
    // IPVS would capture a packet that is meant for another node, and deliver it to a local pod. Such a
    // packet is not tracked, so it would also bypass the Service's source ranges.
    this.#announced = hasIpvs ? new Map() : announced;
    const isLocal = ({ spec }: DeepReadonly<Service>) => spec.externalTrafficPolicy === 'Local';
    if (
      this.#distributors.length === 0 &&
      this.#nodes !== undefined &&
      informers.of(Service).list().some(isLocal)
    )
      this.#distributors = splitList(nodeIp).map((address) =>
        distributor({
          ...this.#deps,
          address,
          announced: () => this.#announced,
          nodeNamed: (name) => this.#nodes?.informers.of(Node).get(name),
        }),
      );
    for (const keeper of this.#distributors) await keeper.sync();
  }

  /** Returns the addresses that this node should announce, each with its Service. */
  #wanted(): Map<string, DeepReadonly<Service>> {
    const { informers, nodeName } = this.#deps;
    const balanced = balancerAddresses(
      informers.of(Service).list(),
      ({ metadata }) =>
        new Set(
          slicesOf(this.#deps, metadata).flatMap(({ endpoints }) =>
            (endpoints ?? []).filter(isEndpointReady).flatMap(({ nodeName: node }) => node ?? []),
          ),
        ),
    );
    if (balanced.length === 0) return new Map();
    this.#nodes ??= watch(this.#deps.createInformers(), [Node], () => this.#keeper.changed());
    const nodes = this.#nodes.informers.of(Node);
    // Announce nothing until the node cache has synced. With an incomplete list, several nodes would announce
    // the same address.
    const mine = new Set(nodes.hasSynced() ? announcedBy(nodeName, balanced, nodes.list()) : []);
    return new Map(
      balanced.flatMap(({ address, service }) => (mine.has(address) ? [[address, service]] : [])),
    );
  }
}
