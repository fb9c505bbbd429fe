/**
 * The CustomResourceDefinition controller. It serves established CRDs, updates their accepted names and
 * conditions, and deletes the custom objects of a deleted CRD. It runs in every API server, which is safe
 * because its writes are conditional and only the first server's write takes effect.
 *
 * Reads: customresourcedefinitions and all custom objects (cache).
 * Writes: customresourcedefinitions/status, deletions.
 */
import { CustomResourceDefinition, ignoring, type KubeObject, semanticEqual } from '@kubelab/api';
import { everyResource, type ServedResource } from '@kubelab/api/server';
import { contain, logFailure, type Metrics, QueueMetrics, rfc3339 } from '@kubelab/component-base';
import type { CacheEntry } from '../cache/entry.ts';
import type { ResourceCache } from '../cache/resource-cache.ts';
import { served as servedBuiltIn } from '../objects/lookup.ts';
import type { Change, Objects } from '../objects/objects.ts';
import type { Served } from '../objects/served.ts';
import { Cleanup } from './cleanup.ts';
import { conditionOf, isEstablished, planStatus } from './conditions.ts';
import type { CallWebhook } from './conversion-webhook.ts';
import { servedKind } from './served-kind.ts';

const RETRY_MS = 1000;

export interface CustomResourcesDeps {
  readonly objects: Objects;
  readonly served: Served;
  readonly callWebhook: CallWebhook;
  readonly metrics: Metrics;
}

interface Seen {
  readonly entry: CacheEntry;
  readonly group: string;
  /** Kept here so that finding name conflicts parses no other CRD, whose schemas may be large. */
  readonly acceptedNames: CustomResourceDefinition['spec']['names'] | undefined;
}

export class CustomResources {
  readonly #deps: CustomResourcesDeps;
  readonly #definition: ServedResource;
  readonly #cache: ResourceCache;
  readonly #cleanup: Cleanup;
  /** The CRDs as of the last check, used to find what has changed. */
  readonly #seen = new Map<string, Seen>();
  /** Definitions whose status has to be checked. */
  readonly #pending = new Set<string>();
  readonly #queueMetrics: QueueMetrics;
  /** CRDs with a name conflict. They are checked again when another CRD in their group changes. */
  readonly #conflicted = new Set<string>();
  readonly #terminating = new Set<string>();
  /** For each CRD name, the resources that were served at the last check. */
  readonly #shown = new Map<string, { readonly served: string; readonly prefix: string }>();
  #seenVersion = -1;
  #isWorking = false;
  #isStopped = false;

  constructor(deps: CustomResourcesDeps) {
    this.#deps = deps;
    this.#queueMetrics = new QueueMetrics('crd_conditions', deps.metrics, deps.objects.clock);
    const { group, version, resource } = CustomResourceDefinition;
    // Fall back to the built-in resource, because `--runtime-config` may have disabled CRDs for clients.
    this.#definition = deps.served.find(group, version, resource) ?? servedBuiltIn(CustomResourceDefinition);
    this.#cache = deps.objects.of(this.#definition);
    this.#cleanup = new Cleanup({
      objects: deps.objects,
      get: (name) => this.#cache.get(name)?.object as CustomResourceDefinition | undefined,
      update: (name, decide) => this.#update(name, decide),
      storedAs: (crd) => this.#storedAs(crd),
    });
    deps.objects.cache.onChange(() => this.#sync());
  }

  /** Starts updating CRD statuses and deleting the objects of deleted CRDs. */
  start(): void {
    this.#work();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cleanup.stop();
  }

  /**
   * Updates the served resources from the cached CRDs. It runs synchronously on cache changes, so that a
   * client that sees an established CRD can use its resources immediately.
   */
  #sync(): void {
    if (this.#cache.version !== this.#seenVersion) {
      this.#seenVersion = this.#cache.version;
      const entries = this.#cache.list();
      const groups = new Set<string>();
      for (const entry of entries) {
        const known = this.#seen.get(entry.name);
        if (known?.entry !== entry)
          contain(this.#deps.objects.log, 'serving a custom resource', () => groups.add(this.#note(entry)));
      }
      if (this.#seen.size > entries.length) {
        const names = new Set(entries.map(({ name }) => name));
        for (const [name, { group }] of this.#seen) {
          if (names.has(name)) continue;
          groups.add(group);
          this.#forget(name);
        }
      }
      for (const name of this.#conflicted)
        if (groups.has(this.#seen.get(name)?.group ?? '')) this.#enqueue(name);
    }
    // Recheck terminating CRDs, because their last objects may be gone now.
    for (const name of this.#terminating) this.#enqueue(name);
    if (this.#pending.size > 0) this.#work();
  }

  /** Records a new or changed CRD, and returns its group. */
  #note(entry: CacheEntry): string {
    const crd = entry.object as CustomResourceDefinition;
    const { name } = entry;
    this.#seen.set(name, { entry, group: crd.spec.group, acceptedNames: crd.status?.acceptedNames });
    this.#enqueue(name);
    const include = (set: Set<string>, isIn: boolean): unknown => (isIn ? set.add(name) : set.delete(name));
    include(this.#conflicted, conditionOf(crd, 'NamesAccepted')?.status !== 'True');
    include(this.#terminating, crd.metadata.deletionTimestamp !== undefined);
    this.#show(entry);
    return crd.spec.group;
  }

  #enqueue(name: string): void {
    this.#pending.add(name);
    this.#queueMetrics.added(name);
  }

  #forget(name: string): void {
    this.#seen.delete(name);
    for (const set of [this.#conflicted, this.#terminating]) set.delete(name);
    this.#hide(name);
  }

  #show(entry: CacheEntry): void {
    const crd = entry.object as CustomResourceDefinition;
    const { metadata, spec, status } = crd;
    if (!isEstablished(crd)) return this.#hide(entry.name);
    const isBeingDeleted = metadata.deletionTimestamp !== undefined;
    const served = JSON.stringify([metadata.uid, metadata.generation, status?.acceptedNames, isBeingDeleted]);
    if (this.#shown.get(entry.name)?.served === served) return;
    const prefix = `/registry/${spec.group}/${spec.names.plural}`;
    // The objects of a built-in resource must never be served or deleted as custom objects.
    if (everyResource.some(({ storagePrefix }) => storagePrefix === prefix)) return;
    this.#deps.objects.open(prefix);
    // Open watches use the previous schema, so their clients have to reconnect. They stay open while the
    // objects are being deleted.
    if (!isBeingDeleted) this.#deps.objects.of({ storagePrefix: prefix }).closeWatchers('stopped');
    this.#shown.set(entry.name, { served, prefix });
    this.#deps.served.set(entry.name, servedKind(crd, entry.revision, this.#deps.callWebhook));
  }

  #hide(name: string): void {
    const shown = this.#shown.get(name);
    if (shown === undefined) return;
    this.#shown.delete(name);
    this.#deps.served.set(name, undefined);
    this.#deps.objects.close(shown.prefix);
  }

  /** Runs one pass at a time. A running pass also handles the changes that arrive meanwhile. */
  #work(): void {
    if (this.#isWorking || this.#isStopped) return;
    this.#isWorking = true;
    void this.#passes().finally(() => {
      this.#isWorking = false;
    });
  }

  async #passes(): Promise<void> {
    const { clock, log } = this.#deps.objects;
    while (this.#pending.size > 0 && !this.#isStopped) {
      const failed: string[] = [];
      for (const name of this.#pending) {
        this.#pending.delete(name);
        this.#queueMetrics.begun(name);
        try {
          await this.#settle(name);
        } catch (error) {
          logFailure(log, 'failed to update the status of a custom resource definition', error, {
            key: name,
          });
          failed.push(name);
        }
        this.#queueMetrics.done(name);
      }
      if (failed.length === 0) continue;
      this.#queueMetrics.retryCount += failed.length;
      await clock.sleep(RETRY_MS);
      for (const name of failed) if (this.#seen.has(name)) this.#enqueue(name);
    }
  }

  async #settle(name: string): Promise<void> {
    const crd = this.#cache.get(name)?.object as CustomResourceDefinition | undefined;
    if (crd === undefined) return;
    if (crd.metadata.deletionTimestamp !== undefined) return this.#cleanup.request(name);
    if (semanticEqual(crd.status, this.#statusOf(crd))) return;
    await this.#update(name, (current) => {
      const status = this.#statusOf(current);
      return semanticEqual(current.status, status)
        ? { type: 'none' }
        : { type: 'put', object: { ...current, status } as KubeObject };
    });
  }

  #statusOf(crd: CustomResourceDefinition): NonNullable<CustomResourceDefinition['status']> {
    const taken = [...this.#seen].flatMap(([name, { group, acceptedNames }]) =>
      group === crd.spec.group && name !== crd.metadata.name ? (acceptedNames ?? []) : [],
    );
    return planStatus(crd, taken, rfc3339(this.#deps.objects.clock.now()));
  }

  #storedAs(crd: CustomResourceDefinition): ServedResource | undefined {
    const { group, names, versions } = crd.spec;
    const storage = versions.find((version) => version.storage);
    if (storage === undefined || !this.#shown.has(crd.metadata.name)) return undefined;
    const served = this.#deps.served.find(group, storage.name, names.plural);
    // Use the served resource only if it belongs to this CRD, because a built-in resource with the same name
    // takes precedence.
    if (served?.conversion !== undefined && served.storagePrefix === `/registry/${group}/${names.plural}`)
      return served;
    const spec = { ...crd.spec, versions: [{ ...storage, served: true }] };
    return servedKind({ ...crd, spec }, 0, this.#deps.callWebhook).resources[0];
  }

  async #update(name: string, decide: (crd: CustomResourceDefinition) => Change): Promise<void> {
    const updating = this.#deps.objects.update(this.#definition, name, (current) =>
      current === undefined ? { type: 'none' } : decide(current.copy() as CustomResourceDefinition),
    );
    await updating.catch(ignoring('NotFound'));
  }
}
