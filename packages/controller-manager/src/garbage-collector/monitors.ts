/**
 * Watches every resource that can be deleted, including custom resources, and updates the graph of owners.
 * Only the necessary metadata of each object is kept. `follow` starts and stops watches when the resources
 * that the API serves change.
 *
 * In Kubernetes: `syncMonitors` in pkg/controller/garbagecollector/graph_builder.go.
 */
import {
  ControllerRevision,
  CronJob,
  DaemonSet,
  Deployment,
  Endpoints,
  EndpointSlice,
  Job,
  keyOf,
  type KubeObject,
  Lease,
  Namespace,
  Node,
  Pod,
  PodDisruptionBudget,
  qualifiedResource,
  ReplicaSet,
  ReplicationController,
  type ResourceType,
  Service,
  StatefulSet,
  StorageVersionMigration,
} from '@kubelab/api';
import { type ControllerDeps, Reflector, type ReflectorStore } from '@kubelab/client';
import type { ServedType } from '../shared/discovery.ts';
import type { Cached } from '../shared/objects.ts';
import { type GraphNode, nodeOf, type OwnerGraph } from './graph.ts';

/** Resources that other controllers already cache. The garbage collector reuses those informers. */
const SHARED: readonly ResourceType[] = [
  Pod,
  ReplicaSet,
  Deployment,
  ReplicationController,
  Service,
  Endpoints,
  EndpointSlice,
  Node,
  Namespace,
  Lease,
  StatefulSet,
  DaemonSet,
  ControllerRevision,
  Job,
  CronJob,
  PodDisruptionBudget,
  StorageVersionMigration,
];

/** These are short-lived or never have owners, so watching them would not be worth the cost. */
const IGNORED = new Set(['events', 'events.events.k8s.io']);

/** Resources whose objects extend the API with new resources. */
const EXTENDING = new Set([
  'customresourcedefinitions.apiextensions.k8s.io',
  'apiservices.apiregistration.k8s.io',
]);

interface MonitorsOptions {
  readonly graph: OwnerGraph;
  readonly signal: AbortSignal;
  readonly look: (uids: readonly string[]) => void;
  /** Called when the served resources of an API group, or of any group, may have changed. */
  readonly onApiChange: (group?: string) => void;
}

interface Monitor {
  readonly type: ResourceType;
  hasSynced(): boolean;
  readonly stop: () => void;
}

export class Monitors {
  readonly #deps: ControllerDeps;
  readonly #options: MonitorsOptions;
  readonly #running = new Map<string, Monitor>();

  constructor(deps: ControllerDeps, options: MonitorsOptions) {
    this.#deps = deps;
    this.#options = options;
  }

  /**
   * Adds handlers to the informers that are shared with other controllers. Must be called before the
   * informers start.
   */
  watchShared(): void {
    const { graph, look } = this.#options;
    for (const type of SHARED) {
      const informer = this.#deps.informers.of(type);
      informer.addHandler({
        onAdd: (object) => look(graph.upsert(nodeOf(type, object))),
        onUpdate: (_old, object) => look(graph.upsert(nodeOf(type, object))),
        onDelete: ({ metadata }) => look(graph.remove(metadata.uid)),
      });
      this.#running.set(qualifiedResource(type), {
        type,
        hasSynced: () => informer.hasSynced(),
        stop: () => undefined,
      });
    }
  }

  /**
   * Starts watching new resources, restarts watches whose preferred version changed, and stops those no
   * longer served.
   */
  follow(served: readonly ServedType[]): void {
    const { graph, look } = this.#options;
    const wanted = new Map(served.filter(isCollectable).map((type) => [qualifiedResource(type), type]));
    for (const [id, { type, stop }] of this.#running) {
      const next = wanted.get(id);
      if (SHARED.includes(type) || (next?.version === type.version && next.kind === type.kind)) continue;
      stop();
      this.#running.delete(id);
      // Forget the objects only if the resource is no longer served. If just its version has changed, the new
      // monitor replaces the objects when it first lists them.
      if (next === undefined) for (const uid of graph.uidsOf(type)) look(graph.forget(uid));
    }
    for (const [id, type] of wanted) if (!this.#running.has(id)) this.#running.set(id, this.#start(type));
  }

  /**
   * Returns the full object from a shared informer, or undefined if no other controller caches its resource.
   */
  cached({ type, namespace, name }: GraphNode): Cached<KubeObject> | undefined {
    if (!SHARED.includes(type)) return undefined;
    return this.#deps.informers.of(type).get(keyOf(namespace, name));
  }

  hasSynced(): boolean {
    return [...this.#running.values()].every((monitor) => monitor.hasSynced());
  }

  #start(type: ResourceType): Monitor {
    const { graph, look, onApiChange } = this.#options;
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, this.#options.signal]);
    let hasSynced = false;
    const changed = (uids: readonly string[], name?: string) => {
      // The name of a CRD is `plural.group`, and that of an APIService is `version.group`.
      if (EXTENDING.has(qualifiedResource(type))) onApiChange(name?.slice(name.indexOf('.') + 1));
      look(uids);
    };
    const store: ReflectorStore<KubeObject> = {
      replace(objects) {
        // Ignore a list response that arrives after this monitor has been replaced.
        if (signal.aborted) return;
        const gone = new Set(graph.uidsOf(type));
        for (const object of objects) {
          gone.delete(object.metadata.uid);
          store.upsert(object);
        }
        for (const uid of gone) changed(graph.remove(uid));
        hasSynced = true;
      },
      upsert: (object) => changed(graph.upsert(nodeOf(type, object)), object.metadata.name),
      remove: ({ metadata }) => changed(graph.remove(metadata.uid), metadata.name),
      notServed: () => onApiChange(type.group),
    };
    void new Reflector(this.#deps.client, type, store, this.#deps).run(signal);
    return {
      type,
      hasSynced: () => hasSynced,
      stop: () => stop.abort(new Error('resource no longer served')),
    };
  }
}

function isCollectable(type: ServedType): boolean {
  const can = (verb: string) => type.verbs.has(verb);
  return can('list') && can('watch') && can('delete') && !IGNORED.has(qualifiedResource(type));
}
