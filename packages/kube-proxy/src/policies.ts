import { EndpointSlice, Namespace, NetworkPolicy, Node, Pod, Service } from '@kubelab/api';
import { otherEnforcerOf } from '@kubelab/api/cni';
import { type InformerFactory, watch, type Watched } from '@kubelab/client';
import type { IpFamily } from '@kubelab/component-base/ip';
import { compilePolicies, POLICY_TABLES } from './core/network-policy.ts';
import { EMPTY, type RuleSet } from './core/ruleset.ts';
import { type NodeDeps, slicesOf } from './deps.ts';
import { nftApplier, TableKeeper } from './table-keeper.ts';

export interface PoliciesDeps extends NodeDeps {
  /** Creates separate informers, so that Services do not wait for objects that only policies need. */
  createInformers(): InformerFactory;
  /** The cluster's IP families. Absent means IPv4. */
  readonly families?: readonly IpFamily[] | undefined;
  apply(script: string): Promise<void>;
  /**
   * Called for each new policy that kubelab is responsible for, so that the user can be told if this node
   * cannot enforce it.
   */
  onPolicy?(policy: NamedPolicy): void;
  readonly hasIpvs?: boolean;
}

interface NamedPolicy {
  readonly metadata: Pick<NetworkPolicy['metadata'], 'name' | 'namespace' | 'uid'>;
}

/**
 * Enforces NetworkPolicies for the pods of this node. Pods, namespaces and nodes are only watched while there
 * is a policy, so a cluster without policies has no extra load.
 *
 * POLICY-5: there are no rules while the node's CNI plugin enforces NetworkPolicies.
 */
export class Policies {
  readonly #deps: PoliciesDeps;
  /** One `TableKeeper` per IP family, because each family has its own nftables table. */
  readonly #keepers: readonly TableKeeper<RuleSet>[];
  readonly #policies: InformerFactory;
  #watching: Watched | undefined;
  /** The policies that `onPolicy` has not been called for, because the Node is not in the cache yet. */
  readonly #added: NamedPolicy[] = [];

  constructor(deps: PoliciesDeps) {
    this.#deps = deps;
    const { informers, clock, log } = deps;
    this.#keepers = (deps.families ?? ['IPv4']).map(
      (family) =>
        new TableKeeper({
          table: POLICY_TABLES[family],
          clock,
          log,
          apply: nftApplier(POLICY_TABLES[family], (script) => deps.apply(script)),
          compile: () => this.#compile(family),
        }),
    );
    this.#policies = deps.createInformers();
    const changed = () => this.#policiesChanged();
    this.#policies.of(NetworkPolicy).addHandler({ onAdd: (policy) => void this.#added.push(policy) });
    this.#policies.of(NetworkPolicy).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    const update = () => this.#changed();
    informers.of(EndpointSlice).addHandler({ onAdd: update, onUpdate: update });
    informers.of(Service).addHandler({ onAdd: update, onUpdate: update, onDelete: update });
  }

  /** Waits for the list of policies. If there are none, the rules of an earlier process are removed. */
  async start(signal: AbortSignal): Promise<void> {
    this.#policies.start(signal);
    await this.#policies.waitForSync(signal);
    this.#policiesChanged();
    if (this.#watching === undefined) await Promise.all(this.#keepers.map((keeper) => keeper.sync()));
  }

  /**
   * Updates the rules once the caches have synced. Until then the existing rules are kept, because rules
   * built from an incomplete cache would block allowed connections.
   */
  #changed(): void {
    if (this.#watching?.hasSynced() === false) return;
    for (const keeper of this.#keepers) keeper.changed();
    if (this.#watching === undefined) return;
    for (const policy of this.#added.splice(0)) if (!this.#isLeftToPlugin()) this.#deps.onPolicy?.(policy);
  }

  #isLeftToPlugin(): boolean {
    return otherEnforcerOf(this.#watching?.informers.of(Node).get(this.#deps.nodeName)) !== undefined;
  }

  async stop(): Promise<void> {
    this.#watching?.stop.abort();
    await Promise.all(this.#keepers.map((keeper) => keeper.stop()));
  }

  #policiesChanged(): void {
    const policies = this.#policies.of(NetworkPolicy);
    if (!policies.hasSynced()) return;
    const isNeeded = policies.list().length > 0;
    if (isNeeded && this.#watching === undefined) {
      this.#watching = watch(this.#deps.createInformers(), [Pod, Namespace, Node], () => this.#changed());
    } else if (!isNeeded && this.#watching !== undefined) {
      this.#watching.stop.abort();
      this.#watching = undefined;
    }
    this.#changed();
  }

  #compile(family: IpFamily) {
    const { nodeName, hasIpvs } = this.#deps;
    if (this.#watching === undefined || this.#isLeftToPlugin()) return EMPTY;
    const pods = this.#watching.informers.of(Pod);
    const namespaces = this.#watching.informers.of(Namespace);
    const nodes = this.#watching.informers.of(Node).list();
    return compilePolicies({
      family,
      hasIpvs,
      policies: this.#policies.of(NetworkPolicy).list(),
      pods: pods.list(),
      namespaces: namespaces.list(),
      services: this.#deps.informers.of(Service).list(),
      nodeName,
      nodeAddresses: nodes
        .flatMap(({ status }) => status?.addresses ?? [])
        .flatMap(({ type, address }) => (type === 'InternalIP' ? [address] : [])),
      dnsAddresses: slicesOf(this.#deps, { namespace: 'kube-system', name: 'kube-dns' }).flatMap(
        ({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => addresses),
      ),
    });
  }
}
