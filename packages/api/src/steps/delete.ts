/**
 * Decides what a DELETE does: the object is removed at once, or marked until its grace period is over and its finalizers are gone.
 * Invariants
 *   DEL-1  a second delete never extends the grace period
 *   DEL-2  an object with finalizers is never removed
 */
import { assert, rfc3339 } from '@kubelab/component-base';
import { errors, type NamedKind, type NamedResource } from '../errors.ts';
import { type FieldError, invalid, notSupported } from '../field-errors.ts';
import type { DeletionRules, WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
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

type DeletedResource = NamedResource & WithRules;

const deletionOf = (rt: DeletedResource): DeletionRules => rulesOf(rt).deletion ?? {};

/** Does not change `object`. Throws ApiError 422 for contradictory options. */
export function planDeletion(
  rt: DeletedResource & NamedKind,
  object: KubeObject,
  options: DeletionOptions,
  nowMs: number,
): DeletionPlan {
  checkDeletionOptions(options);
  const rules = deletionOf(rt);
  const finalizers = finalizersFor(rules, object, options);
  const isWaiting = object.metadata.deletionTimestamp !== undefined;
  const marked = isWaiting ? shortened(object, options) : freshlyMarked(rt, object, options, nowMs);
  const after = marked ?? object;
  if (finalizers.length === 0 && waitsForNothingElse(rules, after)) {
    // A kind that has grace periods is marked even if the object has no time left.
    return rules.gracePeriod === undefined ? { action: 'remove' } : { action: 'remove', object: after };
  }
  if (marked === undefined && sameFinalizers(finalizers, object.metadata.finalizers))
    return { action: 'none' };
  return { action: 'mark', object: withFinalizers(after, finalizers) };
}

/** Whether an object that is being deleted can be removed after an update: its last finalizer is gone and its grace period is over. */
export function isReadyToRemove(rt: DeletedResource, object: KubeObject): boolean {
  const { deletionTimestamp, finalizers } = object.metadata;
  if (deletionTimestamp === undefined || (finalizers ?? []).length > 0) return false;
  return waitsForNothingElse(deletionOf(rt), object);
}

function waitsForNothingElse(rules: DeletionRules, object: KubeObject): boolean {
  return (object.metadata.deletionGracePeriodSeconds ?? 0) === 0 && rules.isHeld?.(object) !== true;
}

/** The grace period in seconds for a first delete. */
export function gracePeriodOf(rt: DeletedResource, object: KubeObject, asked: number | undefined): number {
  return deletionOf(rt).gracePeriod?.(object, asked) ?? 0;
}

function freshlyMarked(
  rt: DeletedResource,
  object: KubeObject,
  options: DeletionOptions,
  nowMs: number,
): KubeObject {
  const seconds = gracePeriodOf(rt, object, options.gracePeriodSeconds);
  const deletionTimestamp = rfc3339(nowMs + seconds * 1000);
  const metadata = { ...object.metadata, deletionTimestamp, deletionGracePeriodSeconds: seconds };
  if (metadata.generation !== undefined && metadata.generation > 0) metadata.generation += 1;
  return deletionOf(rt).mark?.(object, deletionTimestamp) ?? { ...object, metadata };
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
function finalizersFor(rules: DeletionRules, object: KubeObject, options: DeletionOptions): string[] {
  const existing = object.metadata.finalizers ?? [];
  if (rules.dependents === 'none') return existing;
  const kept = existing.filter(
    (finalizer) => finalizer !== ORPHAN_FINALIZER && finalizer !== FOREGROUND_FINALIZER,
  );
  if (wantsOrphans(rules, existing, options)) kept.push(ORPHAN_FINALIZER);
  if (wantsForeground(existing, options)) kept.push(FOREGROUND_FINALIZER);
  return kept;
}

function wantsOrphans(rules: DeletionRules, existing: readonly string[], options: DeletionOptions): boolean {
  if (options.orphanDependents !== undefined) return options.orphanDependents;
  if (options.propagationPolicy !== undefined) return options.propagationPolicy === 'Orphan';
  if (existing.includes(ORPHAN_FINALIZER)) return true;
  if (existing.includes(FOREGROUND_FINALIZER)) return false;
  return rules.dependents === 'orphaned';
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
export function checkDeletable(rt: DeletedResource, name: string): void {
  const why = deletionOf(rt).refusal?.(name);
  if (why !== undefined) throw errors.forbidden(rt, name, why);
}

export function deletionWarnings(rt: DeletedResource, options: DeletionOptions): readonly string[] {
  const hasPolicy = options.propagationPolicy !== undefined || options.orphanDependents !== undefined;
  const warning = deletionOf(rt).warningWithoutPolicy;
  return hasPolicy || warning === undefined ? [] : [warning];
}
