import type { DeepReadonly, KubeList, KubeObject, NewObject, ObjectMeta, ResourceType } from '@kubelab/api';
import type { Clock, Logger, Metrics, Random } from '@kubelab/component-base';
import type { RateLimit } from './rate-limit.ts';
import type { KubeApiClient } from '@kubelab/rpc/client';

/** `namespace/name`, or `name` for cluster-scoped objects: the key of queues, caches and listers. */
export type ObjectKey = string;

export type { DeepReadonly };

export interface ListOptions {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly limit?: number | undefined;
  readonly continue?: string | undefined;
}

export interface WatchOptions extends Omit<ListOptions, 'limit' | 'continue'> {
  /** The server ends the watch after this time. */
  readonly timeoutSeconds?: number | undefined;
  readonly allowWatchBookmarks?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
}

export type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: T }
  /** Only `metadata.resourceVersion` and annotations are set. */
  | {
      readonly type: 'BOOKMARK';
      readonly resourceVersion: string;
      readonly annotations?: Readonly<Record<string, string>>;
    };

export interface GetOptions {
  readonly subresource?: string | undefined;
  /**
   * `0` lets the server respond from its cache without querying etcd. If absent, the server returns the
   * latest state.
   */
  readonly resourceVersion?: string | undefined;
  readonly timeoutMs?: number | undefined;
}

export interface WriteOptions {
  /** `status`, `scale`, `binding`, `eviction`, `token`, … */
  readonly subresource?: string | undefined;
  readonly dryRun?: boolean | undefined;
  /** By default, the client waits for as long as the API server works on the request. */
  readonly timeoutMs?: number | undefined;
  /** The field manager for the write. The default is the client itself. */
  readonly fieldManager?: string | undefined;
}

/** `apply`: server-side apply, which also creates the object. */
export type PatchType = 'strategic' | 'merge' | 'json' | 'apply';

export interface DeleteOptions {
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground' | undefined;
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string } | undefined;
}

/** Identifies an object. `namespace` is absent for cluster-scoped objects. */
export interface ObjectRef {
  readonly name: string;
  readonly namespace?: string | undefined;
}

/**
 * A Kubernetes API client that uses REST or gRPC. Error responses are thrown as `ApiError`s (see `isStatus`).
 * After a lost connection, reads are retried on the next server, and writes are only retried if the request
 * was definitely not sent.
 */
export interface KubeClient {
  get<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, options?: GetOptions): Promise<T>;
  list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<KubeList<T>>;
  create<T extends KubeObject>(
    type: ResourceType<T>,
    object: NewObject<T>,
    options?: WriteOptions,
  ): Promise<T>;
  /** Replaces an object. Its `metadata.resourceVersion` is the precondition. */
  update<T extends KubeObject>(
    type: ResourceType<T>,
    object: DeepReadonly<T>,
    options?: WriteOptions,
  ): Promise<T>;
  updateStatus<T extends KubeObject>(type: ResourceType<T>, object: DeepReadonly<T>): Promise<T>;
  patch<T extends KubeObject>(
    type: ResourceType<T>,
    ref: ObjectRef,
    patch: unknown,
    /** With `force`, a server-side apply takes ownership of fields that other field managers own. */
    options?: WriteOptions & { readonly type?: PatchType; readonly force?: true },
  ): Promise<T>;
  delete<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, options?: DeleteOptions): Promise<void>;
  deleteCollection<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<void>;
  /**
   * Sends a POST to a subresource such as `binding`, `eviction` or `token`, whose body has a different kind
   * than the resource. Returns the response unchanged.
   */
  createSubresource<R>(type: ResourceType, ref: ObjectRef, subresource: string, body: unknown): Promise<R>;
  /**
   * Watches a resource until the server ends the watch. Throws an `ApiError` with the reason Expired if the
   * resourceVersion is too old.
   */
  watch<T extends KubeObject>(type: ResourceType<T>, options?: WatchOptions): AsyncIterable<WatchEvent<T>>;
  /** Sends a request to an arbitrary path, such as `GET /version` or `POST …/tokenreviews`. */
  raw<R>(verb: 'get' | 'create', path: string, body?: unknown): Promise<R>;
  /** Closes the connections and ends pending calls. A later call connects again, unless `isFinal` is set. */
  close(options?: { readonly isFinal?: boolean }): void;
}

export interface Handlers<T> {
  onAdd?(object: DeepReadonly<T>, inInitialList: boolean): void;
  onUpdate?(old: DeepReadonly<T>, object: DeepReadonly<T>): void;
  /** `object` is the last known state, which may be outdated if the deletion event itself was missed. */
  onDelete?(object: DeepReadonly<T>): void;
}

/** Read access to an informer's cache. */
export interface Lister<T extends KubeObject> {
  get(key: ObjectKey): DeepReadonly<T> | undefined;
  list(): DeepReadonly<T>[];
  byNamespace(namespace: string): DeepReadonly<T>[];
  byIndex(index: string, value: string): DeepReadonly<T>[];
  /** Returns the objects whose controller ownerReference has this UID. */
  ownedBy(uid: string): DeepReadonly<T>[];
}

export interface Informer<T extends KubeObject> extends Lister<T> {
  addHandler(handlers: Handlers<T>): void;
  /**
   * Adds an index to the cache. It must be called before the informer starts. `values` returns an object's
   * index values.
   */
  addIndex(name: string, values: (object: DeepReadonly<T>) => readonly string[]): void;
  hasSynced(): boolean;
  /** Whether the cache includes the write with this resourceVersion, and all earlier ones. */
  hasReached(resourceVersion: string): boolean;
}

/** Provides one informer for each resource, shared by all callers. */
export interface InformerFactory {
  of<T extends KubeObject>(type: ResourceType<T>): Informer<T>;
  /**
   * Returns a separate informer for a subset of a resource, such as the pods on one node. Callers that pass
   * the same arguments share the informer.
   */
  filtered<T extends KubeObject>(
    type: ResourceType<T>,
    options: { namespace?: string; labelSelector?: string; fieldSelector?: string },
  ): Informer<T>;
  /** Starts all requested informers that are not running yet. */
  start(signal: AbortSignal): void;
  waitForSync(signal?: AbortSignal): Promise<void>;
}

export type EventType = 'Normal' | 'Warning';

export interface EventRecorder {
  /**
   * Records an event in the background, without reporting errors. A repeated event updates `count` and
   * `lastTimestamp` of the existing Event instead of creating a new one.
   */
  event(
    about: {
      readonly apiVersion?: string | undefined;
      /** Always present on objects from the client. */
      readonly kind?: string | undefined;
      readonly metadata: Partial<DeepReadonly<ObjectMeta>>;
      /** The part of the object that the event is about: `spec.containers{web}`. */
      readonly fieldPath?: string | undefined;
    },
    type: EventType,
    reason: string,
    message: string,
  ): void;
}

/** The result of a `reconcile` pass: done, or another pass after some time. */
export interface Result {
  readonly requeueAfterMs?: number;
  /**
   * The minimum delay before the key's next pass. Changes during the delay are handled in one pass
   * afterwards.
   */
  readonly restMs?: number;
}
export const done: Result = {};

export interface ReconcileContext {
  readonly log: Logger;
  readonly signal: AbortSignal;
}

export interface ControllerSpec {
  readonly name: string;
  /** The number of concurrent passes. A key is never processed by two workers at once. */
  readonly workers: number;
  /** Called once before the informers start, to register handlers. `enqueue` adds a key to the queue. */
  watch(enqueue: (key: ObjectKey, afterMs?: number) => void): void;
  /**
   * Brings the cluster one step closer to the state that the object under `key` describes. Each call (a
   * "pass") gets only the key, not what changed or how often. So each pass decides from the current state
   * alone, and repeating a pass does no harm:
   *
   *     async reconcile(key) {
   *       const job = jobs.get(key); // from the cache, read-only; it may lag behind
   *       if (job === undefined) return done; // deleted: nothing to do
   *       const leftMs = endsAtMs(job) - clock.now();
   *       if (leftMs > 0) return { requeueAfterMs: leftMs }; // not due yet: check again then
   *       await client.delete(Job, refOf(job), { preconditions: { uid: job.metadata.uid } });
   *       return done; // until a watched object changes
   *     }
   *
   * If a pass throws, the key is retried with backoff. Passes for the same key never overlap; a change during
   * a pass triggers another pass. After a restart every key is reconciled, so nothing that matters may be
   * kept in memory alone. Writes include the `uid` or `resourceVersion` that the decision was based on,
   * because the cache may be outdated.
   */
  reconcile(key: ObjectKey, context: ReconcileContext): Promise<Result>;
}

/**
 * A control loop. It takes a key from its work queue, reconciles it, and then either forgets or requeues the
 * key.
 */
export interface Controller {
  readonly name: string;
  run(signal: AbortSignal): Promise<void>;
}

/** The dependencies that everything in this package needs from its process. */
export interface RuntimeDeps extends Dialer {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** The member's registry, if metrics are published. */
  readonly metrics?: Metrics | undefined;
}

/** The dependencies of every controller. */
export interface ControllerDeps extends RuntimeDeps {
  readonly client: KubeClient;
  readonly informers: InformerFactory;
  readonly events: EventRecorder;
}

export interface LeaderElectionOptions extends RuntimeDeps {
  readonly client: KubeClient;
  readonly namespace: string;
  readonly name: string;
  readonly identity: string;
  readonly leaseDurationMs: number;
  readonly renewDeadlineMs: number;
  readonly retryPeriodMs: number;
  /** Records an event on the Lease when the leader changes, as upstream does. */
  readonly events?: EventRecorder;
  /** Returns annotations that each renewal sets on the Lease. An undefined value removes its annotation. */
  readonly annotations?: () => Readonly<Record<string, string | undefined>>;
  onStartedLeading(signal: AbortSignal): void;
  /** Called when the lease was lost or given up. The process should then exit. */
  onStoppedLeading(): void;
}

/** The API servers, and how to connect to them. */
export interface ClientConfig {
  /** `https://host:port` (REST) or `grpcs://host:port` (gRPC), in order of preference. */
  readonly servers: readonly string[];
  /**
   * If true, the client picks a random server and switches to it once that server is ready. Set this for
   * programs that run on every node. Such a client must be closed when it is no longer needed.
   */
  readonly spreads?: boolean | undefined;
  /**
   * Whether the first calls wait for a gRPC server that is still starting, instead of failing and backing
   * off.
   */
  readonly awaitsServer?: boolean | undefined;
  readonly ca?: string | Uint8Array | undefined;
  /** Returns the CA for a new connection, if it comes from a file. The result only changes with the file. */
  readonly currentCa?: (() => Buffer) | undefined;
  readonly cert?: string | Uint8Array | undefined;
  readonly key?: string | Uint8Array | undefined;
  readonly token?: string | undefined;
  /**
   * Returns the current token for each request, for tokens that are rotated. It takes precedence over
   * `token`.
   */
  readonly freshToken?: (() => Promise<string | undefined>) | undefined;
  /** Called when a server rejects the credentials, so that `freshToken` can stop returning that token. */
  readonly onUnauthorized?: (() => void) | undefined;
  /**
   * Returns the current client certificate and its key. It is called after a server has rejected the last
   * one.
   */
  readonly freshCertificate?: (() => Promise<Pick<ClientConfig, 'cert' | 'key'>>) | undefined;
  /** Extra headers such as `Impersonate-User`. REST only. */
  readonly headers?: Readonly<Record<string, string | string[]>> | undefined;
  /** The name to verify in the server's certificate, if it is not the host of the URL. */
  readonly serverName?: string | undefined;
  readonly userAgent: string;
  /** Limits the rate of calls. Watches are exempt. So are Leases, which a busy leader must still renew. */
  readonly rateLimit?: RateLimit | undefined;
  /** If true, the API server's warnings are not logged. */
  readonly ignoresWarnings?: boolean | undefined;
}

export interface Dialer {
  /** Replaces the gRPC connections to API servers. The cluster simulation passes its in-memory network. */
  readonly dial?: ((url: string) => KubeApiClient) | undefined;
}
