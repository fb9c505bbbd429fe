/** Watches all kinds in a cluster directly, without the proxy, and records every change. */
import { isStatus, type KubeObject, qualifiedResource, type ResourceType } from '@kubelab/api';
import { type DiscoveredResource, discoverResources } from '@kubelab/api/discovery';
import type { KubeClient } from '@kubelab/client';
import { realClock } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type Change, revisionOf } from './core/run.ts';

/**
 * Events and Leases are not watched, because they change constantly and are not part of an operator's result.
 */
const UNOBSERVED = /^(events(\.events\.k8s\.io)?|leases\.coordination\.k8s\.io)$/;
/** Before Leases, leader election used this annotation on a ConfigMap or on Endpoints. */
const LEADER_ANNOTATION = 'control-plane.alpha.kubernetes.io/leader';
const DEFINITIONS = 'customresourcedefinitions.apiextensions.k8s.io';
const RETRY_MS = 100;
const CATCH_UP_MS = 3000;

interface Watched {
  readonly type: ResourceType;
  readonly objects: Map<string, KubeObject>;
}

export interface Scope {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

const keyOf = ({ namespace, name }: Scope) => `${namespace ?? ''}/${name}`;

export function isLeaderLock({ metadata }: KubeObject): boolean {
  return metadata.annotations?.[LEADER_ANNOTATION] !== undefined;
}

export class Observer implements Disposable {
  changes: Change[] = [];
  /** The resources that the most recent API discovery found, including every version of each resource. */
  resources: readonly DiscoveredResource[] = [];
  onChange: (change: Change) => void = () => undefined;
  readonly client: KubeClient;
  readonly #watched = new Map<string, Watched>();
  readonly #stop = new AbortController();
  #discovery = Promise.resolve();
  #probe: Promise<void> | undefined;

  constructor(client: KubeClient) {
    this.client = client;
  }

  /** Waits for all earlier changes to arrive, and then clears the change log. */
  async begin(): Promise<void> {
    this.onChange = () => undefined;
    await this.#discover();
    const changed = new Set(this.changes.map(({ resource }) => resource));
    await Promise.all([...changed].map((resource) => this.catchUp(resource)));
    this.changes = [];
  }

  /** Returns the type of a resource, or undefined if the resource is not watched. */
  async typeOf(resource: string): Promise<ResourceType | undefined> {
    const isDefined = this.get(DEFINITIONS, { name: resource }) !== undefined;
    if (isDefined && !this.#watched.has(resource)) await this.#discover();
    return this.#watched.get(resource)?.type;
  }

  get(resource: string, scope: Scope): KubeObject | undefined {
    return this.#watched.get(resource)?.objects.get(keyOf(scope));
  }

  kinds(): Map<string, string> {
    return new Map([...this.#watched].map(([resource, { type }]) => [resource, type.kind]));
  }

  objects(): KubeObject[] {
    return [...this.#watched.values()]
      .flatMap(({ objects }) => [...objects.values()])
      .filter((one) => !isLeaderLock(one));
  }

  /** Waits until the log has every change that was made to these objects before the call. */
  async catchUp(resource: string, { namespace, name }: Scope = {}): Promise<void> {
    const watched = this.#watched.get(resource);
    if (watched === undefined) return;
    const fieldSelector = name === undefined ? undefined : `metadata.name=${name.replace(/[\\,=]/g, '\\$&')}`;
    const list = await this.client
      .list(watched.type, { namespace, fieldSelector })
      .catch(harmless('the watch delivers the changes once the kind can be listed again'));
    if (list === undefined) return;
    const listed = new Map(list.items.map((item) => [keyOf(item.metadata), revisionOf(item)]));
    const from = this.changes.length;
    const revisionAt = (key: string) => {
      const known = watched.objects.get(key);
      return known === undefined ? 0 : revisionOf(known);
    };
    const hasChanged = (key: string, revision: number) =>
      this.changes
        .slice(Math.max(0, from - 100))
        .some(({ object }) => keyOf(object.metadata) === key && revisionOf(object) >= revision);
    const isDeleted = (object: KubeObject) =>
      (namespace ?? object.metadata.namespace) === object.metadata.namespace &&
      (name ?? object.metadata.name) === object.metadata.name &&
      !listed.has(keyOf(object.metadata)) &&
      revisionOf(object) <= Number(list.metadata.resourceVersion);
    const isBehind = () =>
      [...listed].some(([key, revision]) => revisionAt(key) < revision && !hasChanged(key, revision)) ||
      watched.objects.values().some(isDeleted);
    for (const untilMs = realClock.monotonic() + CATCH_UP_MS; isBehind() && realClock.monotonic() < untilMs;)
      await realClock.sleep(2);
  }

  [Symbol.dispose](): void {
    this.#stop.abort();
    this.client.close();
  }

  /** Runs discovery and starts watching any new kinds. */
  #discover(): Promise<void> {
    const discover = async () => {
      const { resources, allVersions } = await discoverResources((path) => this.client.raw('get', path));
      this.resources = allVersions;
      const added = resources.filter((type) => {
        const name = qualifiedResource(type);
        return type.verbs.includes('watch') && !UNOBSERVED.test(name) && !this.#watched.has(name);
      });
      await Promise.all(
        added.map((type) => new Promise<void>((onListed) => void this.#follow(type, onListed))),
      );
    };
    return (this.#discovery = this.#discovery
      .catch(harmless('the previous caller got the error'))
      .then(discover));
  }

  async #follow(type: ResourceType, onListed: () => void): Promise<void> {
    const { signal } = this.#stop;
    const resource = qualifiedResource(type);
    const objects = new Map<string, KubeObject>();
    this.#watched.set(resource, { type, objects });
    const record = (object: KubeObject, isDeleted: boolean) => {
      const key = keyOf(object.metadata);
      const before = objects.get(key);
      if (isDeleted) objects.delete(key);
      else objects.set(key, object);
      if (
        isLeaderLock(object) ||
        (!isDeleted && before !== undefined && revisionOf(before) === revisionOf(object))
      )
        return;
      const type = isDeleted ? 'DELETED' : before === undefined ? 'ADDED' : 'MODIFIED';
      const change: Change = { resource, type, object, before, atMs: realClock.monotonic() };
      this.changes.push(change);
      this.onChange(change);
      if (resource === DEFINITIONS && type === 'MODIFIED')
        this.#discover().catch(harmless('discovery runs again when an unknown kind is requested'));
    };
    const replace = (items: readonly KubeObject[]) => {
      const uids = new Set(items.map(({ metadata }) => metadata.uid));
      for (const old of objects.values()) if (!uids.has(old.metadata.uid)) record(old, true);
      for (const item of items) record(item, false);
    };
    while (!signal.aborted) {
      try {
        const { items, metadata } = await this.client.list(type);
        replace(items);
        onListed();
        for await (const event of this.client.watch(type, {
          resourceVersion: metadata.resourceVersion,
          signal,
        }))
          if (event.type !== 'BOOKMARK') record(event.object, event.type === 'DELETED');
      } catch (error) {
        // Count a failed list as done, so that nobody keeps waiting for it. A kind with a conversion webhook
        // cannot be listed while the operator is down.
        onListed();
        if (isStatus(error, 'NotFound')) break;
      }
      await this.#untilServing();
    }
    replace([]);
    this.#watched.delete(resource);
  }

  /**
   * Waits until the API server responds again after a cluster reset, which ends all watches. All watches
   * share one polling loop. Separate retries would each need a TLS handshake, which would slow down the
   * server's startup.
   */
  #untilServing(): Promise<void> {
    const isServing = () =>
      this.client.raw('get', '/version').then(() => true, harmless('the loop below asks again'));
    const probe = async () => {
      do await realClock.sleep(RETRY_MS);
      while (!this.#stop.signal.aborted && !(await isServing()));
      this.#probe = undefined;
    };
    return (this.#probe ??= probe());
  }
}
