/**
 * The changes that the API server itself makes to an object on a write: it applies defaults before admission,
 * and the resource's strategy between mutating admission and validation. (Upstream: `defaults.go`,
 * `strategy.go` and `registry/rest`.)
 * Invariants
 *   DEF-1  defaulting is idempotent
 *   STR-1  the main endpoint never changes status, and /status never changes spec
 *   STR-2  generation increases if, and only if, the desired state has changed; /status never changes it
 *   STR-3  clients cannot change the identity: uid, creationTimestamp and deletion marks come from the stored
 *          object
 */
import { assert } from '@kubelab/component-base';
import type { NamedResource } from '../errors.ts';
import { semanticEqual } from '../helpers/semantic-equal.ts';
import type { KindRules, WithRules } from '../kind-rules.ts';
import { rulesOf } from '../kinds/index.ts';
import { isReport, replaceAll } from '../kinds/shared/subresources.ts';
import type { KubeObject } from '../meta.ts';
import { isSameJson } from '../schema/values.ts';

interface StrategyResource extends NamedResource, WithRules {
  readonly hasStatus: boolean;
}

type WithStatus = KubeObject & { status?: unknown };

export function applyDefaults(rt: NamedResource & WithRules, object: KubeObject): void {
  rulesOf(rt).applyDefaults?.(object);
}

/** Prepares a new object in place. Its name, namespace, uid and creationTimestamp are already set. */
export function prepareForCreate(rt: StrategyResource, object: WithStatus): void {
  const rules = rulesOf(rt);
  const { metadata } = object;
  delete metadata.deletionTimestamp;
  delete metadata.deletionGracePeriodSeconds;
  delete metadata.selfLink;
  if (rules.desiredState !== undefined) metadata.generation = 1;
  if (rt.hasStatus) object.status = rules.firstStatus?.(object) ?? {};
  rules.stampTimes?.(object, metadata.creationTimestamp, undefined);
  rules.prepareForCreate?.(object);
}

/**
 * Modifies `object` so that it is ready to replace `old`. `subresource` is the subresource being updated
 * (`status`, `resize`, …), or undefined for the object itself. `old` is not changed, but `object` may share
 * nested values with it afterwards.
 */
export function prepareForUpdate(
  rt: StrategyResource,
  object: WithStatus,
  old: WithStatus,
  subresource?: string,
): void {
  const rules = rulesOf(rt);
  keepIdentity(object, old);
  // The rules of a kind may increment the generation themselves, for a change that they discard.
  setOrDelete(object.metadata, 'generation', old.metadata.generation);
  if (subresource === undefined) {
    if (rt.hasStatus) setOrDelete(object, 'status', old.status);
    rules.prepareForUpdate?.(object, old);
  } else {
    if (subresource === 'status') keepToStatus(rules, object, old);
    rules.subresources?.[subresource]?.(object, old);
  }
  const generation = isReport(subresource) ? old.metadata.generation : nextGeneration(rules, object, old);
  setOrDelete(object.metadata, 'generation', generation);
  assert((generation ?? 0) >= (old.metadata.generation ?? 0), 'STR-2');
}

/**
 * STR-3: copies the UID, creation timestamp and deletion fields from the stored object. Changes to the name
 * or namespace are left for validation to reject.
 */
export function keepIdentity({ metadata }: KubeObject, old: KubeObject): void {
  metadata.uid = old.metadata.uid;
  metadata.creationTimestamp = old.metadata.creationTimestamp;
  delete metadata.selfLink;
  setOrDelete(metadata, 'deletionTimestamp', old.metadata.deletionTimestamp);
  setOrDelete(metadata, 'deletionGracePeriodSeconds', old.metadata.deletionGracePeriodSeconds);
}

/** STR-1. */
function keepToStatus(rules: KindRules, object: WithStatus, old: KubeObject): void {
  replaceAll(object, { ...old, metadata: object.metadata, status: object.status });
  for (const field of rules.statusIgnores ?? []) setOrDelete(object.metadata, field, old.metadata[field]);
}

/**
 * Returns the generation, incremented if the desired state has changed. Controllers copy it to
 * `status.observedGeneration`, so that clients can tell whether their change has been observed.
 */
function nextGeneration(rules: KindRules, object: KubeObject, old: KubeObject): number | undefined {
  const { generation } = old.metadata;
  const isEqual = rules.isCustom === true ? isSameJson : semanticEqual;
  const isSame = isEqual(rules.desiredState?.(object), rules.desiredState?.(old));
  return isSame ? object.metadata.generation : (generation ?? 0) + 1;
}

function setOrDelete<T extends object, K extends keyof T>(target: T, key: K, value: T[K] | undefined): void {
  if (value === undefined) delete target[key];
  else target[key] = value;
}

/**
 * Sets timestamps that the client left out. `prepareForCreate` does this for new objects. For updates, the
 * caller passes the server's current time as `now`.
 */
export function stampTimes(
  rt: NamedResource & WithRules,
  object: KubeObject,
  now: string,
  old?: KubeObject,
): void {
  rulesOf(rt).stampTimes?.(object, now, old);
}

export function allowsCreateOnUpdate(rt: NamedResource & WithRules): boolean {
  return rulesOf(rt).allowsCreateOnUpdate ?? false;
}

/**
 * Returns whether an update may omit resourceVersion. If not, such a PUT is rejected with
 * `must be specified for an update`.
 */
export function allowsUnconditionalUpdate(rt: NamedResource & WithRules): boolean {
  return rulesOf(rt).allowsUnconditionalUpdate ?? true;
}
