import { getCondition, isStatus, Pod, semanticEqual } from '@kubelab/api';
import { counter, logFailure } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import { isOwnCondition, isResizeEvaluation, mergeConditions } from '../core/pod-conditions.ts';
import { versionOf } from '../core/pod-version.ts';
import { newTerminations } from '../core/terminations.ts';
import type { PodObject, PodStatus } from '../core/types.ts';

interface Pending {
  pod: PodObject;
  status: PodStatus;
  /** The last status that the API has accepted, as text. */
  written: string | undefined;
  /** The Pod that the API returned for the last accepted status update. */
  accepted: PodObject | undefined;
  /** An unsent status that shows a container's exit. It is written even if a newer status exists. */
  exit?: PodStatus | undefined;
  /** True if the next write removes the scheduler's evaluation, although the resize is still deferred. */
  dropsEvaluation?: boolean;
  isWriting: boolean;
  running: Promise<void>;
}

type WriterDeps = Pick<KubeletContext, 'client' | 'clock' | 'log' | 'metrics'>;

const TERMINATED = counter('kubelet_terminated_containers_total', 'Containers that have terminated.', [
  'container_type',
  'exit_code',
  'reason',
]);
const RETRY_MS = 1_000;
/** Fields that may be missing in a later status, and have to be set to null in a merge patch. */
const CLEARABLE = [
  'reason',
  'message',
  'podIP',
  'podIPs',
  'initContainerStatuses',
  'ephemeralContainerStatuses',
] as const;

/**
 * Writes the statuses of pods, one write at a time for each pod. Callers need not wait. A status that a newer
 * one has replaced is skipped, unless it shows that a container has exited.
 * Invariants
 *   STATUS-3  a status is only written to the right pod: the request has the pod's uid as a precondition
 *   STATUS-4  the status is written again if another component has changed it, for example because the node
 *             was considered dead
 *   STATUS-5  other components' conditions stay as they are in the API, including those that the kubelet has
 *             not seen yet
 */
export class StatusWriter {
  readonly #deps: WriterDeps;
  readonly #target: (pod: PodObject) => PodObject | undefined;
  readonly #pending = new Map<string, Pending>();
  #isStopped = false;

  /** `target` returns the API object to which a pod's status is written, or undefined if there is none. */
  constructor(deps: WriterDeps, target: (pod: PodObject) => PodObject | undefined = (pod) => pod) {
    this.#deps = deps;
    deps.metrics.declare(TERMINATED);
    this.#target = target;
  }

  set(pod: PodObject, status: PodStatus): void {
    const { uid } = pod.metadata;
    const exits = newTerminations(this.#pending.get(uid)?.status ?? pod.status, status);
    for (const labels of exits) this.#deps.metrics.add(TERMINATED, labels);
    const entry: Pending = this.#pending.get(uid) ?? {
      pod,
      status,
      // Skip the write if the API already has this status, as it usually does after a kubelet restart.
      written: semanticEqual(pod.status, status) ? JSON.stringify(status) : undefined,
      accepted: undefined,
      isWriting: false,
      running: Promise.resolve(),
    };
    entry.pod = pod;
    entry.status = status;
    if (exits.length > 0) entry.exit = status;
    this.#pending.set(uid, entry);
    if (entry.isWriting) return; // the write in progress checks for a newer status before it finishes
    entry.isWriting = true;
    entry.running = this.#write(uid, entry).finally(() => {
      entry.isWriting = false;
    });
  }

  /** Resolves when all pending statuses have been written or permanently rejected. */
  async flush(uid: string): Promise<void> {
    await this.#pending.get(uid)?.running;
  }

  /**
   * Forces the next status to be written even if it is unchanged. Call this when the pod's API object has
   * been deleted or rolled back.
   */
  rewrite(uid: string): void {
    const entry = this.#pending.get(uid);
    if (entry !== undefined) entry.written = undefined;
  }

  /** Makes the next write remove the scheduler's evaluation of the pod's resize. */
  dropEvaluation(uid: string): void {
    const entry = this.#pending.get(uid);
    if (entry !== undefined) entry.dropsEvaluation = true;
  }

  forget(uid: string): void {
    this.#pending.delete(uid);
  }

  /** Discards the pending statuses. */
  stop(): void {
    this.#isStopped = true;
  }

  async #write(uid: string, entry: Pending): Promise<void> {
    while (this.#pending.get(uid) === entry && !this.#isStopped) {
      const status = entry.exit ?? entry.status;
      entry.exit = undefined;
      const text = JSON.stringify(status);
      if (isOverruled(entry.pod, status, entry.accepted)) entry.written = undefined; // STATUS-4
      const keepsEvaluation = isDeferred(status) && entry.dropsEvaluation !== true;
      if (!keepsEvaluation && newer(entry.pod, entry.accepted).status?.conditions?.some(isResizeEvaluation))
        entry.written = undefined;
      entry.dropsEvaluation = false;

      if (text === entry.written && status === entry.status) {
        entry.isWriting = false; // reset synchronously, so that the next status starts a new write
        return;
      }
      const target = this.#target(entry.pod);
      if (target === undefined) return; // a static pod's status is only written once its mirror pod exists
      try {
        entry.accepted = await this.#replace(newer(target, entry.accepted), status, keepsEvaluation);
        entry.written = text;
      } catch (error) {
        if (isStatus(error, 'NotFound', 'Conflict')) {
          // The pod was deleted, or replaced by one of the same name. A static pod may have a new mirror pod.
          if (this.#target(entry.pod)?.metadata.uid === target.metadata.uid) return;
          continue;
        }
        logFailure(this.#deps.log, 'failed to update the pod status', error, {
          pod: entry.pod.metadata.name,
        });
        await this.#deps.clock.sleep(RETRY_MS);
      }
    }
  }

  /** Patches the status, based on the cached pod. After a conflict, fetches the pod again. */
  async #replace(known: PodObject, status: PodStatus, keepsEvaluation: boolean): Promise<Pod> {
    try {
      return await this.#patch(known, status, keepsEvaluation);
    } catch (error) {
      if (!isStatus(error, 'Conflict')) throw error;
      const { name, namespace, uid, resourceVersion } = known.metadata;
      const current = await this.#deps.client.get(Pod, { name, namespace }).catch((refusal: unknown) => {
        // If the read is Forbidden, throw the original Conflict error instead. A kubelet may read only its
        // own node's pods, so Forbidden means that a pod on another node now has this name.
        throw isStatus(refusal, 'Forbidden') ? error : refusal;
      });
      if (current.metadata.uid !== uid || current.metadata.resourceVersion === resourceVersion) throw error;
      return this.#replace(current, status, keepsEvaluation);
    }
  }

  async #patch(pod: PodObject, status: PodStatus, keepsEvaluation: boolean): Promise<Pod> {
    const { name, namespace, uid, resourceVersion } = pod.metadata;
    // A merge patch replaces the whole list of conditions, including those that other clients have set. The
    // patch therefore includes the resourceVersion, so that it fails if the pod has changed since its
    // conditions were read.
    const conditions = mergeConditions(status.conditions, pod.status?.conditions).filter(
      (condition) => keepsEvaluation || !isResizeEvaluation(condition),
    );
    const cleared = Object.fromEntries(CLEARABLE.map((field) => [field, status[field] ?? null]));
    return this.#deps.client.patch(
      Pod,
      { name, namespace },
      // STATUS-3, STATUS-5
      { metadata: { uid, resourceVersion }, status: { ...status, ...cleared, conditions } },
      { subresource: 'status', type: 'merge' },
    );
  }
}

/**
 * Returns the newer of the cached pod and the result of the last write, because the informer may not have
 * seen that write yet.
 */
function newer(pod: PodObject, accepted: PodObject | undefined): PodObject {
  return accepted?.metadata.uid === pod.metadata.uid && versionOf(accepted) > versionOf(pod) ? accepted : pod;
}

function isDeferred({ conditions }: PodStatus): boolean {
  return getCondition(conditions, 'PodResizePending')?.reason === 'Deferred';
}

/** Reports whether another client has changed one of the kubelet's conditions since the last write. */
function isOverruled(pod: PodObject, status: PodStatus, accepted: PodObject | undefined): boolean {
  if (versionOf(pod) <= versionOf(accepted)) return false;
  const theirs = pod.status?.conditions;
  return (status.conditions ?? []).filter(isOwnCondition).some((ours) => {
    const inApi = getCondition(theirs, ours.type);
    return inApi !== undefined && inApi.status !== ours.status;
  });
}
