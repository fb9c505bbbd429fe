import type { Refusal } from './admission.ts';
import type { PendingResize } from './resize.ts';
import type { ContainerRecord, RuntimeEvent } from './runtime.ts';
import type { PodObject, PodSnapshot } from './types.ts';

/** The interface of a pod worker that the other parts of the kubelet use. */
export interface PodWorkerHandle {
  readonly uid: string;
  readonly pod: PodObject;
  readonly podIps: readonly string[];
  /** The newest status. The one in `pod` may be older, and a static pod has none. */
  readonly status: PodObject['status'];
  /** Whether the pod was admitted and has not terminated. */
  readonly usesResources: boolean;
  /** False once `remove` has been called. */
  readonly isInApi: boolean;
  /** The cached snapshot, unless it is outdated. */
  readonly knownRuntime: PodSnapshot | undefined;
  /** The resize that the pod is waiting for, unless the pod is being deleted or the resize is infeasible. */
  readonly pendingResize: PendingResize | undefined;
  update(pod: PodObject): void;
  /** To be called when the pod no longer exists in the API. `pod` is its last known state. */
  remove(pod: PodObject): void;
  onEvent(event: RuntimeEvent): void;
  /** To be called when the known state of the runtime may be outdated. */
  invalidate(): void;
  /** To be called when the kubelet stops. The pod keeps running. */
  stop(): void;
  /** Requests another sync pass. */
  kick(): void;
  /** To be called when the result of one of the pod's probes has changed. */
  onProbeResult(): void;
  /** Writes the status even if it has not changed, because the API object was replaced. */
  reportAgain(): void;
  /** Evicts the pod and marks it as failed. Its containers get `graceSeconds` to stop. */
  evict(why: Refusal, graceSeconds: number): void;
}

/**
 * The pod workers of this node. `PodManager` maintains the list, and the other parts of the kubelet read it.
 */
export class PodWorkerRegistry {
  readonly byUid = new Map<string, PodWorkerHandle>();
  /** Whether the pod informer has synced. */
  hasSynced = false;
  /** Whether some static pods may be unknown, because a source of manifests could not be read yet. */
  awaitsManifests = false;
  isRuntimeUp = false;
  /** True once the node has begun to shut down. No more pods are admitted after that. */
  isClosed = false;

  get knowsAllPods(): boolean {
    return this.hasSynced && this.isRuntimeUp && !this.awaitsManifests;
  }

  pods(): readonly PodObject[] {
    return [...this.byUid.values()].map(({ pod }) => pod);
  }

  /** Returns a pod with its newest status. */
  find(namespace: string, name: string): PodObject | undefined {
    const worker = this.byUid
      .values()
      .find(({ pod }) => pod.metadata.namespace === namespace && pod.metadata.name === name);
    return worker?.status === undefined ? worker?.pod : { ...worker.pod, status: worker.status };
  }

  /** Returns the pods that were admitted and have not terminated. */
  admitted(): readonly PodObject[] {
    return this.addresses().map(({ pod }) => pod);
  }

  /**
   * Returns the workers of the other pods whose requests count against the node. A pod that is gone from the
   * API no longer counts, even while its containers stop, because the scheduler has already given its
   * resources to others.
   */
  competingWith({ metadata }: PodObject): readonly PodWorkerHandle[] {
    return [...this.byUid.values()].filter(
      ({ uid, usesResources, isInApi }) => usesResources && isInApi && uid !== metadata.uid,
    );
  }

  /** Returns the admitted pods with their IP addresses. */
  addresses(): readonly Pick<PodWorkerHandle, 'pod' | 'podIps'>[] {
    return [...this.byUid.values()].filter(({ usesResources }) => usesResources);
  }

  /**
   * Returns false once the pod has terminated. Until the pods have been listed from the API, every pod is
   * considered active.
   */
  isActive(uid: string): boolean {
    return !this.hasSynced || this.byUid.get(uid)?.usesResources === true;
  }

  /** Returns all known containers, including exited ones. */
  containers(): readonly ContainerRecord[] {
    return [...this.byUid.values()].flatMap(({ knownRuntime }) => knownRuntime?.containers ?? []);
  }

  onProbeResult(uid: string): void {
    this.byUid.get(uid)?.onProbeResult();
  }

  kickAll(): void {
    for (const worker of this.byUid.values()) worker.kick();
  }

  evict(pod: PodObject, why: Refusal, graceSeconds: number): void {
    this.byUid.get(pod.metadata.uid)?.evict(why, graceSeconds);
  }
}
