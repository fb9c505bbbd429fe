import { EndpointSlice, isEndpointReady, Node, Service } from '@kubelab/api';
import { type InformerFactory, watch, type Watched } from '@kubelab/client';
import { announcedBy, balancerAddresses } from './core/announce.ts';
import { type NodeDeps, slicesOf } from './deps.ts';
import type { addressesOf } from './node-addresses.ts';
import { TableKeeper } from './table-keeper.ts';

export interface AnnouncerDeps extends NodeDeps {
  /** Creates the informer factory for watching Nodes. Nodes are watched only while there is an address to announce. */
  createInformers(): InformerFactory;
  readonly addresses: ReturnType<typeof addressesOf>;
}

/** Announces the addresses of LoadBalancer Services on the node network. Each address is announced by one node. */
export class Announcer {
  readonly #deps: AnnouncerDeps;
  #nodes: Watched | undefined;
  readonly #keeper: TableKeeper<ReadonlySet<string>>;

  constructor(deps: AnnouncerDeps) {
    this.#deps = deps;
    const { informers, clock, log } = deps;
    this.#keeper = new TableKeeper({
      table: 'load balancer addresses',
      clock,
      log,
      compile: () => new Set(this.#wanted()),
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
    this.#nodes?.stop.abort();
  }

  async #announce(wanted: ReadonlySet<string>): Promise<void> {
    const { addresses, log } = this.#deps;
    const current = new Set(wanted.size === 0 && this.#nodes === undefined ? [] : await addresses.list());
    for (const address of current.difference(wanted)) await addresses.remove(address);
    for (const address of wanted.difference(current)) {
      await addresses.add(address);
      log.info('announcing load balancer address', { address });
    }
  }

  #wanted(): string[] {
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
    if (balanced.length === 0) return [];
    this.#nodes ??= watch(this.#deps.createInformers(), [Node], () => this.#keeper.changed());
    const nodes = this.#nodes.informers.of(Node);
    // Announce nothing until the node cache has synced. With an incomplete list, several nodes would announce the same address.
    return nodes.hasSynced() ? announcedBy(nodeName, balanced, nodes.list()) : [];
  }
}
