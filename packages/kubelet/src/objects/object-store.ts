import { ConfigMap, ignoring, type ResourceType, RuntimeClass, Secret } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';
import { retryForbidden } from './retry-forbidden.ts';

type Stored = ConfigMap | Secret | RuntimeClass;

interface Entry {
  readonly atMs: number;
  readonly object: Promise<Stored | undefined>;
}

/** How long objects are cached. Pods that start together often need the same objects. */
export const FRESH_MS = 1_000;
const ENTRIES_MAX = 500;

/**
 * Reads ConfigMaps, Secrets and RuntimeClasses by name, because a kubelet may only read the objects that its
 * pods reference.
 */
export class ObjectStore {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #entries = new Map<string, Entry>();

  constructor(client: KubeClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Returns the ConfigMap, or undefined if it does not exist. */
  async configMap(namespace: string, name: string): Promise<ConfigMap | undefined> {
    return this.#get(ConfigMap, namespace, name);
  }

  async secret(namespace: string, name: string): Promise<Secret | undefined> {
    return this.#get(Secret, namespace, name);
  }

  async runtimeClass(name: string): Promise<RuntimeClass | undefined> {
    return this.#get(RuntimeClass, '', name);
  }

  clear(): void {
    this.#entries.clear();
  }

  #get<T extends Stored>(type: ResourceType<T>, namespace: string, name: string): Promise<T | undefined> {
    const key = `${type.kind}/${namespace}/${name}`;
    const now = this.#clock.monotonic();
    const known = this.#entries.get(key);
    if (known !== undefined && now - known.atMs < FRESH_MS) return known.object as Promise<T | undefined>;
    if (this.#entries.size >= ENTRIES_MAX) this.#entries.clear();
    const ref = namespace === '' ? { name } : { namespace, name };
    const object = retryForbidden(this.#clock, () => this.#client.get(type, ref)).catch(ignoring('NotFound'));
    this.#entries.set(key, { atMs: now, object });
    object.catch(() => {
      // The caller gets the error, which must not be cached.
      this.#entries.delete(key);
    });
    return object;
  }
}
