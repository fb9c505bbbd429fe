import { ignoring, IPAddress, Service } from '@kubelab/api';
import { logFailure, type Timer } from '@kubelab/component-base';
import { formatIp, parseIp } from '@kubelab/component-base/ip';
import { type Lookup, served } from '../objects/lookup.ts';
import type { Objects } from '../objects/objects.ts';
import { ipAddressObject, isAllocated } from './ip-addresses.ts';

/**
 * The delay before a deleted IPAddress is recreated. One pass handles all deletions that happen during the
 * delay.
 */
const PAUSE_MS = 500;
/**
 * How long an IPAddress without a Service is kept, because it may belong to a Service that is not in this
 * server's cache yet.
 */
const UNOWNED_MS = 60_000;

/**
 * Keeps IPAddress objects consistent with Services: it creates missing ones, and deletes those without a
 * Service. Every API server does this, and the first write wins.
 */
export class IpAddressRepair {
  readonly #objects: Objects;
  readonly #lookup: Lookup;
  #seenVersion = '';
  #timer: Timer | undefined;
  #isWorking = false;
  #isStopped = false;

  constructor(objects: Objects, lookup: Lookup) {
    this.#objects = objects;
    this.#lookup = lookup;
  }

  start(): void {
    this.#objects.cache.onChange(() => this.#schedule());
    this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    const version = `${this.#lookup.cache(IPAddress).version} ${this.#lookup.cache(Service).size}`;
    if (this.#isWorking || this.#isStopped || version === this.#seenVersion) return;
    this.#timer?.cancel();
    this.#seenVersion = version;
    this.#timer = this.#objects.clock.setTimer(PAUSE_MS, () => void this.#work());
  }

  async #work(): Promise<void> {
    this.#isWorking = true;
    try {
      const isComplete = await this.#pass();
      if (!isComplete && !this.#isStopped)
        this.#timer = this.#objects.clock.setTimer(UNOWNED_MS, () => void this.#work());
    } catch (error) {
      logFailure(this.#objects.log, 'IP addresses could not be repaired', error);
    } finally {
      this.#isWorking = false;
      this.#schedule();
    }
  }

  /**
   * Runs one repair pass. Returns false if some IPAddresses have no Service but are too new to be deleted.
   */
  async #pass(): Promise<boolean> {
    const { clock, random } = this.#objects;
    const resource = served(IPAddress);
    const cache = this.#lookup.cache(IPAddress);
    const owned = new Set<string>();
    for (const service of this.#lookup.list(Service)) {
      for (const address of service.spec?.clusterIPs ?? [service.spec?.clusterIP ?? '']) {
        const ip = parseIp(address);
        if (ip === undefined) continue;
        const object = ipAddressObject(service, formatIp(ip), { clock, random });
        owned.add(object.metadata.name);
        if (cache.get(object.metadata.name) !== undefined) continue;
        await this.#objects.create(resource, object.metadata.name, object).catch(ignoring('AlreadyExists'));
      }
    }
    let isComplete = true;
    for (const { metadata } of this.#lookup.list(IPAddress)) {
      if (owned.has(metadata.name) || !isAllocated(metadata.labels)) continue;
      const ageMs = clock.now() - Date.parse(metadata.creationTimestamp);
      if (ageMs < UNOWNED_MS) {
        isComplete = false;
        continue;
      }
      await this.#objects
        .update(resource, metadata.name, () => ({ type: 'delete' }))
        .catch(ignoring('NotFound'));
    }
    return isComplete;
  }
}
