import { EndpointSlice, isEndpointReady, Node, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import type { InformerFactory } from '@kubelab/client';
import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import { announcedBy, balancerAddresses } from './core/announce.ts';

export interface AnnouncerDeps {
  /** The informers that Services use too. */
  readonly informers: InformerFactory;
  /** Creates informers for nodes, which are only watched while there is an address to announce. */
  createInformers(): InformerFactory;
  readonly nodeName: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly addresses: NodeAddresses;
}

/** The load balancer addresses that this node's network interface currently has. */
export interface NodeAddresses {
  list(): Promise<readonly string[]>;
  add(address: string): Promise<void>;
  remove(address: string): Promise<void>;
}

const GATHER_MS = 20;
const RETRY_MS = 1000;

/** Announces the addresses of Services of type LoadBalancer in the nodes' own network, each from one node. */
export class Announcer {
  readonly #deps: AnnouncerDeps;
  #nodes: { readonly informers: InformerFactory; readonly stop: AbortController } | undefined;
  #timer: Timer | undefined;
  #isSyncing = false;

  constructor(deps: AnnouncerDeps) {
    this.#deps = deps;
    const changed = () => this.#schedule(GATHER_MS);
    deps.informers.of(Service).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    deps.informers.of(EndpointSlice).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
  }

  /** To be called when the caches are filled. */
  start(): Promise<void> {
    return this.#sync();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#isSyncing = true;
    this.#nodes?.stop.abort();
  }

  #schedule(afterMs: number): void {
    if (this.#timer !== undefined || !this.#deps.informers.of(Service).hasSynced()) return;
    this.#timer = this.#deps.clock.setTimer(afterMs, () => {
      this.#timer = undefined;
      if (this.#isSyncing) this.#schedule(GATHER_MS);
      else void this.#sync();
    });
  }

  async #sync(): Promise<void> {
    this.#isSyncing = true;
    const { addresses, log } = this.#deps;
    try {
      const wanted = new Set(this.#wanted());
      const current = new Set(wanted.size === 0 && this.#nodes === undefined ? [] : await addresses.list());
      for (const address of current) if (!wanted.has(address)) await addresses.remove(address);
      for (const address of wanted) {
        if (current.has(address)) continue;
        await addresses.add(address);
        log.info('answering for a balancer address', { address });
      }
    } catch (error) {
      log.error('balancer addresses could not be changed', { err: errorMessage(error) });
      this.#schedule(RETRY_MS);
    } finally {
      this.#isSyncing = false;
    }
  }

  #wanted(): string[] {
    const { informers, nodeName } = this.#deps;
    const balanced = balancerAddresses(
      informers.of(Service).list(),
      ({ metadata }) =>
        new Set(
          informers
            .of(EndpointSlice)
            .byNamespace(metadata.namespace ?? '')
            .filter((slice) => slice.metadata.labels?.[SERVICE_NAME_LABEL] === metadata.name)
            .flatMap(({ endpoints }) =>
              (endpoints ?? []).filter(isEndpointReady).flatMap(({ nodeName: node }) => node ?? []),
            ),
        ),
    );
    if (balanced.length === 0) return [];
    if (this.#nodes === undefined) {
      const nodes = this.#deps.createInformers();
      const stop = new AbortController();
      this.#nodes = { informers: nodes, stop };
      const changed = () => this.#schedule(GATHER_MS);
      nodes.of(Node).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
      nodes.start(stop.signal);
    }
    const nodes = this.#nodes.informers.of(Node);
    // With an incomplete list several nodes would announce the same address.
    return nodes.hasSynced() ? announcedBy(nodeName, balanced, nodes.list()) : [];
  }
}
