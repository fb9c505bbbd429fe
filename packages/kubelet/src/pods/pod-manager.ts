/**
 * Runs one worker (pod-worker.ts) for each pod of this node, and passes changes on to it. Pods come from the
 * API server and from static pod manifests. Changes of their containers come from the runtime.
 *
 * Containers outlive the kubelet, so after a restart it adopts those that are still running. Containers whose
 * pod no longer exists (orphans) are removed. Start reading at `run` and `#update`.
 *
 * In Kubernetes: `syncLoopIteration` and `HandlePodAdditions` in pkg/kubelet/kubelet.go, and
 * `HandlePodCleanups` in pkg/kubelet/kubelet_pods.go.
 *
 * Invariants
 *   MANAGER-1  no container is started or removed before both the API's pods and the runtime's containers are
 *              known
 *   MANAGER-2  if a reset restores a pod with the same UID, the pod starts again once its earlier containers
 *              have been removed
 */
import { isMirrorPod, MEMBERS_SCHEDULER, objectKey, Pod } from '@kubelab/api';
import type { DeepReadonly, Informer } from '@kubelab/client';
import { contain, logFailure } from '@kubelab/component-base';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { Backoff } from '../core/backoff.ts';
import { withPlaceholder } from '../core/built-in-container.ts';
import type { PodWorkerHandle } from '../core/pod-worker-registry.ts';
import type { EngineFeatures, PodIdentity, PodListing, StateEntry } from '../core/runtime.ts';
import { isStaticPod, isStaticUid } from '../core/static-pod.ts';
import { emptySnapshot, type PodObject, type PodSnapshot } from '../core/types.ts';
import { PAUSE_IMAGE } from '../runtime/pause-archive.ts';
import type { PodDeps, PodManagerDeps } from './deps.ts';
import { runPleg } from './pleg.ts';
import { PodWorker } from './pod-worker.ts';
import { ServiceVariables } from './service-variables.ts';
import { stopContainers } from './stop-pod.ts';

const RELIST_MS = 10_000;

export class PodManager {
  readonly #deps: PodDeps;
  readonly #pods: Informer<Pod>;
  readonly #workers: Map<string, PodWorkerHandle>;
  /** The runtime's state at the last complete listing; undefined while it is unavailable. */
  #known: Map<string, PodSnapshot> | undefined;
  /** Static pods by uid. */
  #static: ReadonlyMap<string, PodObject> = new Map();
  /** Whether the next relist should look for the leftovers of old pods again. */
  #needsCleanUp = false;
  #isFrozen = false;

  constructor(deps: PodManagerDeps) {
    const { flags, informers, nodeName } = deps;
    this.#workers = deps.workers.byUid;
    deps.workers.awaitsManifests = true;
    this.#deps = {
      ...deps,
      backoff: new Backoff(flags['max-container-restart-period']),
      starts: new Semaphore(flags['max-parallel-starts']),
      serviceVariables: new ServiceVariables(deps),
    };
    // Exclude pods that only represent the lab's own processes in the API.
    const fieldSelector = `spec.nodeName=${nodeName},spec.schedulerName!=${MEMBERS_SCHEDULER}`;
    this.#pods = informers.filtered(Pod, { fieldSelector });
    this.#pods.addHandler({
      onAdd: (pod) => this.#update(pod),
      onUpdate: (old, pod) => {
        if (old.metadata.uid !== pod.metadata.uid || wasRestored(old, pod)) this.#remove(old);
        this.#update(pod);
      },
      onDelete: (pod) => this.#remove(pod),
    });
  }

  /** Sets the current static pods, which need no API server. */
  setStaticPods(pods: readonly PodObject[], isComplete: boolean): void {
    if (this.#deps.workers.awaitsManifests && this.#deps.workers.hasSynced) this.#needsCleanUp = true;
    this.#deps.workers.awaitsManifests = !isComplete;
    this.#static = new Map(pods.map((pod) => [pod.metadata.uid, pod]));
    this.#syncStaticPods();
    this.#deps.mirrors.setStaticPods([...this.#static.values()]);
  }

  #syncStaticPods(): void {
    if (this.#known === undefined) return;
    const workers = [...this.#workers.values()].filter(({ pod }) => isStaticPod(pod));
    for (const worker of workers) if (!this.#static.has(worker.uid)) worker.remove(worker.pod);
    for (const [uid, pod] of this.#static) {
      // A changed manifest defines a new pod with the same name but a new uid. Do not start the new pod until
      // the old one is gone.
      const isHeld = workers.some(
        (worker) => worker.uid !== uid && worker.pod.metadata.name === pod.metadata.name,
      );
      if (!isHeld && !this.#workers.has(uid)) this.#createOrUpdateWorker(pod, this.#known);
    }
  }

  /** Call this once the informer has synced all pods of this node. */
  onSynced(): void {
    this.#deps.workers.hasSynced = true;
    this.#deps.mirrors.kick();
    this.#begin();
  }

  /**
   * Watches the container runtime until the signal is aborted. The workers then stop, but their pods keep
   * running.
   */
  async run(signal: AbortSignal): Promise<void> {
    this.#deps.serviceVariables.start(signal);
    await runPleg(
      {
        ...this.#deps,
        relistMs: RELIST_MS,
        starting: this.#deps.podCidr.stored,
        onUp: (version, listing, features) => this.#onRuntimeUp(version, listing, features),
        onDown: () => this.#setRuntime(undefined, undefined),
        onEvent: (event) => this.#workers.get(event.podUid)?.onEvent(event),
        onStates: (states) => this.#onStates(states),
      },
      signal,
    );
    this.freeze();
  }

  /** Stops managing pods for good. Their containers keep running, and their statuses stay as they are. */
  freeze(): void {
    this.#isFrozen = true;
    this.#known = undefined;
    this.#deps.mirrors.stop();
    this.#deps.statuses.stop();
    for (const worker of this.#workers.values()) worker.stop();
  }

  /**
   * Stops a pod's containers after `freeze`. A pod that is being deleted has already run its preStop hooks.
   */
  stopContainers(pod: PodObject, snapshot: PodSnapshot, graceSeconds: number): Promise<void> {
    const isDeletionRequested = pod.metadata.deletionTimestamp !== undefined;
    const withHooks = isDeletionRequested ? { ...pod, spec: { containers: [] } } : pod;
    return stopContainers(this.#deps, withHooks, snapshot, graceSeconds).done;
  }

  #onRuntimeUp(version: string, listing: PodListing, runtimeFeatures: EngineFeatures): void {
    this.#deps.reporter.update({ runtimeFeatures });
    this.#setRuntime(version, groupByPod(listing));
    this.#syncStaticPods();
    if (!this.#deps.workers.hasSynced) return;
    for (const worker of this.#workers.values()) worker.invalidate();
    this.#begin();
  }

  #setRuntime(runtimeVersion: string | undefined, known: Map<string, PodSnapshot> | undefined): void {
    this.#known = this.#isFrozen ? undefined : known;
    this.#deps.workers.isRuntimeUp = known !== undefined;
    this.#deps.reporter.update({ runtimeVersion });
  }

  /**
   * Handles a periodic relist. Resyncs each pod whose cached state differs from the runtime's, and removes
   * containers that have no pod.
   */
  #onStates(states: readonly StateEntry[]): void {
    const running = Map.groupBy(
      states.filter(({ isRunning }) => isRunning),
      ({ podUid }) => podUid,
    );
    for (const worker of this.#workers.values()) {
      const known = worker.knownRuntime;
      if (known === undefined) continue;
      const expected = [
        ...known.containers.filter(({ state }) => state === 'running'),
        ...known.sandboxes.filter(({ isReady }) => isReady),
      ].map(({ id }) => id);
      const actual = (running.get(worker.uid) ?? []).map(({ id }) => id);
      if (expected.length !== actual.length || expected.some((id) => !actual.includes(id)))
        worker.invalidate();
    }
    if (this.#needsCleanUp) this.#cleanUp();
    if (states.some(({ podUid }) => this.#isOrphan(podUid)))
      this.#findOrphans().catch((err: unknown) =>
        logFailure(this.#deps.log, 'failed to look for orphaned pods', err),
      );
  }

  #begin(): void {
    if (!this.#deps.workers.hasSynced || this.#known === undefined) return; // MANAGER-1
    const { log } = this.#deps;
    for (const pod of this.#pods.list()) contain(log, 'adding a pod', () => this.#update(pod));
    for (const [uid, snapshot] of this.#known) if (this.#isOrphan(uid)) this.#removeOrphan(uid, snapshot);
    this.#cleanUp();
  }

  /** MANAGER-1: a pod without a worker is an orphan only if its source has been read. */
  #isOrphan(uid: string): boolean {
    const { awaitsManifests, hasSynced } = this.#deps.workers;
    return !this.#workers.has(uid) && (isStaticUid(uid) ? !awaitsManifests : hasSynced);
  }

  #update(pod: DeepReadonly<Pod>): void {
    if (isMirrorPod(pod)) this.#deps.mirrors.observe(pod);
    else if (this.#deps.workers.hasSynced && this.#known !== undefined)
      this.#createOrUpdateWorker(withPlaceholder(pod, PAUSE_IMAGE), this.#known); // MANAGER-1
  }

  #createOrUpdateWorker(pod: PodObject, known: ReadonlyMap<string, PodSnapshot>): void {
    const { uid } = pod.metadata;
    const worker = this.#workers.get(uid) ?? this.#addWorker(pod, known.get(uid) ?? emptySnapshot);
    if (worker.isInApi) worker.update(pod); // MANAGER-2
  }

  #remove(pod: DeepReadonly<Pod>): void {
    if (isMirrorPod(pod)) this.#deps.mirrors.forget(pod);
    else this.#workers.get(pod.metadata.uid)?.remove(withPlaceholder(pod, PAUSE_IMAGE));
  }

  #addWorker(pod: PodObject, snapshot: PodSnapshot): PodWorker {
    const { uid } = pod.metadata;
    const worker = new PodWorker(this.#deps, pod, snapshot, () => {
      this.#workers.delete(uid);
      this.#known?.delete(uid);
      // The uid is checked, because an orphan's stand-in pod has no other sign of being static.
      if (isStaticUid(uid)) this.#syncStaticPods();
      const again = worker.isInApi ? undefined : this.#pods.get(objectKey(pod));
      if (again?.metadata.uid === uid) this.#update(again); // MANAGER-2
    });
    this.#workers.set(uid, worker);
    return worker;
  }

  /** Removes containers whose pod no longer exists in the API, as if it had just been deleted. */
  #removeOrphan(uid: string, snapshot: PodSnapshot): void {
    const record = snapshot.containers[0] ?? snapshot.sandboxes[0];
    if (record === undefined) return;
    this.#deps.log.info('removing an orphaned pod', { uid, pod: record.pod.name });
    const pod = orphan(record.pod, snapshot);
    this.#addWorker(pod, snapshot).remove(pod);
  }

  async #findOrphans(): Promise<void> {
    const found = groupByPod(await this.#deps.runtime.listPods());
    for (const [uid, snapshot] of found)
      if (this.#isOrphan(uid) && this.#known !== undefined) this.#removeOrphan(uid, snapshot);
  }

  /** Releases what old pods left behind. A pod that fails does not block the others, and is retried. */
  #cleanUp(): void {
    const { cgroups, log, nodeName, parts, volumes } = this.#deps;
    this.#needsCleanUp = false;
    let hasFailed = false;
    const failed = (err: unknown) => {
      hasFailed = true;
      logFailure(log, 'failed to clean up old pods', err);
    };
    const release = async () => {
      // The folder with the node's name belongs to the pods that represent the node's own processes.
      for (const uid of await volumes.podUids())
        if (this.#isOrphan(uid) && uid !== nodeName) await volumes.tearDown(uid).catch(failed);
      for (const part of parts)
        for (const uid of (await part.podUids?.()) ?? [])
          if (this.#isOrphan(uid)) await part.release?.(uid).catch(failed);
      for (const uid of (await cgroups?.podUids()) ?? []) if (this.#isOrphan(uid)) await cgroups?.remove(uid);
    };
    void release()
      .catch(failed)
      .then(() => (this.#needsCleanUp ||= hasFailed));
  }
}

/**
 * Reports whether a lab reset deleted and restored the pod while the watch was disconnected. Only a reset
 * clears a pod's `deletionTimestamp` or `startTime`.
 */
function wasRestored(old: PodObject, pod: PodObject): boolean {
  return (
    (old.metadata.deletionTimestamp !== undefined && pod.metadata.deletionTimestamp === undefined) ||
    (old.status?.startTime !== undefined &&
      pod.status?.startTime === undefined &&
      pod.status?.phase === 'Pending')
  );
}

function groupByPod({ sandboxes, containers }: PodListing): Map<string, PodSnapshot> {
  const uids = new Set([...sandboxes, ...containers].map(({ pod }) => pod.uid));
  return new Map(
    [...uids].map((uid) => [
      uid,
      {
        sandboxes: sandboxes.filter(({ pod }) => pod.uid === uid),
        containers: containers.filter(({ pod }) => pod.uid === uid),
      },
    ]),
  );
}

/** Builds a minimal pod object for orphaned containers from their labels. */
function orphan({ name, namespace, uid }: PodIdentity, snapshot: PodSnapshot): PodObject {
  const names = new Set(snapshot.containers.map((record) => record.name));
  return {
    metadata: { name, namespace, uid, resourceVersion: '', creationTimestamp: '' },
    spec: {
      containers: [...names].map((container) => ({ name: container })),
      terminationGracePeriodSeconds: 1,
    },
  };
}
