/**
 * Brings one pod to its desired state. The kubelet has one worker for each pod uid. Whatever happens to the
 * pod (an API update, a runtime event, a probe result, a timer) calls `kick`, which requests a sync pass.
 *
 * `#syncPod` is that pass. It observes the runtime, plans with core/plan-pod.ts, reports the status, and
 * acts. A pod that has terminated goes to `#syncFinishedPod` instead, and a deleted one to `#syncDeletedPod`.
 *
 * In Kubernetes: `podWorkerLoop` in pkg/kubelet/pod_workers.go, which calls `SyncPod`, `SyncTerminatingPod`
 * and `SyncTerminatedPod` in pkg/kubelet/kubelet.go.
 *
 * Invariants
 *   WORKER-1  one pass at a time for each pod
 *   WORKER-2  a pod is removed from the API only after its containers are gone
 *   WORKER-3  what was observed is reported before the plan is carried out, so a restart never hides a crash
 */
import { ignoring, isPodReady, isPodTerminal, Pod } from '@kubelab/api';
import { ENDED_BY_RESET } from '@kubelab/api/reset';
import { currentCauses, Origin, resourcePath } from '@kubelab/client';
import { DEFAULT_BUCKETS, histogram, type Logger, logFailure } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { Refusal } from '../core/admission.ts';
import { RUNS_KEPT } from '../core/garbage.ts';
import { type PodPlan, planPod } from '../core/plan-pod.ts';
import { isRolledBack } from '../core/pod-version.ts';
import type { PodWorkerHandle } from '../core/pod-worker-registry.ts';
import type { PendingResize } from '../core/resize.ts';
import { RuntimeError, type RuntimeEvent } from '../core/runtime.ts';
import {
  containerStatusesOf,
  emptySnapshot,
  GRACE_SECONDS_DEFAULT,
  type PodObject,
  type PodSnapshot,
} from '../core/types.ts';
import { admitPod } from './admit-pod.ts';
import { carryOut, type PassContext, restartAll, SYNC_ERROR } from './carry-out.ts';
import type { PodDeps } from './deps.ts';
import { PodState } from './pod-state.ts';
import { decideResize, resizeContainers } from './resize-containers.ts';
import { type StopInProgress, stopContainers } from './stop-pod.ts';
import { VolumeRefresher } from './volume-refresher.ts';
import { Waker } from './waker.ts';

/** The longest time between two syncs of a pod whose volumes have to be refreshed. */
const RESYNC_MS = 60_000;
/** The key under which the retry of a whole sync pass is scheduled. */
const PASS = 'pass';
const PASS_DURATION = histogram(
  'kubelet_pod_worker_duration_seconds',
  'Duration of one sync of a pod.',
  ['operation_type'],
  DEFAULT_BUCKETS,
);

/** The public members are documented in `PodWorkerHandle`. */
export class PodWorker implements PodWorkerHandle {
  readonly uid: string;
  readonly #deps: PodDeps;
  readonly #log: Logger;
  /** What is known about the pod. Its `snapshot` caches the runtime's state; clearing it forces a read. */
  readonly #podState: PodState;
  /** Requests a pass at a later time, for retries and deadlines. */
  readonly #waker: Waker;
  /** Updates the contents of volumes, such as ConfigMaps, while the pod runs. */
  readonly #volumeRefresher: VolumeRefresher;
  readonly #onGone: () => void;
  /** The API write that bound the pod to this node or last changed its spec. Used for tracing. */
  readonly #origin: Origin;
  /**
   * The kubelet's own check that the pod fits on this node. It is unrelated to the API server's admission.
   */
  #admission: 'pending' | 'admitted' | 'refused';
  /** `due`: a pass has been requested, and starts after the current one, if any. */
  #loop: 'idle' | 'due' | 'syncing' | 'stopped' = 'idle';
  /** The plan that is being carried out. */
  #plan: PodPlan | undefined;
  #evictionGraceSeconds: number | undefined;
  #areResourcesReleased = false;
  /** Why the next pass runs, for metrics: the pod is new, has changed in the API, or neither. */
  #operation: 'create' | 'update' | 'sync' = 'create';
  #stopInProgress: StopInProgress | undefined;

  constructor(deps: PodDeps, pod: PodObject, snapshot: PodSnapshot, onGone: () => void) {
    this.#deps = deps;
    this.uid = pod.metadata.uid;
    this.#podState = new PodState(deps, pod, snapshot);
    this.#waker = new Waker(deps.clock, () => this.kick());
    // If the pod already has containers, it was admitted before the kubelet restarted.
    this.#admission = snapshot.containers.length > 0 || isPodTerminal(pod) ? 'admitted' : 'pending';
    this.#volumeRefresher = new VolumeRefresher(deps, this.#podState);
    this.#onGone = onGone;
    this.#origin = new Origin('kubelet', currentCauses(), resourcePath(Pod, pod.metadata));
    this.#log = deps.log.child({ pod: pod.metadata.name, namespace: pod.metadata.namespace });
  }

  get pod(): PodObject {
    return this.#podState.pod;
  }

  get podIps(): readonly string[] {
    return this.#podState.podIps;
  }

  get status(): PodObject['status'] {
    return this.#podState.previous();
  }

  get usesResources(): boolean {
    return this.#admission === 'admitted' && !this.#podState.isTerminal;
  }

  get isInApi(): boolean {
    return this.#podState.isInApi;
  }

  get knownRuntime(): PodSnapshot | undefined {
    return this.#podState.snapshot;
  }

  get pendingResize(): PendingResize | undefined {
    const { wantedResize: wanted, isDeletionRequested, resizeProblem, deferredAtMs } = this.#podState;
    if (wanted === undefined || isDeletionRequested || resizeProblem?.reason === 'Infeasible')
      return undefined;
    return { wanted, deferredAtMs };
  }

  update(pod: PodObject): void {
    const { generation, deletionTimestamp } = this.pod.metadata;
    if (pod.metadata.generation !== generation || pod.metadata.deletionTimestamp !== deletionTimestamp)
      this.#origin.follow(currentCauses());
    if (isRolledBack(this.pod, pod)) this.#deps.statuses.rewrite(this.uid);

    this.#podState.take(pod);
    if (this.#operation === 'sync') this.#operation = 'update';

    if (pod.metadata.deletionTimestamp !== undefined) {
      this.#podState.noteDeletion('deleting');
      this.#shortenGracePeriod(
        isDeletedByReset(pod) ? 0 : (pod.metadata.deletionGracePeriodSeconds ?? GRACE_SECONDS_DEFAULT),
      );
    }

    this.kick();
  }

  /**
   * Shortens the grace period of containers that are already stopping, to match the deletion's grace period.
   */
  #shortenGracePeriod(graceSeconds: number): void {
    if (this.#stopInProgress !== undefined && graceSeconds < this.#stopInProgress.graceSeconds)
      this.#stopInProgress.hurry(graceSeconds);
    for (const id of this.#podState.killing) {
      this.#deps.runtime.stopContainer(id, graceSeconds).catch(harmless('the original stop call continues'));
    }
  }

  remove(pod: PodObject): void {
    this.#podState.noteDeletion('deleted');
    // Drop any pending status update, because a lab reset may restore the pod with the same uid.
    this.#deps.statuses.forget(this.uid);
    this.update(pod);
  }

  evict(why: Refusal, graceSeconds: number): void {
    if (this.#podState.failure !== undefined || this.#podState.isTerminal) return;

    this.#podState.evict(why);
    this.#evictionGraceSeconds = graceSeconds;
    if (why.reason === 'Evicted') this.#deps.event(this.pod, 'Warning', why.reason, why.message);

    this.#shortenGracePeriod(graceSeconds);
    this.kick();
  }

  stop(): void {
    this.#loop = 'stopped';
    this.#waker.stop();
    this.#volumeRefresher.stop();
    this.#deps.prober.stopPod(this.uid);
  }

  onEvent(event: RuntimeEvent): void {
    const { snapshot } = this.#podState;
    const record = snapshot?.containers.find(({ id }) => id === event.id);
    const sandbox = snapshot?.sandboxes.find(({ id }) => id === event.id);

    // Ignore events caused by the kubelet itself starting or removing containers: they need no new sync.
    const isRunning = record?.state === 'running' || sandbox?.isReady === true;
    if (event.type === 'started' && (this.#plan !== undefined || isRunning)) return;
    if (event.type === 'died' && record?.state === 'exited') return;
    if (event.type === 'removed' && record === undefined && sandbox === undefined) return;

    this.invalidate();
  }

  invalidate(): void {
    this.#podState.snapshot = undefined;
    this.kick();
  }

  reportAgain(): void {
    this.#deps.statuses.rewrite(this.uid);
    this.kick();
  }

  onProbeResult(): void {
    // Report the probe result now, so that Service endpoints do not wait for the pod's sync to finish. A sync
    // can take minutes, for example while containers stop.
    if (this.#loop === 'syncing' || this.#loop === 'due') this.#podState.reportProbeResults();
    this.kick();
  }

  kick(): void {
    if (this.#loop === 'stopped') return;
    // Defer the pass to a microtask, so that changes in one event loop iteration cause a single pass.
    // Only an idle worker starts a loop (WORKER-1).
    if (this.#loop === 'idle') queueMicrotask(() => void this.#origin.run(() => this.#runDuePasses()));
    this.#loop = 'due';
  }

  async #runDuePasses(): Promise<void> {
    try {
      while (this.#loop === 'due') {
        this.#loop = 'syncing';
        await this.#syncPodTimed();
        this.#waker.succeeded(PASS);
      }
    } catch (error) {
      this.#podState.snapshot = undefined;
      // Do not schedule a retry if the runtime is down, because all workers are woken when it recovers.
      if (!(error instanceof RuntimeError && error.reason === 'down')) {
        logFailure(this.#log, SYNC_ERROR, error);
        this.#waker.failed(PASS);
      }
    }

    if (this.#loop !== 'stopped') this.#loop = 'idle';
  }

  async #syncPodTimed(): Promise<void> {
    const { clock, metrics } = this.#deps;
    const [labels, startMs] = [{ operation_type: this.#operation }, clock.monotonic()];
    this.#operation = 'sync';
    try {
      await this.#syncPod();
    } finally {
      metrics.observe(PASS_DURATION, labels, (clock.monotonic() - startMs) / 1000);
    }
  }

  async #syncPod(): Promise<void> {
    const podState = this.#podState;
    const { prober } = this.#deps;

    // 1. Observe. A pod that is deleted or has terminated only needs to be stopped.
    const snapshot = await podState.readSnapshot();
    const { pod } = podState;
    if (!podState.isInApi || pod.metadata.deletionTimestamp !== undefined)
      return this.#syncDeletedPod(snapshot);
    if (podState.isTerminal) return this.#syncFinishedPod(snapshot);

    // 2. Check that the pod may run.
    this.#enforceActiveDeadline();
    if (this.#admission === 'pending' && podState.failure === undefined) await this.#admit();
    if (podState.failure !== undefined) return this.#syncFinishedPod(snapshot);

    // 3. Update the probes, and apply any in-place resize.
    prober.sync(pod, snapshot);
    const context = { deps: this.#deps, podState, waker: this.#waker };
    decideResize(context);
    if (await resizeContainers(context, snapshot)) return this.kick();

    // 4. Plan.
    const plan = planPod({
      pod: podState.pod,
      snapshot,
      probes: prober,
      previous: podState.previous(),
      replaced: podState.replaced,
    });
    if (plan.isFinished) return this.#syncFinishedPod(snapshot);
    if (plan.restartAll !== undefined) return restartAll(context, plan.restartAll, snapshot);

    // 5. Report what was observed.
    if (!this.#isTransient(plan)) podState.reportStatus(snapshot); // WORKER-3

    // 6. Act.
    const hasVolumesToRefresh = plan.newSandbox === undefined && this.#volumeRefresher.request();
    if (hasVolumesToRefresh) this.#waker.after(RESYNC_MS);
    if (plan.start.length + plan.kill.length > 0) await this.#carryOut(context, plan, snapshot);
    await this.#removeOldRuns();
  }

  /**
   * Whether the state is not worth a status write: a resize is half done, or a pod is about to start on a
   * node that skips progress reports.
   */
  #isTransient({ newSandbox, start }: PodPlan): boolean {
    if (!this.#deps.reportsProgress && newSandbox !== undefined) return true;
    return start.some(({ lastRun }) => lastRun !== undefined && this.#podState.replaced.has(lastRun.id));
  }

  async #carryOut(context: PassContext, plan: PodPlan, observed: PodSnapshot): Promise<void> {
    const podState = this.#podState;
    this.#plan = plan;
    try {
      // Containers can outlive their sandbox, but they have lost their network.
      const hasSurvivors = plan.newSandbox !== undefined && isAlive(observed);
      const snapshot = hasSurvivors ? await this.#stopAllContainers(observed) : observed;

      // If nothing could be started or stopped, report what the pod is waiting for, such as an image.
      if (await carryOut(context, plan, snapshot)) this.kick();
      else if (!podState.isDeletionRequested) podState.reportStatus(await podState.readSnapshot());
    } finally {
      this.#plan = undefined;
    }
  }

  /** Checks that the pod may run on this node, and marks it as failed if not. */
  async #admit(): Promise<void> {
    const refusal = await admitPod(this.#deps, this.pod, () => {
      this.#admission = 'admitted';
    });
    if (refusal === undefined) return;

    const { reason, message } = refusal;
    // Log the rejection too, because the event cannot be delivered if the rejected pod is the API server.
    this.#log.warn('Pod admission denied', { reason, message });
    this.#admission = 'refused';
    this.#podState.failure = { reason, message: `Pod was rejected: ${message}` };
    this.#deps.event(this.pod, 'Warning', reason, message);
  }

  /** Fails the pod if `activeDeadlineSeconds` has passed, and otherwise schedules a pass for that time. */
  #enforceActiveDeadline(): void {
    const { activeDeadlineSeconds } = this.pod.spec;
    const start = Date.parse(this.#podState.previous()?.startTime ?? '');
    if (activeDeadlineSeconds === undefined || Number.isNaN(start) || this.#podState.failure !== undefined)
      return;

    const leftMs = start + activeDeadlineSeconds * 1000 - this.#deps.clock.now();
    if (leftMs > 0) {
      this.#waker.after(leftMs);
      return;
    }

    const message = 'Pod was active on the node longer than the specified deadline';
    this.#podState.failure = { reason: 'DeadlineExceeded', message };
    this.#deps.event(this.pod, 'Normal', 'DeadlineExceeded', message);
  }

  /** Keeps the newest `RUNS_KEPT` runs of each container. Removes the others, and empty old sandboxes. */
  async #removeOldRuns(): Promise<void> {
    const counts = new Map<string, number>();
    for (const { id, name, state, attempt } of this.#podState.snapshot?.containers ?? []) {
      const count = (counts.get(name) ?? 0) + 1;
      counts.set(name, count);
      if (count <= RUNS_KEPT || state === 'running') continue;
      await this.#deps.volumes.removeTerminationLog(this.uid, name, attempt);
      await this.#deps.runtime.removeContainer(id);
    }

    const { containers = [], sandboxes = [] } = this.#podState.snapshot ?? {};
    for (const { id } of sandboxes.slice(1)) {
      if (!containers.some(({ sandboxId }) => sandboxId === id))
        await this.#deps.runtime.removePodSandbox(id);
    }
  }

  /**
   * Stops all containers of a pod that has terminated or must terminate. Exited containers are kept for their
   * logs.
   */
  async #syncFinishedPod(snapshot: PodSnapshot): Promise<void> {
    const { parts, runtime, volumes } = this.#deps;
    this.#volumeRefresher.stop();

    if (!this.#isTerminalAndStopped(snapshot)) {
      this.#reportBeforeStop(snapshot);
      const stopped = await this.#stopAllContainers(snapshot, this.#evictionGraceSeconds);
      for (const { id } of stopped.sandboxes) await runtime.stopPodSandbox(id);
      const sandboxes = stopped.sandboxes.map((sandbox) => ({ ...sandbox, isReady: false, ip: '' }));
      this.#podState.snapshot = { sandboxes, containers: stopped.containers };
      if (!hasFinalStatus(this.pod))
        this.#podState.reportStatus(this.#podState.snapshot, /* isFinished */ true);
    } else if (isPodTerminal(this.pod) && !hasFinalStatus(this.pod)) {
      this.#podState.reportStatus(snapshot, /* isFinished */ true);
    }

    // Other pods may be waiting for this pod's devices, CPUs, volumes or disk space.
    if (this.#areResourcesReleased) return;
    await Promise.all([volumes.release(this.uid), ...parts.map(async (part) => part.release?.(this.uid))]);
    this.#areResourcesReleased = true;
  }

  #isTerminalAndStopped(snapshot: PodSnapshot): boolean {
    return this.#podState.isTerminal && !isAlive(snapshot);
  }

  /**
   * Reports the state in which the pod begins to stop. After a kubelet restart, this also starts its probes.
   */
  #reportBeforeStop(snapshot: PodSnapshot): void {
    const podState = this.#podState;
    const needsReport = this.#deps.reportsProgress || !podState.hasReportedStatus;
    if (needsReport && this.usesResources && podState.isInApi) podState.reportStatus(snapshot); // WORKER-3
  }

  /** Stops all containers and returns the resulting state. */
  async #stopAllContainers(
    snapshot: PodSnapshot,
    graceSeconds = this.pod.spec.terminationGracePeriodSeconds ?? GRACE_SECONDS_DEFAULT,
  ): Promise<PodSnapshot> {
    this.#deps.prober.keepOnlyReadiness(this.uid);

    // As in upstream, a deletion allows at least one second, so preStop hooks also run if it is forced.
    const seconds = Math.max(this.#podState.isDeletionRequested ? 1 : 0, graceSeconds);
    this.#stopInProgress = stopContainers(this.#deps, this.pod, snapshot, seconds);
    try {
      await this.#stopInProgress.done;
    } finally {
      this.#deps.prober.stopPod(this.uid);
      this.#stopInProgress = undefined;
    }

    return this.#podState.readSnapshotAgain();
  }

  /** Stops the pod, reports its final status, cleans up, and only then deletes it from the API. */
  async #syncDeletedPod(snapshot: PodSnapshot): Promise<void> {
    const { cgroups, parts, runtime, statuses, volumes } = this.#deps;
    this.#volumeRefresher.stop();
    this.#podState.waiting.clear();

    // 1. Stop the containers. `kubelab reset` skips the grace period and the preStop hooks.
    let stopped: PodSnapshot;
    if (isDeletedByReset(this.pod)) {
      const running = snapshot.containers.filter(({ state }) => state === 'running');
      await Promise.all(running.map(({ id }) => runtime.stopContainer(id, 0)));
      stopped = await this.#podState.readSnapshotAgain();
    } else {
      this.#reportBeforeStop(snapshot);
      stopped = await this.#stopAllContainers(snapshot, this.pod.metadata.deletionGracePeriodSeconds);
    }

    // 2. Remove the containers and sandboxes, and meanwhile report the final status.
    const removal = Promise.all(stopped.containers.map(({ id }) => runtime.removeContainer(id))).then(() =>
      Promise.all(stopped.sandboxes.map(({ id }) => runtime.removePodSandbox(id))),
    );
    if (this.#podState.isInApi && !this.#isTerminalAndStopped(snapshot)) {
      this.#podState.reportStatus({ sandboxes: [], containers: stopped.containers }, /* isFinished */ true);
    }
    await removal;
    if (this.#podState.isInApi) await statuses.flush(this.uid);
    this.#podState.snapshot = emptySnapshot;

    // 3. Free what the pod used on this node. `parts` are optional features, such as devices.
    await volumes.tearDown(this.uid);
    for (const part of parts) await part.release?.(this.uid);
    await cgroups?.remove(this.uid);

    // 4. Complete the deletion. Until now, the pod was shown as Terminating.
    if (this.#podState.isInApi) await this.#deleteFromApi(); // WORKER-2
    this.#dispose();
  }

  async #deleteFromApi(): Promise<void> {
    const { name, namespace } = this.pod.metadata;
    const preconditions = { uid: this.uid };
    await this.#deps.client
      .delete(Pod, { name, namespace }, { gracePeriodSeconds: 0, preconditions })
      .catch(ignoring('NotFound', 'Conflict')); // The pod is already deleted, or has been replaced.
  }

  #dispose(): void {
    const { backoff, images, parts, prober, statuses, tokens } = this.#deps;
    this.stop();
    backoff.forget(`${this.uid}/`);
    prober.forget(this.uid);
    images.forget(this.uid);
    tokens.forget(this.uid);
    statuses.forget(this.uid);
    this.#onGone();
    for (const part of parts) part.onPodChange?.(this.uid);
  }
}

function isDeletedByReset({ metadata }: PodObject): boolean {
  return metadata.annotations?.[ENDED_BY_RESET] === metadata.uid;
}

/**
 * Whether the API shows that the pod has stopped. A terminal phase is not enough: the pod garbage collector
 * sets the phase, but leaves the pod Ready and its containers running in the status.
 */
function hasFinalStatus(pod: PodObject): boolean {
  const showsRunning = containerStatusesOf(pod.status).some(({ state }) => state?.running !== undefined);
  return isPodTerminal(pod) && !isPodReady(pod) && !showsRunning;
}

function isAlive({ containers, sandboxes }: PodSnapshot): boolean {
  return containers.some(({ state }) => state === 'running') || sandboxes.some(({ isReady }) => isReady);
}
