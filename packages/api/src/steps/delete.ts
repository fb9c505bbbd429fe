/**
 * Decides what a DELETE does: the object is removed at once, or it is marked for deletion and kept until its
 * grace period is over and its finalizers are gone.
 * Invariants
 *   DEL-1  a second delete never extends the grace period
 *   DEL-2  an object with finalizers is never removed
 */
import { rfc3339 } from '@kubelab/component-base';
import { errors, type NamedKind, type NamedResource } from '../errors.ts';
import { type FieldError, invalid, notSupported } from '../field-errors.ts';
import { semanticEqual } from '../helpers/semantic-equal.ts';
import type { DeletionOptions, DeletionRules, WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import {
  FOREGROUND_FINALIZER,
  ORPHAN_FINALIZER,
  withFinalizers,
  withPolicy,
} from '../kinds/shared/finalizers.ts';
import type { KubeObject } from '../meta.ts';

export { type DeletionOptions, FOREGROUND_FINALIZER, ORPHAN_FINALIZER };

export type DeletionPlan =
  /**
   * Remove the object. If the `object` field is set, write that version before the removal. Watchers then see
   * a pod's deletionTimestamp even if there is no grace period.
   */
  | { readonly action: 'remove'; readonly object?: KubeObject }
  /** Store `object`, which has a deletionTimestamp, instead of removing it now. The removal happens later. */
  | { readonly action: 'mark'; readonly object: KubeObject }
  /** The object is already being deleted, and this request changes nothing. */
  | { readonly action: 'none' };

type DeletedResource = NamedResource & WithRules;

const deletionOf = (rt: DeletedResource): DeletionRules => rulesOf(rt).deletion ?? {};

/**
 * Decides whether a delete request removes the object, marks it for deletion, or does nothing. Does not
 * modify `object`. Throws an ApiError with status 422 for contradictory options.
 */
export function planDeletion(
  rt: DeletedResource & NamedKind,
  object: KubeObject,
  options: DeletionOptions,
  nowMs: number,
): DeletionPlan {
  checkDeletionOptions(options);
  const rules = deletionOf(rt);
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = object.metadata;
  if (deletionTimestamp === undefined && rules.mark !== undefined)
    return { action: 'mark', object: rules.mark(object, rfc3339(nowMs), options) };
  if (rules.isHeld?.(object) === true) return { action: 'none' };

  const finalizers = finalizersFor(rules, object, options);
  const isGraceful =
    rules.gracePeriod !== undefined && (deletionTimestamp === undefined || deletionGracePeriodSeconds !== 0);
  if (!isGraceful && finalizers.length === 0) return { action: 'remove' };
  const marked =
    deletionTimestamp === undefined
      ? freshlyMarked(rt, object, options, nowMs)
      : isGraceful
        ? shortened(object, options, nowMs)
        : withDeadline(object, Math.min(Date.parse(deletionTimestamp), nowMs), 0);
  // The request does not shorten the current grace period, so ignore it, including any new propagation
  // policy.
  if (marked === undefined) return { action: 'none' };
  const after = withFinalizers(marked, finalizers);
  if (isReadyToRemove(rt, after)) return { action: 'remove', object: after };
  return semanticEqual(after.metadata, object.metadata)
    ? { action: 'none' }
    : { action: 'mark', object: after };
}

/**
 * Whether an object that is being deleted can be removed after an update: its last finalizer is gone and its
 * grace period is over.
 */
export function isReadyToRemove(rt: DeletedResource, object: KubeObject): boolean {
  const { deletionTimestamp, finalizers } = object.metadata;
  if (deletionTimestamp === undefined || (finalizers ?? []).length > 0) return false;
  return (object.metadata.deletionGracePeriodSeconds ?? 0) === 0 && deletionOf(rt).isHeld?.(object) !== true;
}

/** Returns the grace period in seconds for an object that is not yet being deleted. */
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
  const marked = withDeadline(object, nowMs + seconds * 1000, seconds);
  const { generation = 0 } = object.metadata;
  if (generation > 0) marked.metadata.generation = generation + 1;
  return marked;
}

/**
 * DEL-1: returns the object with a shorter grace period, or undefined if the request would not shorten it.
 */
function shortened(object: KubeObject, options: DeletionOptions, nowMs: number): KubeObject | undefined {
  const { deletionTimestamp = '', deletionGracePeriodSeconds: current = 0 } = object.metadata;
  const asked = options.gracePeriodSeconds;
  if (asked === undefined) return undefined;
  const seconds = asked < 0 ? 1 : asked;
  if (seconds >= current) return undefined;
  const deadlineMs = Date.parse(deletionTimestamp) - (current - seconds) * 1000;
  // If the new deadline would be in the past, use the current time instead. In that case, reduce a nonzero
  // grace period to one second rather than zero, so that the kubelet still has to confirm the deletion.
  return deadlineMs < nowMs
    ? withDeadline(object, nowMs, Math.min(seconds, 1))
    : withDeadline(object, deadlineMs, seconds);
}

function withDeadline(
  object: KubeObject,
  deadlineMs: number,
  deletionGracePeriodSeconds: number,
): KubeObject {
  const deletionTimestamp = rfc3339(deadlineMs);
  return { ...object, metadata: { ...object.metadata, deletionTimestamp, deletionGracePeriodSeconds } };
}

/** Returns the object's finalizers, adjusted for the propagation policy. */
function finalizersFor(rules: DeletionRules, object: KubeObject, options: DeletionOptions): string[] {
  const existing = object.metadata.finalizers ?? [];
  if (rules.dependents === 'none') return existing;
  return withPolicy(existing, {
    orphans: wantsOrphans(rules, existing, options),
    foreground: wantsForeground(existing, options),
  });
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

/** Throws ApiError 403 for an object that the cluster needs and that must not be deleted. */
export function checkDeletable(rt: DeletedResource, name: string): void {
  const why = deletionOf(rt).refusal?.(name);
  if (why !== undefined) throw errors.forbidden(rt, name, why);
}

export function deletionWarnings(rt: DeletedResource, options: DeletionOptions): readonly string[] {
  const hasPolicy = options.propagationPolicy !== undefined || options.orphanDependents !== undefined;
  const warning = deletionOf(rt).warningWithoutPolicy;
  return hasPolicy || warning === undefined ? [] : [warning];
}
