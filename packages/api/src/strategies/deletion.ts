/**
 * Decides what a DELETE does: the object is removed at once, or marked until its grace period is over and its finalizers are gone.
 * Invariants
 *   DEL-1  a second delete never extends the grace period
 *   DEL-2  an object with finalizers is never removed
 */
import { assert, rfc3339 } from '@kubelab/component-base';
import { errors, type NamedKind, type NamedResource, qualifiedResource } from '../errors.ts';
import { type FieldError, invalid, notSupported } from '../field-errors.ts';
import type { Namespace, Pod } from '../generated/types.ts';
import { isPodTerminal } from '../helpers/pods.ts';
import type { KubeObject } from '../meta.ts';

export interface DeletionOptions {
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: string | undefined;
  /** The deprecated form of Orphan (true) and Background (false). */
  readonly orphanDependents?: boolean | undefined;
}

export type DeletionPlan =
  /** `object`: the answer, if it has marks that the stored object lacks. */
  | { readonly action: 'remove'; readonly object?: KubeObject }
  /** Store this object instead, which has a deletionTimestamp and waits. */
  | { readonly action: 'mark'; readonly object: KubeObject }
  /** The object is already being deleted, and this request changes nothing. */
  | { readonly action: 'none' };

export const ORPHAN_FINALIZER = 'orphan';
export const FOREGROUND_FINALIZER = 'foregroundDeletion';

/** Kinds whose dependents are orphaned by default, as before garbage collection existed. */
const ORPHANS_BY_DEFAULT = new Set(['replicationcontrollers', 'jobs.batch']);
/** Objects that never have dependents, and therefore get no finalizers for them. */
const WITHOUT_COLLECTION = new Set(['events', 'events.events.k8s.io']);

/** Does not change `object`. Throws ApiError 422 for contradictory options. */
export function planDeletion(
  rt: NamedResource & NamedKind,
  object: KubeObject,
  options: DeletionOptions,
  nowMs: number,
): DeletionPlan {
  checkDeletionOptions(options);
  if (qualifiedResource(rt) === 'namespaces') return planNamespace(rt, object as Namespace, options, nowMs);
  const finalizers = finalizersFor(rt, object, options);
  const isWaiting = object.metadata.deletionTimestamp !== undefined;
  const marked = isWaiting ? shortened(object, options) : freshlyMarked(rt, object, options, nowMs);
  const after = marked ?? object;
  const grace = after.metadata.deletionGracePeriodSeconds ?? 0;
  if (finalizers.length === 0 && grace === 0) {
    // Pods are marked even if they have no time left.
    return qualifiedResource(rt) === 'pods' ? { action: 'remove', object: after } : { action: 'remove' };
  }
  if (marked === undefined && sameFinalizers(finalizers, object.metadata.finalizers))
    return { action: 'none' };
  return { action: 'mark', object: withFinalizers(after, finalizers) };
}

/** Whether an object that is being deleted can be removed after an update: its last finalizer is gone and its grace period is over. */
export function isReadyToRemove(rt: NamedResource, object: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds, finalizers } = object.metadata;
  if (deletionTimestamp === undefined) return false;
  if ((finalizers ?? []).length > 0) return false;
  if (qualifiedResource(rt) === 'namespaces')
    return ((object as Namespace).spec?.finalizers ?? []).length === 0;
  return (deletionGracePeriodSeconds ?? 0) === 0;
}

/** The grace period in seconds for a first delete; only pods have one. */
export function gracePeriodOf(rt: NamedResource, object: KubeObject, asked: number | undefined): number {
  if (qualifiedResource(rt) !== 'pods') return 0;
  const pod = object as Pod;
  // No container runs (yet or any more), so there is nothing to wait for.
  if (!pod.spec.nodeName || isPodTerminal(pod)) return 0;
  const seconds = asked ?? pod.spec.terminationGracePeriodSeconds ?? 0;
  return seconds < 0 ? 1 : seconds;
}

function freshlyMarked(
  rt: NamedResource,
  object: KubeObject,
  options: DeletionOptions,
  nowMs: number,
): KubeObject {
  const seconds = gracePeriodOf(rt, object, options.gracePeriodSeconds);
  const { generation } = object.metadata;
  return {
    ...object,
    metadata: {
      ...object.metadata,
      deletionTimestamp: rfc3339(nowMs + seconds * 1000),
      deletionGracePeriodSeconds: seconds,
      ...(generation !== undefined && generation > 0 && { generation: generation + 1 }),
    },
  };
}

/** DEL-1: returns undefined if the request would not shorten the grace period. */
function shortened(object: KubeObject, options: DeletionOptions): KubeObject | undefined {
  const current = object.metadata.deletionGracePeriodSeconds ?? 0;
  const asked = options.gracePeriodSeconds;
  if (asked === undefined || current === 0) return undefined;
  const seconds = asked < 0 ? 1 : asked;
  if (seconds >= current) return undefined;
  assert(seconds < current, 'DEL-1');
  const deletionTimestamp = earlier(object.metadata.deletionTimestamp ?? '', current - seconds);
  return {
    ...object,
    metadata: { ...object.metadata, deletionTimestamp, deletionGracePeriodSeconds: seconds },
  };
}

function earlier(timestamp: string, seconds: number): string {
  return rfc3339(Date.parse(timestamp) - seconds * 1000);
}

/** The finalizers that the propagation policy requires. */
function finalizersFor(rt: NamedResource, object: KubeObject, options: DeletionOptions): string[] {
  const existing = object.metadata.finalizers ?? [];
  const resource = qualifiedResource(rt);
  if (WITHOUT_COLLECTION.has(resource)) return existing;
  const kept = existing.filter(
    (finalizer) => finalizer !== ORPHAN_FINALIZER && finalizer !== FOREGROUND_FINALIZER,
  );
  if (wantsOrphans(resource, existing, options)) kept.push(ORPHAN_FINALIZER);
  if (wantsForeground(existing, options)) kept.push(FOREGROUND_FINALIZER);
  return kept;
}

function wantsOrphans(resource: string, existing: readonly string[], options: DeletionOptions): boolean {
  if (options.orphanDependents !== undefined) return options.orphanDependents;
  if (options.propagationPolicy !== undefined) return options.propagationPolicy === 'Orphan';
  if (existing.includes(ORPHAN_FINALIZER)) return true;
  if (existing.includes(FOREGROUND_FINALIZER)) return false;
  return ORPHANS_BY_DEFAULT.has(resource);
}

function wantsForeground(existing: readonly string[], options: DeletionOptions): boolean {
  if (options.orphanDependents !== undefined) return false;
  if (options.propagationPolicy !== undefined) return options.propagationPolicy === 'Foreground';
  return existing.includes(FOREGROUND_FINALIZER) && !existing.includes(ORPHAN_FINALIZER);
}

function sameFinalizers(a: readonly string[], b: readonly string[] | undefined): boolean {
  return a.length === (b ?? []).length && a.every((finalizer) => b?.includes(finalizer));
}

function withFinalizers(object: KubeObject, finalizers: string[]): KubeObject {
  const metadata = { ...object.metadata, finalizers };
  if (finalizers.length === 0) delete (metadata as Partial<typeof metadata>).finalizers;
  return { ...object, metadata };
}

/** A namespace becomes Terminating and waits for `spec.finalizers`, because its controller has to delete its content first. */
function planNamespace(
  rt: NamedResource,
  namespace: Namespace,
  options: DeletionOptions,
  nowMs: number,
): DeletionPlan {
  const finalizers = finalizersFor(rt, namespace, options);
  const isWaiting = namespace.metadata.deletionTimestamp !== undefined;
  const isEmpty = (namespace.spec?.finalizers ?? []).length === 0;
  if (isEmpty && finalizers.length === 0) return { action: 'remove' };
  if (isWaiting && sameFinalizers(finalizers, namespace.metadata.finalizers)) return { action: 'none' };
  const marked: Namespace = {
    ...namespace,
    metadata: {
      ...namespace.metadata,
      deletionTimestamp: namespace.metadata.deletionTimestamp ?? rfc3339(nowMs),
    },
    status: { ...namespace.status, phase: 'Terminating' },
  };
  return { action: 'mark', object: withFinalizers(marked, finalizers) };
}

const POLICIES = ['Foreground', 'Background', 'Orphan'];

/** Throws ApiError 422 for contradictory or unknown options. */
export function checkDeletionOptions({ propagationPolicy: policy, orphanDependents }: DeletionOptions): void {
  if (policy === undefined) return;
  const problems: FieldError[] = [];
  if (orphanDependents !== undefined) {
    const why = 'orphanDependents and deletionPropagation cannot be both set';
    problems.push(invalid('propagationPolicy', policy, why));
  }
  if (!POLICIES.includes(policy))
    problems.push(notSupported('propagationPolicy', policy, [...POLICIES, 'nil']));
  if (problems.length > 0)
    throw errors.invalid({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', problems);
}

/** Throws ApiError 403 for an object that the cluster cannot do without. */
export function checkDeletable(rt: NamedResource, name: string): void {
  const isSystemClass = name === 'system-node-critical' || name === 'system-cluster-critical';
  if (isSystemClass && qualifiedResource(rt) === 'priorityclasses.scheduling.k8s.io')
    throw errors.forbidden(rt, name, 'this is a system priority class and cannot be deleted');
}

export function deletionWarnings(rt: NamedResource, options: DeletionOptions): readonly string[] {
  const hasPolicy = options.propagationPolicy !== undefined || options.orphanDependents !== undefined;
  if (hasPolicy || qualifiedResource(rt) !== 'jobs.batch') return [];
  const what = 'child pods are preserved by default when jobs are deleted';
  const how =
    'set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning';
  return [`${what}; ${how}`];
}
