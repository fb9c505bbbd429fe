import { ignoring, isStatus, objectKey, Pod } from '@kubelab/api';
import { logFailure } from '@kubelab/component-base';
import type { KubeletContext } from '../context.ts';
import { isRolledBack } from '../core/pod-version.ts';
import { isStaticPod, mirroredUid, mirrorOf } from '../core/static-pod.ts';
import type { PodObject } from '../core/types.ts';
import type { NodeReporter } from '../node/node-reporter.ts';

export interface MirrorPodsOptions extends Pick<KubeletContext, 'client' | 'clock' | 'log' | 'workers'> {
  readonly reporter: Pick<NodeReporter, 'node'>;
}

const RETRY_MS = 2_000;
/**
 * The delay before a deleted mirror pod is recreated. `kubectl delete` hangs if the pod is recreated before
 * kubectl starts its watch.
 */
const ABSENCE_MS = 1_000;

/**
 * Maintains one mirror pod in the API for each static pod: deleted ones are created again, and those without
 * a static pod are deleted.
 */
export class MirrorPods {
  readonly #options: MirrorPodsOptions;
  readonly #mirrors = new Map<string, PodObject>();
  #staticPods: readonly PodObject[] = [];
  #isRunning = false;
  #isAsked = false;
  #isStopped = false;

  constructor(options: MirrorPodsOptions) {
    this.#options = options;
  }

  setStaticPods(pods: readonly PodObject[]): void {
    this.#staticPods = pods;
    this.kick();
  }

  observe(mirror: PodObject): void {
    const before = this.#mirrors.get(objectKey(mirror));
    this.#mirrors.set(objectKey(mirror), mirror);
    this.kick();
    if (before?.metadata.uid !== mirror.metadata.uid || isRolledBack(before, mirror))
      this.#reportStatus(mirror);
  }

  forget(mirror: PodObject): void {
    if (this.#mirrors.get(objectKey(mirror))?.metadata.uid === mirror.metadata.uid)
      this.#mirrors.delete(objectKey(mirror));
    this.kick();
  }

  /**
   * Returns the object to which a pod's status is written. For a static pod, this is its mirror pod, or
   * undefined if there is none yet.
   */
  target(pod: PodObject): PodObject | undefined {
    if (!isStaticPod(pod)) return pod;
    const mirror = this.#mirrors.get(objectKey(pod));
    return mirror !== undefined && mirroredUid(mirror) === pod.metadata.uid ? mirror : undefined;
  }

  kick(): void {
    this.#isAsked = true;
    if (this.#isRunning || this.#isStopped || !this.#options.workers.hasSynced) return;
    this.#isRunning = true;
    void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    while (this.#isAsked && !this.#isStopped) {
      this.#isAsked = false;
      try {
        await this.#reconcile();
      } catch (err) {
        logFailure(this.#options.log, 'failed to sync mirror pods', err);
        this.#isAsked = true;
        await this.#options.clock.sleep(RETRY_MS);
      }
    }
    this.#isRunning = false;
  }

  async #reconcile(): Promise<void> {
    const wanted = new Map(this.#staticPods.map((pod) => [objectKey(pod), pod]));
    const wasDeleted = [...this.#mirrors.values()].some(
      ({ metadata }) => metadata.deletionTimestamp !== undefined,
    );
    for (const [key, mirror] of this.#mirrors) {
      const isRight = wanted.get(key)?.metadata.uid === mirroredUid(mirror);
      if (!isRight || mirror.metadata.deletionTimestamp !== undefined) await this.#delete(key, mirror);
    }
    if (wasDeleted) {
      this.#isAsked = true;
      return this.#options.clock.sleep(ABSENCE_MS);
    }
    for (const [key, pod] of wanted) if (!this.#mirrors.has(key)) await this.#create(key, pod);
  }

  async #delete(key: string, { metadata: { name, namespace, uid } }: PodObject): Promise<void> {
    await this.#options.client
      .delete(Pod, { name, namespace }, { gracePeriodSeconds: 0, preconditions: { uid } })
      .catch(ignoring('NotFound', 'Conflict')); // the pod is already deleted, or has been replaced
    this.#mirrors.delete(key);
  }

  async #create(key: string, pod: PodObject): Promise<void> {
    try {
      const mirror = await this.#options.client.create(Pod, mirrorOf(pod, this.#options.reporter.node));
      this.#mirrors.set(key, mirror);
      this.#reportStatus(mirror);
    } catch (error) {
      if (!isStatus(error, 'AlreadyExists')) throw error; // the informer will deliver the existing pod
    }
  }

  /** Reports a static pod's status again, because it can only be written once the mirror pod exists. */
  #reportStatus(mirror: PodObject): void {
    const uid = mirroredUid(mirror);
    if (uid !== undefined) this.#options.workers.byUid.get(uid)?.reportAgain();
  }
}
