import { ConfigMap, EndpointSlice, Secret, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import { type InformerFactory, watch, type Watched } from '@kubelab/client';

const BY_SERVICE = 'service';

/** Caches of Services, their endpoints and Secrets. They are only watched while there is a route. */
export class Backends {
  readonly #createInformers: () => InformerFactory;
  readonly #listeners: (() => void)[] = [];
  readonly #users = new Set<string>();
  readonly #readers = new Set<string>();
  #configMaps: Watched | undefined;
  #watched: Watched | undefined;

  constructor(createInformers: () => InformerFactory) {
    this.#createInformers = createInformers;
  }

  /** The listener is called whenever an object in the caches has changed. */
  addListener(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Records whether the consumer named `user` needs the caches. A consumer needs them while it has at least
   * one route.
   */
  need(user: string, isNeeded: boolean): void {
    if (isNeeded) this.#users.add(user);
    else this.#users.delete(user);
    if (this.#users.size > 0 && this.#watched === undefined) this.#watch();
    if (this.#users.size === 0) this.stop();
  }

  /** Whether there is an Ingress or a Gateway to serve. */
  get isNeeded(): boolean {
    return this.#users.size > 0;
  }

  /**
   * Records whether the part of the controller named `user` needs ConfigMaps. ConfigMaps are watched only
   * while some part needs them. They contain the CA certificates of BackendTLSPolicies and the custom headers
   * of Ingresses.
   */
  needConfigMaps(user: string, isWanted: boolean): void {
    if (isWanted) this.#readers.add(user);
    else this.#readers.delete(user);
    const isNeeded = this.#readers.size > 0;
    if (isNeeded === (this.#configMaps !== undefined)) return;
    this.#configMaps?.stop.abort();
    this.#configMaps = isNeeded
      ? watch(this.#createInformers(), [ConfigMap], () => this.#changed())
      : undefined;
  }

  stop(): void {
    this.#watched?.stop.abort();
    this.#watched = undefined;
    for (const user of this.#readers) this.needConfigMaps(user, false);
  }

  /** Whether the caches have synced. If so, an object that is not in a cache really does not exist. */
  get isComplete(): boolean {
    return this.#watched?.hasSynced() === true && this.#configMaps?.hasSynced() !== false;
  }

  /** The lookups that the route compilers use, by `namespace/name`. */
  readonly sources = {
    service: (key: string) => this.#watched?.informers.of(Service).get(key),
    slices: (key: string) => this.#watched?.informers.of(EndpointSlice).byIndex(BY_SERVICE, key) ?? [],
    secret: (key: string) => this.#watched?.informers.of(Secret).get(key),
    configMap: (key: string) => this.#configMaps?.informers.of(ConfigMap).get(key),
  };

  #watch(): void {
    const informers = this.#createInformers();
    informers
      .of(EndpointSlice)
      .addIndex(BY_SERVICE, ({ metadata }) => [
        `${metadata.namespace}/${metadata.labels?.[SERVICE_NAME_LABEL]}`,
      ]);
    this.#watched = watch(informers, [Service, EndpointSlice, Secret], () => this.#changed());
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }
}
