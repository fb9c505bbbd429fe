/**
 * Deletes the custom objects of a deleted CustomResourceDefinition, and then removes the CRD's finalizer. It
 * sets the same status conditions on the CRD as upstream.
 */
import { type CustomResourceDefinition, ignoring, type KubeObject } from '@kubelab/api';
import { planDeletion, type ServedResource } from '@kubelab/api/server';
import { errorMessage, logFailure, rfc3339 } from '@kubelab/component-base';
import type { Change, Objects } from '../objects/objects.ts';
import { CLEANUP_FINALIZER, conditionOf, withCondition } from './conditions.ts';

const RETRY_MS = { first: 1000, max: 8000 };
const IN_PROGRESS = ['InstanceDeletionInProgress', 'CustomResource deletion is in progress'] as const;

export interface CleanupDeps {
  readonly objects: Objects;
  readonly get: (name: string) => CustomResourceDefinition | undefined;
  readonly update: (name: string, decide: (crd: CustomResourceDefinition) => Change) => Promise<void>;
  /**
   * Returns the CRD's resource in its storage version, even if that version is not served. Undefined if the
   * CRD was never established.
   */
  readonly storedAs: (crd: CustomResourceDefinition) => ServedResource | undefined;
}

export class Cleanup {
  readonly #deps: CleanupDeps;
  readonly #running = new Set<string>();
  readonly #requested = new Set<string>();
  #isStopped = false;

  constructor(deps: CleanupDeps) {
    this.#deps = deps;
  }

  /**
   * Requests cleanup of a CRD. Each CRD has its own cleanup loop, so that a slow conversion webhook does not
   * delay other CRDs.
   */
  request(name: string): void {
    this.#requested.add(name);
    if (!this.#running.has(name)) void this.#run(name);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(name: string): Promise<void> {
    const { clock, log } = this.#deps.objects;
    this.#running.add(name);
    let retryMs = RETRY_MS.first;
    while (this.#requested.delete(name) && !this.#isStopped) {
      try {
        await this.#pass(name);
      } catch (error) {
        logFailure(log, 'cannot delete a custom resource definition', error, { key: name });
        await clock.sleep(retryMs);
        retryMs = Math.min(2 * retryMs, RETRY_MS.max);
        this.#requested.add(name);
      }
    }
    this.#running.delete(name);
  }

  async #pass(name: string): Promise<void> {
    const { objects, get, storedAs } = this.#deps;
    const crd = get(name);
    if (crd === undefined || !needsCleanup(crd)) return;
    if (conditionOf(crd, 'Terminating')?.reason === 'InstanceDeletionPending')
      await this.#report(crd, ...IN_PROGRESS);
    const resource = storedAs(crd);
    if (resource !== undefined) {
      const problem = await this.#deleteAll(resource);
      if (problem !== undefined) {
        await this.#report(crd, 'InstanceDeletionFailed', problem);
        throw new Error(problem);
      }
      await objects.upToDate();
      // The remaining objects have finalizers. Another pass runs when those objects are removed.
      if (objects.of(resource).size > 0) return this.#report(crd, ...IN_PROGRESS);
    }
    await this.#finish(crd);
  }

  /**
   * Deletes all objects of the resource. On failure, returns the message for the CRD's condition. Like
   * upstream, it deletes nothing unless all objects can be read.
   */
  async #deleteAll(resource: ServedResource): Promise<string | undefined> {
    const { objects } = this.#deps;
    const entries = objects.of(resource).list();
    const unconverted = entries
      .map(({ object }) => object)
      .filter(({ apiVersion }) => apiVersion !== resource.apiVersion);
    let step = 'could not list instances';
    try {
      await resource.conversion?.fromStored(unconverted);
      step = 'could not issue all deletes';
      for (const { key, object } of entries)
        if (object.metadata.deletionTimestamp === undefined) await this.#delete(resource, key);
      return undefined;
    } catch (error) {
      return `${step}: ${errorMessage(error).replace(/^Internal error occurred: /, '')}`;
    }
  }

  async #delete(resource: ServedResource, key: string): Promise<void> {
    const { objects } = this.#deps;
    const deleting = objects.update(resource, key, (current) => {
      if (current === undefined) return { type: 'none' };
      const plan = planDeletion(resource, current.object, {}, objects.clock.now());
      if (plan.action === 'mark') return { type: 'put', object: plan.object };
      return { type: plan.action === 'remove' ? 'delete' : 'none' };
    });
    await deleting.catch(ignoring('NotFound'));
  }

  async #report(crd: CustomResourceDefinition, reason: string, message: string): Promise<void> {
    const isReported = (one: CustomResourceDefinition) =>
      conditionOf(one, 'Terminating')?.message === message;
    if (isReported(crd)) return;
    await this.#change(crd, (current) => {
      if (isReported(current)) return { type: 'none' };
      const status = this.#statusWith(current, { status: 'True', reason, message });
      return { type: 'put', object: { ...current, status } as KubeObject };
    });
  }

  #finish(crd: CustomResourceDefinition): Promise<void> {
    return this.#change(crd, (current) => {
      const finalizers = (current.metadata.finalizers ?? []).filter((one) => one !== CLEANUP_FINALIZER);
      if (finalizers.length === 0) return { type: 'delete' };
      const done = { status: 'False', reason: 'InstanceDeletionCompleted', message: 'removed all instances' };
      const status = this.#statusWith(current, done);
      return {
        type: 'put',
        object: { ...current, metadata: { ...current.metadata, finalizers }, status } as KubeObject,
      };
    });
  }

  /**
   * Updates the CRD only if it still needs cleanup and has the same uid. Another API server may have finished
   * the cleanup meanwhile, and the CRD may have been recreated.
   */
  #change(
    { metadata }: CustomResourceDefinition,
    decide: (crd: CustomResourceDefinition) => Change,
  ): Promise<void> {
    return this.#deps.update(metadata.name, (current) =>
      current.metadata.uid === metadata.uid && needsCleanup(current) ? decide(current) : { type: 'none' },
    );
  }

  #statusWith(crd: CustomResourceDefinition, condition: { status: string; reason: string; message: string }) {
    return withCondition(
      crd.status,
      { type: 'Terminating', ...condition },
      rfc3339(this.#deps.objects.clock.now()),
    );
  }
}

function needsCleanup({ metadata }: CustomResourceDefinition): boolean {
  return (
    metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(CLEANUP_FINALIZER) === true
  );
}
