import { ConfigMap, EndpointSlice, Secret, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import type { InformerFactory } from '@kubelab/client';

const BY_SERVICE = 'service';

/** Caches of Services, their endpoints and Secrets. They are only watched while there is a route. */
export class Backends {
  readonly #createInformers: () => InformerFactory;
  readonly #onChange: () => void;
  readonly #users = new Set<string>();
  readonly #readers = new Set<string>();
  #configMaps: { readonly informers: InformerFactory; readonly stop: AbortController } | undefined;
  #watched: { readonly informers: InformerFactory; readonly stop: AbortController } | undefined;

  constructor(createInformers: () => InformerFactory, onChange: () => void) {
    this.#createInformers = createInformers;
    this.#onChange = onChange;
  }

  /** Reports whether this user of the caches has a route now. */
  need(user: string, isNeeded: boolean): void {
    if (isNeeded) this.#users.add(user);
    else this.#users.delete(user);
    if (this.#users.size > 0 && this.#watched === undefined) this.#watch();
    if (this.#users.size === 0) this.stop();
  }

  /** Certificates that BackendTLSPolicies name, and headers of Ingresses, are in ConfigMaps, which are seldom needed. */
  needConfigMaps(user: string, isWanted: boolean): void {
    if (isWanted) this.#readers.add(user);
    else this.#readers.delete(user);
    const isNeeded = this.#readers.size > 0;
    if (isNeeded === (this.#configMaps !== undefined)) return;
    this.#configMaps?.stop.abort();
    this.#configMaps = undefined;
    if (!isNeeded) return;
    const informers = this.#createInformers();
    const stop = new AbortController();
    this.#configMaps = { informers, stop };
    const changed = this.#onChange;
    informers.of(ConfigMap).addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    informers.start(stop.signal);
  }

  stop(): void {
    this.#watched?.stop.abort();
    this.#watched = undefined;
    for (const user of this.#readers) this.needConfigMaps(user, false);
  }

  /** Whether the caches are filled, so that a missing object really does not exist. */
  get isComplete(): boolean {
    const informers = this.#watched?.informers;
    return (
      informers !== undefined &&
      informers.of(Service).hasSynced() &&
      informers.of(EndpointSlice).hasSynced() &&
      informers.of(Secret).hasSynced() &&
      this.#configMaps?.informers.of(ConfigMap).hasSynced() !== false
    );
  }

  service(key: string) {
    return this.#watched?.informers.of(Service).get(key);
  }

  slices(key: string) {
    return this.#watched?.informers.of(EndpointSlice).byIndex(BY_SERVICE, key) ?? [];
  }

  secret(key: string) {
    return this.#watched?.informers.of(Secret).get(key);
  }

  configMap(key: string) {
    return this.#configMaps?.informers.of(ConfigMap).get(key);
  }

  #watch(): void {
    const informers = this.#createInformers();
    const stop = new AbortController();
    this.#watched = { informers, stop };
    const changed = this.#onChange;
    informers
      .of(EndpointSlice)
      .addIndex(BY_SERVICE, ({ metadata }) => [
        `${metadata.namespace}/${metadata.labels?.[SERVICE_NAME_LABEL]}`,
      ]);
    for (const informer of [informers.of(Service), informers.of(EndpointSlice), informers.of(Secret)])
      informer.addHandler({ onAdd: changed, onUpdate: changed, onDelete: changed });
    informers.start(stop.signal);
  }
}
