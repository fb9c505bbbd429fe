import { type KubeObject, Pod, qualifiedResource } from '@kubelab/api';
import { type ControllerDeps, Reflector, type ReflectorStore } from '@kubelab/client';
import type { ServedType } from '../shared/discovery.ts';

interface Handlers {
  readonly onDelete: (namespace: string) => void;
  /** A watched version is no longer served. Its watch has ended, and the next `follow` starts a new one. */
  readonly onNotServed: () => void;
}

/** Watches the resources that a quota counts. Only the namespace of each object is kept. */
export class DeletionMonitors {
  readonly #deps: ControllerDeps;
  readonly #signal: AbortSignal;
  readonly #handlers: Handlers;
  readonly #watched = new Map<string, { readonly version: string; readonly stop: AbortController }>();

  constructor(deps: ControllerDeps, signal: AbortSignal, handlers: Handlers) {
    this.#deps = deps;
    this.#signal = signal;
    this.#handlers = handlers;
  }

  /** Pods are left out, because the controller has a cache of them. */
  follow(types: readonly ServedType[]): void {
    for (const type of types) {
      const name = qualifiedResource(type);
      if (name === qualifiedResource(Pod) || !type.verbs.has('watch')) continue;
      if (this.#watched.get(name)?.version === type.version) continue;
      this.#watched.get(name)?.stop.abort();
      const stop = new AbortController();
      this.#watched.set(name, { version: type.version, stop });
      const places = new Places(this.#handlers.onDelete, () => {
        stop.abort();
        this.#watched.delete(name);
        this.#handlers.onNotServed();
      });
      const signal = AbortSignal.any([stop.signal, this.#signal]);
      void new Reflector(this.#deps.client, type, places, this.#deps).run(signal);
    }
  }
}

class Places implements ReflectorStore<KubeObject> {
  #namespaces = new Map<string, string>();
  readonly #onDelete: (namespace: string) => void;
  readonly notServed: () => void;

  constructor(onDelete: (namespace: string) => void, notServed: () => void) {
    this.#onDelete = onDelete;
    this.notServed = notServed;
  }

  replace(objects: readonly KubeObject[]): void {
    const before = this.#namespaces;
    this.#namespaces = new Map(objects.map(({ metadata }) => [metadata.uid, metadata.namespace ?? '']));
    for (const [uid, namespace] of before) if (!this.#namespaces.has(uid)) this.#onDelete(namespace);
  }

  upsert({ metadata }: KubeObject): void {
    this.#namespaces.set(metadata.uid, metadata.namespace ?? '');
  }

  remove({ metadata }: KubeObject): void {
    this.#namespaces.delete(metadata.uid);
    this.#onDelete(metadata.namespace ?? '');
  }
}
