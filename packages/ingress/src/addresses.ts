import { EndpointSlice, hasCause, ignoring, isStatus, Node, objectKey, Service } from '@kubelab/api';
import { type InformerFactory, type KubeClient, watch, type Watched } from '@kubelab/client';
import { type Clock, errorMessage, type Logger, type Random, type Timer } from '@kubelab/component-base';
import type { Backends } from './backends.ts';
import {
  type AddressRequest,
  type Assignment,
  assignmentOf,
  isManaged,
  serviceFor,
  slicesFor,
} from './core/address-service.ts';
import { isSame } from './core/is-same.ts';
import type { IngressFlags } from './flags.ts';

/**
 * The maximum random delay before a write. The controller runs on every node, and the delay usually lets just
 * one of them write.
 */
const WRITE_DELAY_MS = 300;
const RETRY_MS = 5000;

export interface AddressesDeps {
  readonly flags: Pick<IngressFlags, 'publish-status-address' | 'ingress-class' | 'load-balancer'>;
  readonly client: KubeClient;
  readonly createInformers: () => InformerFactory;
  readonly backends: Backends;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Aborted when the component stops. */
  readonly signal: AbortSignal;
}

/**
 * Maintains the Services from which Gateways and Ingresses get their addresses.
 * ADDRESS-1: a Service is only deleted by a controller that has seen its request end, never by one whose
 * caches are behind.
 */
export class Addresses {
  readonly #deps: AddressesDeps;
  readonly #requests = new Map<string, readonly AddressRequest[]>();
  readonly #released = new Map<string, AddressRequest>();
  /** Why the API server rejected a Service, by `namespace/name`. */
  readonly #rejections = new Map<string, string>();
  readonly #listeners: (() => void)[] = [];
  /** Nodes are only watched while there is a request. */
  #nodes: Watched | undefined;
  #timer: Timer | undefined;
  #retry: Timer | undefined;

  constructor(deps: AddressesDeps) {
    this.#deps = deps;
    deps.backends.addListener(() => this.#writeSoon());
    deps.signal.addEventListener('abort', () => {
      this.#nodes?.stop.abort();
      this.#timer?.cancel();
      this.#retry?.cancel();
    });
  }

  /**
   * The listener is called when the API server has rejected a Service. Changes of the Services are reported
   * by `Backends`.
   */
  addListener(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Replaces the requests of the consumer named `user`. */
  request(user: string, requests: readonly AddressRequest[]): void {
    const { flags, createInformers, signal } = this.#deps;
    if (flags['publish-status-address'].length > 0 || signal.aborted) return;
    for (const old of this.#requests.get(user) ?? []) this.#released.set(objectKey(old), old);
    for (const request of requests) this.#released.delete(objectKey(request));
    this.#requests.set(user, requests);
    if (this.#all.length > 0) this.#nodes ??= watch(createInformers(), [Node], () => this.#writeSoon());
    else {
      this.#nodes?.stop.abort();
      this.#nodes = undefined;
    }
    this.#writeSoon();
  }

  of(request: AddressRequest): Assignment {
    const { flags, backends } = this.#deps;
    if (flags['publish-status-address'].length > 0) return { addresses: flags['publish-status-address'] };
    const service = backends.sources.service(objectKey(request));
    return service === undefined
      ? { addresses: [], problem: this.#rejections.get(objectKey(request)) }
      : assignmentOf(service);
  }

  /** Whether one of the Services has this address. */
  has(address: string): boolean {
    return this.#all.some((request) => this.of(request).addresses.includes(address));
  }

  get #all(): AddressRequest[] {
    return [...this.#requests.values()].flat();
  }

  #writeSoon(): void {
    const { clock, random, signal } = this.#deps;
    if (signal.aborted || (this.#nodes === undefined && this.#released.size === 0)) return;
    this.#timer ??= clock.setTimer(random.int(WRITE_DELAY_MS), () => {
      this.#timer = undefined;
      for (const request of this.#released.values())
        this.#delete(request).catch((error: unknown) => this.#failed(request, error));
      for (const request of this.#all)
        this.#write(request).catch((error: unknown) => this.#failed(request, error));
    });
  }

  async #delete(request: AddressRequest): Promise<void> {
    const { client } = this.#deps;
    const found = await client.get(Service, request.metadata).catch(ignoring('NotFound'));
    if (found !== undefined && isManaged(found) && this.#released.has(objectKey(request)))
      await client.delete(Service, request.metadata, { preconditions: { uid: found.metadata.uid } });
    this.#released.delete(objectKey(request));
    this.#rejections.delete(objectKey(request));
  }

  async #write(request: AddressRequest): Promise<void> {
    const { client, backends, flags } = this.#deps;
    if (!backends.isComplete || this.#nodes?.hasSynced() !== true) return;
    const wanted = serviceFor(request, flags['load-balancer']);
    const service = backends.sources.service(objectKey(request));
    if (service === undefined) return void (await client.create(Service, wanted));
    this.#rejections.delete(objectKey(request));
    if (!isManaged(service) || service.metadata.deletionTimestamp !== undefined) return;
    const slices = slicesFor(request, service, this.#nodes.informers.of(Node).list());
    // The other fields belong to the user, who may want to set `loadBalancerIP` or
    // `loadBalancerSourceRanges`.
    const own = { metadata: wanted.metadata, spec: { ports: wanted.spec.ports } };
    if (!isSame(service, own)) await client.patch(Service, request.metadata, own, { type: 'merge' });
    for (const slice of slices) {
      const found = backends.sources
        .slices(objectKey(request))
        .find((one) => one.metadata.name === slice.metadata.name);
      if (found === undefined) await client.create(EndpointSlice, slice);
      else if (!isSame({ ...found, endpoints: found.endpoints ?? [] }, slice))
        await client.patch(EndpointSlice, found.metadata, slice, { type: 'merge' });
    }
  }

  #failed(request: AddressRequest, error: unknown): void {
    const { clock, log, signal } = this.#deps;
    if (signal.aborted) return;
    this.#retry?.cancel();
    this.#retry = clock.setTimer(RETRY_MS, () => this.#writeSoon());
    // Another node was faster, or the namespace is being deleted.
    if (isStatus(error, 'AlreadyExists', 'Conflict', 'NotFound') || hasCause(error, 'NamespaceTerminating'))
      return;
    const key = objectKey(request);
    const problem = `Failed to create Service ${key}: ${errorMessage(error)}`;
    if (this.#rejections.get(key) === problem) return;
    log.warn('failed to write the Service for a Gateway or Ingress', {
      service: key,
      err: errorMessage(error),
    });
    if (!isStatus(error, 'Forbidden', 'Invalid')) return;
    this.#rejections.set(key, problem);
    for (const listener of this.#listeners) listener();
  }
}
