/**
 * What a worker knows about its pod: the spec (the desired state), a snapshot of its containers from the
 * runtime (the actual state), and the last reported status. The steps of a sync pass read and update it.
 * Start reading at `readSnapshot` and `reportStatus`.
 *
 * In Kubernetes: `podSyncStatus` in pkg/kubelet/pod_workers.go. The snapshot is `PodStatus` in
 * pkg/kubelet/container/runtime.go.
 */
import { isPodTerminal, podQosClass } from '@kubelab/api';
import type { DeepReadonly } from '@kubelab/client';
import { histogram } from '@kubelab/component-base';
import type { Refusal } from '../core/admission.ts';
import type { WaitingReason } from '../core/container-status.ts';
import { hostPortsOf } from '../core/node-network.ts';
import { mergeConditions } from '../core/pod-conditions.ts';
import { type PodStatusInput, podStatus } from '../core/pod-status.ts';
import {
  type Allocation,
  allocationOf,
  isResized,
  type ResizeProblem,
  type Resources,
  requestedAllocation,
  withAllocation,
} from '../core/resize.ts';
import { handlerFeatures } from '../core/runtime-features.ts';
import { emptySnapshot, type PodObject, type PodSnapshot, type PodStatus } from '../core/types.ts';
import { type PodDeps, runtimeFeatures } from './deps.ts';
import { readTerminationMessages } from './termination-messages.ts';

const START_DURATION = histogram(
  'kubelet_pod_start_duration_seconds',
  'Time from when the kubelet first saw a pod until it was Running.',
  [],
  [
    0.5, 1, 2, 3, 4, 5, 6, 8, 10, 20, 30, 45, 60, 120, 180, 240, 300, 360, 480, 600, 900, 1200, 1800, 2700,
    3600,
  ],
);

type Observed = Omit<PodStatusInput, 'previous' | 'nowMs' | 'qosClass'>;

export class PodState {
  /** The pod with the resources that the node has allocated to it. This is the version that the node runs. */
  pod: PodObject;
  /** The pod as it is in the API. */
  #asked: PodObject;
  #allocation: Allocation;
  /** The version of the pod whose resources were last applied to the pod's cgroup. */
  appliedPod: PodObject;
  /** The resources that each container was last given, by name. */
  readonly applied: Map<string, Resources>;
  /** The reason why the pod's requested resize cannot be applied at the moment. */
  resizeProblem: ResizeProblem | undefined;
  /** When the pod's pending resize was first deferred, on the monotonic clock. */
  deferredAtMs: number | undefined;
  /** When the scheduler's evaluation of the deferred resize was first seen, and the node's shortage then. */
  evaluation: { readonly seenAtMs: number; readonly shortage: string } | undefined;
  /**
   * Set while containers are being changed to the allocated resources, with the last error if there was one.
   */
  resizing: { readonly error?: string } | undefined;
  /**
   * The pod's cached state in the container runtime. Undefined if the state has to be read from the runtime
   * again.
   */
  snapshot: PodSnapshot | undefined;
  /** The handler of the pod's RuntimeClass, once it has been looked up. */
  runtimeHandler: string | undefined;
  /** Set if the kubelet has failed the pod. */
  failure: Refusal | undefined;
  /** For each container that has not been created, the reason why. Keyed by container name. */
  readonly waiting = new Map<string, WaitingReason>();
  /** Containers that are being stopped in order to be restarted. */
  readonly killing = new Set<string>();
  /** The container instances that were stopped for a resize. They restart regardless of the policy. */
  readonly replaced = new Set<string>();
  /** Ends the wait in `unlessInterrupted`, if there is one. */
  #interrupt: (() => void) | undefined;
  /** The pod's state in the API: not being deleted, being deleted, or already deleted. */
  #presence: 'wanted' | 'deleting' | 'deleted' = 'wanted';
  #status: PodStatus | undefined;
  /** The observed state from which the last status was computed. */
  #lastObserved: Observed | undefined;
  readonly #deps: PodDeps;
  readonly #terminationMessages = new Map<string, string>();
  /** When the kubelet first saw the pod. Undefined once the pod has left the phase Pending. */
  #pendingSinceMs: number | undefined;

  constructor(deps: PodDeps, pod: PodObject, snapshot: PodSnapshot) {
    this.#deps = deps;
    this.#asked = pod;
    this.#allocation = allocationOf(pod);
    this.pod = withAllocation(pod, this.#allocation);
    this.appliedPod = this.pod;
    this.applied = new Map(this.#allocation);
    this.snapshot = snapshot;
    if ((pod.status?.phase ?? 'Pending') === 'Pending') this.#pendingSinceMs = deps.clock.monotonic();
  }

  /** Stores the latest Pod object received from the API server. */
  take(pod: PodObject): void {
    this.#asked = pod;
    this.pod = withAllocation(pod, this.#allocation);
  }

  /**
   * Returns the pod with its requested resources if they differ from the allocated resources, and otherwise
   * undefined.
   */
  get wantedResize(): PodObject | undefined {
    return isResized(this.#asked, this.#allocation) ? this.#asked : undefined;
  }

  /** Accepts the pod's requested resources as its allocated resources. */
  allocate(): void {
    this.#allocation = requestedAllocation(this.#asked);
    this.pod = this.#asked;
  }

  /** Whether the pod is being deleted, or is already gone from the API. */
  get isDeletionRequested(): boolean {
    return this.#presence !== 'wanted';
  }

  /** Whether nothing more may be started: the pod's deletion was requested, or the kubelet has failed it. */
  get isInterrupted(): boolean {
    return this.isDeletionRequested || this.failure !== undefined;
  }

  get isInApi(): boolean {
    return this.#presence !== 'deleted';
  }

  noteDeletion(presence: 'deleting' | 'deleted'): void {
    if (this.isInApi) this.#presence = presence;
    this.#interrupt?.();
  }

  evict(why: Refusal): void {
    this.failure = why;
    this.#interrupt?.();
  }

  /** Waits for a step of a sync, or returns undefined as soon as the pod is deleted or evicted. */
  unlessInterrupted<T>(step: Promise<T>): Promise<T | undefined> {
    return new Promise((resolve, reject) => {
      this.#interrupt = () => resolve(undefined);
      if (this.isInterrupted) resolve(undefined);
      step.then(resolve, reject);
    });
  }

  get hasReportedStatus(): boolean {
    return this.#status !== undefined;
  }

  get podIps(): readonly string[] {
    return (this.#status?.podIPs ?? []).map(({ ip }) => ip);
  }

  get isTerminal(): boolean {
    return isPodTerminal({ status: this.previous() });
  }

  /** Returns the pod's cached runtime state, or reads it from the runtime if it may have changed. */
  async readSnapshot(): Promise<PodSnapshot> {
    const { uid } = this.pod.metadata;
    if (this.snapshot === undefined) {
      const asked = this.#deps.runtime.listPods(uid);
      this.snapshot = emptySnapshot; // a placeholder, which is cleared if an event arrives during the request
      const snapshot = await asked;
      if (this.snapshot === emptySnapshot) this.snapshot = snapshot;
      await this.readMessages(snapshot);
      return snapshot;
    }
    return this.snapshot;
  }

  /** Caches the result of the worker's own action, unless an event has invalidated the cache meanwhile. */
  remember(snapshot: PodSnapshot): void {
    if (this.snapshot !== undefined) this.snapshot = snapshot;
  }

  /** Reads the termination messages of exited containers before their status is reported. */
  readMessages(snapshot: PodSnapshot): Promise<void> {
    return readTerminationMessages(this.#deps, this.pod, snapshot, this.#terminationMessages);
  }

  /** Reads the pod's state from the runtime, bypassing the cached state. */
  async readSnapshotAgain(): Promise<PodSnapshot> {
    this.snapshot = undefined;
    return this.readSnapshot();
  }

  /**
   * Returns the newest known status. Readiness gates and other components' conditions are taken from the API.
   */
  previous(): DeepReadonly<PodStatus> | undefined {
    const inApi = this.pod.status;
    if (this.#status === undefined || isPodTerminal({ status: inApi })) return inApi;
    return { ...this.#status, conditions: mergeConditions(this.#status.conditions, inApi?.conditions) };
  }

  /** Computes the status and queues it for writing. */
  reportStatus(snapshot: PodSnapshot, isFinished = false): void {
    const { facts, prober } = this.#deps;
    if (!isFinished) prober.sync(this.pod, snapshot);
    this.#report({
      pod: this.pod,
      snapshot,
      probes: prober,
      waiting: this.waiting,
      terminationMessages: this.#terminationMessages,
      hostIp: facts.hostIp,
      hostIps: facts.hostIps,
      scheme: this.#deps.runtime.scheme,
      hasRecursiveReadOnly: handlerFeatures(runtimeFeatures(this.#deps), this.runtimeHandler)
        .recursiveReadOnly,
      hasStopSignals: facts.gates.enabled('ContainerStopSignals'),
      isFinished,
      failure: this.failure,
      replaced: this.replaced,
      resizeProblem: this.resizeProblem,
      resizing: this.resizing,
      appliedResources: this.appliedPod.spec.resources,
      applied: this.applied,
    });
  }

  /** Reports the last status again, with the current results of the probes. */
  reportProbeResults(): void {
    if (this.#lastObserved !== undefined && this.isInApi) this.#report(this.#lastObserved);
  }

  #report(observed: Observed): void {
    const { clock, metrics, network, parts, statuses } = this.#deps;
    const previous = this.previous();
    const qosClass = previous?.qosClass ?? podQosClass(this.pod);
    const status = podStatus({ ...observed, previous, qosClass, nowMs: clock.now() });
    this.#lastObserved = observed;
    this.#status = parts.reduce((sofar, part) => part.completeStatus?.(sofar, this.pod) ?? sofar, status);
    statuses.set(this.pod, this.#status);
    for (const part of parts) part.onPodChange?.(this.pod.metadata.uid);
    if (this.#pendingSinceMs !== undefined && status.phase === 'Running')
      metrics.observe(START_DURATION, {}, (clock.monotonic() - this.#pendingSinceMs) / 1000);
    if (status.phase !== 'Pending') this.#pendingSinceMs = undefined;
    // Update the host port rules, which may not include the pod's address yet.
    if (hostPortsOf(this.pod, '0.0.0.0').length > 0) network.kick();
  }
}
