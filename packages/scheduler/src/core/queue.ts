/**
 * Holds the pods that wait for a node, and decides which one the scheduler tries next. Trying a pod again is
 * only useful if something has changed, so each pod is in one of four places:
 *
 *   new pod ──▶ gated ──▶ active ──pop──▶ attempt ──▶ bound
 *                          ▲  ▲            │   │
 *                          │  │      error │   │ no node fits
 *                          │  │            ▼   │
 *                          │  └───── backoff   │
 *                          │            ▲      ▼
 *                          └────────────┴─ unschedulable
 *
 * The fields of `SchedulingQueue` describe each place. Start reading at `pop` and `moveOn`. The queue takes
 * the time as an argument and sets no timers. `nextDueMs` says when it has to be checked again.
 *
 * In Kubernetes: `PriorityQueue` in pkg/scheduler/backend/queue/scheduling_queue.go, with its `activeQ` and
 * `backoffQ`. It keeps gated pods among the unschedulable ones.
 *
 * Invariants
 *   SCHQ-1  a pod is in only one place
 *   SCHQ-2  an event moves exactly those unschedulable pods that were rejected by a plugin registered for
 *           that event
 *   SCHQ-3  a pod never starves: after five minutes it is tried again without an event
 */
import { assertShared } from '@kubelab/component-base';
import type { ClusterEvent } from './framework.ts';
import { type AnyPod, type PodInfo, podInfoOf } from './pod-info.ts';

export interface QueuedPod {
  info: PodInfo;
  /** How often the pod has been taken from the queue. It determines the length of the backoff. */
  attemptCount: number;
  /** End of the back-off, in monotonic ms. */
  backoffUntilMs: number;
  /**
   * True if the last attempt failed with an error. The pod must then wait out its full backoff, even if the
   * queue is otherwise empty.
   */
  isError: boolean;
  /** The plugins that rejected the pod in its last attempt. If it is empty, any event requeues the pod. */
  rejectedBy: ReadonlySet<string>;
  /** When the pod last became unschedulable, in monotonic ms. */
  unschedulableSinceMs: number;
}

type Place = 'active' | 'backoff' | 'unschedulable' | 'gated';

export interface QueueOptions {
  readonly backoffFirstMs: number;
  readonly backoffMaxMs: number;
  /**
   * Returns the cluster events that can make a pod schedulable after `plugin` has rejected it. Undefined
   * means any event.
   */
  readonly wakesOn: (plugin: string) => readonly ClusterEvent[] | undefined;
  /** Called whenever a pod enters the active queue. */
  readonly onActive?: (queued: QueuedPod) => void;
}

const UNSCHEDULABLE_MAX_MS = 5 * 60_000;

export class SchedulingQueue {
  readonly #options: QueueOptions;

  /**
   * Pods that are ready to be tried, grouped by priority. Each group is in order of arrival, and none is
   * empty. A new pod starts here, unless it is gated. `pop` takes the first pod of the highest priority.
   */
  readonly #active = new Map<number, Map<string, QueuedPod>>();

  /**
   * Pods that are worth another attempt, but failed too recently. The delay doubles with each attempt, from 1
   * to 10 seconds by default, so that a pod that keeps failing cannot hold back those of lower priority.
   *
   * A pod enters after an error (`retry`), or from `#unschedulable` if its delay is not over. It becomes
   * active at `backoffUntilMs`. If no pod is active, `pop` takes it earlier, unless it failed with an error.
   */
  readonly #backoff = new Map<string, QueuedPod>();

  /**
   * Pods that fit no node, oldest first. They are not tried, because they would fail in the same way.
   *
   * A pod enters through `reject`, which notes the plugins that rejected it. It leaves when a cluster event
   * may satisfy one of these plugins (`moveOn`, SCHQ-2), or when the pod itself is changed (`update`). In
   * case such an event was missed, it also leaves after five minutes (SCHQ-3).
   */
  readonly #unschedulable = new Map<string, QueuedPod>();

  /**
   * Pods that must not be tried yet, because they have `spec.schedulingGates`, or a ResourceClaim that has
   * not been created from its template. Only a new pod enters. It becomes active when an update of the pod
   * removes the last reason, and never because of a cluster event or a timeout.
   */
  readonly #gated = new Map<string, QueuedPod>();

  /** Each queued pod and its place, by key (SCHQ-1). A pod that is being scheduled or bound has no entry. */
  readonly #all = new Map<string, { readonly place: Place; readonly queued: QueuedPod }>();

  constructor(options: QueueOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#all.size;
  }

  placeOf(key: string): Place | undefined {
    return this.#all.get(key)?.place;
  }

  /** Adds a pod that the watch has delivered for the first time. */
  add(pod: AnyPod): void {
    const info = podInfoOf(pod);
    this.delete(info.key);
    const queued = {
      info,
      attemptCount: 0,
      backoffUntilMs: 0,
      isError: false,
      rejectedBy: NONE,
      unschedulableSinceMs: 0,
    };
    this.#put(isGated(pod) ? 'gated' : 'active', queued);
  }

  /**
   * Updates a queued pod. `mayFitNow` is true if the change may make the pod schedulable, so it is false if
   * only the status changed.
   */
  update(pod: AnyPod, mayFitNow: boolean, nowMs: number): void {
    const info = podInfoOf(pod);
    const known = this.#all.get(info.key);
    if (known === undefined) return this.add(pod);
    const { place, queued } = known;
    if (queued.info.priority !== info.priority) {
      // Pods are grouped by priority, so remove the pod from its old priority group before updating it.
      this.delete(info.key);
      queued.info = info;
      this.#put(place, queued);
    }
    queued.info = info;
    if (place === 'gated' && !isGated(pod)) this.#move(queued, 'active');
    else if (place === 'unschedulable' && mayFitNow) this.#wake(queued, nowMs);
  }

  /**
   * Removes and returns the next pod to schedule. The pod is in none of the queues until `reject` or `retry`
   * puts it back.
   */
  pop(nowMs: number): QueuedPod | undefined {
    this.#flush(nowMs);
    const priority = Math.max(...this.#active.keys());
    let next = this.#active.get(priority)?.values().next().value;
    // If the active queue is empty, take a pod from the backoff queue early. Skip pods whose last attempt
    // ended in an error.
    next ??= this.#backoff.values().find(({ isError }) => !isError);
    if (next === undefined) return undefined;
    this.delete(next.info.key);
    next.attemptCount++;
    return next;
  }

  /**
   * Removes and returns all queued pods that match `isMeant`, so that they can be scheduled together. Gated
   * pods stay.
   */
  take(isMeant: (pod: AnyPod) => boolean): QueuedPod[] {
    const taken: QueuedPod[] = [];
    for (const [key, { place, queued }] of [...this.#all]) {
      if (place === 'gated' || !isMeant(queued.info.pod)) continue;
      this.delete(key);
      queued.attemptCount++;
      taken.push(queued);
    }
    return taken;
  }

  /** Marks a pod as unschedulable because no node fits. The pod then waits for a cluster event. */
  reject(queued: QueuedPod, rejectedBy: ReadonlySet<string>, nowMs: number): void {
    this.#startBackoff(queued, nowMs);
    queued.isError = false;
    queued.rejectedBy = rejectedBy;
    queued.unschedulableSinceMs = nowMs;
    this.#put('unschedulable', queued);
  }

  /** Requeues a pod after an error. The pod is retried after its backoff. */
  retry(queued: QueuedPod, nowMs: number): void {
    this.#startBackoff(queued, nowMs);
    queued.isError = true;
    this.#put('backoff', queued);
  }

  /**
   * Requeues the unschedulable pods that the event may help, and returns how many. The caller can pass
   * `mayAccept` to skip pods that a plugin would still reject.
   */
  moveOn(
    event: ClusterEvent,
    nowMs: number,
    mayAccept: (plugin: string, pod: PodInfo) => boolean = () => true,
  ): number {
    let count = 0;
    const { wakesOn } = this.#options;
    for (const queued of this.#unschedulable.values()) {
      const { rejectedBy } = queued;
      const mayHelp =
        rejectedBy.size === 0 ||
        rejectedBy
          .values()
          .some((plugin) => wakesOn(plugin)?.includes(event) !== false && mayAccept(plugin, queued.info));
      if (!mayHelp) continue; // SCHQ-2
      this.#wake(queued, nowMs);
      count++;
    }
    return count;
  }

  /** Requeues one pod if it is unschedulable, whichever plugins rejected it. */
  wake(key: string, nowMs: number): void {
    const queued = this.#unschedulable.get(key);
    if (queued !== undefined) this.#wake(queued, nowMs);
  }

  /** Returns the number of pods in each queue: active, backoff, unschedulable and gated. */
  counts(): Readonly<Record<Place, number>> {
    const counts = { active: 0, backoff: 0, unschedulable: 0, gated: 0 };
    for (const { place } of this.#all.values()) counts[place]++;
    return counts;
  }

  /**
   * Returns the next time at which a backoff or the five-minute timeout expires, or undefined if none is
   * pending.
   */
  nextDueMs(): number | undefined {
    let dueMs = Number.POSITIVE_INFINITY;
    for (const { backoffUntilMs } of this.#backoff.values()) dueMs = Math.min(dueMs, backoffUntilMs);
    // In order of arrival, so the first pod is the oldest.
    const oldest = this.#unschedulable.values().next().value;
    if (oldest !== undefined) dueMs = Math.min(dueMs, oldest.unschedulableSinceMs + UNSCHEDULABLE_MAX_MS);
    return Number.isFinite(dueMs) ? dueMs : undefined;
  }

  #flush(nowMs: number): void {
    for (const queued of this.#backoff.values()) {
      if (queued.backoffUntilMs <= nowMs) this.#move(queued, 'active');
    }
    for (const queued of this.#unschedulable.values()) {
      if (queued.unschedulableSinceMs + UNSCHEDULABLE_MAX_MS > nowMs) break;
      this.#wake(queued, nowMs); // SCHQ-3
    }
  }

  #wake(queued: QueuedPod, nowMs: number): void {
    this.#move(queued, queued.backoffUntilMs > nowMs ? 'backoff' : 'active');
  }

  #move(queued: QueuedPod, to: Place): void {
    this.delete(queued.info.key);
    this.#put(to, queued);
  }

  #startBackoff(queued: QueuedPod, nowMs: number): void {
    const { backoffFirstMs, backoffMaxMs } = this.#options;
    queued.backoffUntilMs = nowMs + Math.min(backoffFirstMs * 2 ** (queued.attemptCount - 1), backoffMaxMs);
  }

  #put(place: Place, queued: QueuedPod): void {
    const { key, priority } = queued.info;
    assertShared(!this.#all.has(key), 'SCHQ-1', key);
    this.#all.set(key, { place, queued });
    this.#holderOf(place, priority).set(key, queued);
    if (place === 'active') this.#options.onActive?.(queued);
  }

  delete(key: string): void {
    const known = this.#all.get(key);
    if (known === undefined) return;
    const { place, queued } = known;
    this.#all.delete(key);
    const { priority } = queued.info;
    const holder = this.#holderOf(place, priority);
    assertShared(holder.delete(key), 'SCHQ-1', key);
    if (place === 'active' && holder.size === 0) this.#active.delete(priority);
  }

  #holderOf(place: Place, priority: number): Map<string, QueuedPod> {
    if (place === 'backoff') return this.#backoff;
    if (place === 'unschedulable') return this.#unschedulable;
    if (place === 'gated') return this.#gated;
    return this.#active.getOrInsertComputed(priority, () => new Map());
  }
}

const NONE: ReadonlySet<string> = new Set();

function isGated(pod: AnyPod): boolean {
  return missingClaims(pod).length > 0 || (pod.spec.schedulingGates ?? []).length > 0;
}

/** Returns the names of the pod's resource claims that have not been created from their templates yet. */
export function missingClaims({ spec, status }: AnyPod): string[] {
  const hasClaim = (wanted: string) =>
    status?.resourceClaimStatuses?.some(({ name }) => name === wanted) === true;
  return (spec.resourceClaims ?? [])
    .filter(
      ({ name, resourceClaimTemplateName }) => resourceClaimTemplateName !== undefined && !hasClaim(name),
    )
    .map(({ name }) => name);
}
