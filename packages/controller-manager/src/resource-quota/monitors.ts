import { type KubeObject, Pod, qualifiedResource } from '@kubelab/api';
import { type ControllerDeps, Reflector, type ReflectorStore } from '@kubelab/client';
import type { ServedType } from '../shared/discovery.ts';

interface Handlers {
  readonly footprint: (type: ServedType, object: KubeObject) => string;
  /** Called when an object is deleted or its footprint (quota usage and scopes) changes. */
  readonly onChange: (namespace: string) => void;
  /**
   * Called when a watched API version is no longer served. The watch has ended by then, and the next call to
   * `follow` starts a new one.
   */
  readonly onNotServed: () => void;
}

/**
 * Watches the resources that a quota counts. For each object, it keeps only the namespace and a summary of
 * the object's quota usage and scopes.
 */
export class UsageMonitors {
  readonly #deps: ControllerDeps;
  readonly #signal: AbortSignal;
  readonly #handlers: Handlers;
  readonly #watched = new Map<string, { readonly version: string; readonly stop: AbortController }>();

  constructor(deps: ControllerDeps, signal: AbortSignal, handlers: Handlers) {
    this.#deps = deps;
    this.#signal = signal;
    this.#handlers = handlers;
  }

  /** Starts watching the given resources. Pods are skipped, because the controller already caches them. */
  follow(types: readonly ServedType[]): void {
    for (const type of types) {
      const name = qualifiedResource(type);
      if (name === qualifiedResource(Pod) || !type.verbs.has('watch')) continue;
      if (this.#watched.get(name)?.version === type.version) continue;
      this.#watched.get(name)?.stop.abort();
      const stop = new AbortController();
      this.#watched.set(name, { version: type.version, stop });
      const store = footprintStore(type, this.#handlers, () => {
        stop.abort();
        this.#watched.delete(name);
        this.#handlers.onNotServed();
      });
      const signal = AbortSignal.any([stop.signal, this.#signal]);
      void new Reflector(this.#deps.client, type, store, this.#deps).run(signal);
    }
  }
}

function footprintStore(
  type: ServedType,
  handlers: Handlers,
  notServed: () => void,
): ReflectorStore<KubeObject> {
  const known = new Map<string, { readonly namespace: string; readonly footprint: string }>();
  return {
    replace,
    upsert,
    remove: ({ metadata }) => forget(metadata.uid, metadata.namespace ?? ''),
    notServed,
  };

  function replace(objects: readonly KubeObject[]): void {
    const present = new Set(objects.map(({ metadata }) => metadata.uid));
    for (const [uid, { namespace }] of known) if (!present.has(uid)) forget(uid, namespace);
    for (const object of objects) upsert(object);
  }

  function upsert(object: KubeObject): void {
    const { uid, namespace = '' } = object.metadata;
    const footprint = handlers.footprint(type, object);
    const before = known.get(uid)?.footprint ?? footprint;
    known.set(uid, { namespace, footprint });
    if (before !== footprint) handlers.onChange(namespace);
  }

  function forget(uid: string, namespace: string): void {
    known.delete(uid);
    handlers.onChange(namespace);
  }
}
