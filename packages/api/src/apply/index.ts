/**
 * Server-side apply: each manager sends the fields that it wants to set. The server records which manager
 * owns which fields. It merges the request into the object, reports a conflict if another manager has set a
 * field to a different value, and removes fields that no manager wants any more.
 *
 * Invariants
 *   API-3  after an apply the applier owns exactly the fields it applied
 *   API-4  an apply removes another manager's field only when it removes the list element or map entry that
 *          contains the field
 *
 * Upstream: `sigs.k8s.io/structured-merge-diff` and `k8s.io/apimachinery/pkg/util/managedfields`.
 */
import { type Decoded, typed } from '../codec/index.ts';
import { type ApiError, errors } from '../errors.ts';
import { required } from '../field-errors.ts';
import type { ManagedFieldsEntry, ObjectMeta } from '../generated/types.ts';
import type { KubeObject } from '../meta.ts';
import {
  asSerialized,
  complete,
  conform,
  DecodeError,
  isObject,
  isSameJson,
  keepStoredZeros,
} from '../schema/index.ts';
import type { ServedResource } from '../scheme.ts';
import { conflictError } from './conflicts.ts';
import { difference, emptySet, type FieldSet, intersection, pathsOf, union } from './field-set.ts';
import { appliedByClient, updateLastApplied } from './last-applied.ts';
import {
  entryWith,
  areSoundEntries,
  isSameOwner,
  type Owner,
  type OwnerName,
  readOwners,
  recordUpdate,
  writeOwners,
} from './managed-fields.ts';
import { adaptToSchema, keyProblems, mergeApplied, prune } from './merge.ts';
import { compare, type Comparison, fieldsOf, fieldsV1OfObject } from './ownership.ts';
import { resetFields, withinReach } from './reach.ts';

export { areSoundEntries, sameButForTimes } from './managed-fields.ts';
export { ownersAfterScale, ownersOfScale } from './scale.ts';

export interface ApplyOptions {
  /** The `fieldManager` query parameter. */
  readonly manager: string;
  /** Take over fields from other managers instead of reporting conflicts. */
  readonly force: boolean;
  /** The subresource of the request, or an empty string for the main resource. */
  readonly subresource: string;
  /** The current time in RFC 3339 format, with second precision. */
  readonly nowText: string;
}

/**
 * The manager name for fields that were set before an object's first apply. It owns them until another
 * manager takes them over with a forced apply.
 */
const BEFORE_FIRST_APPLY = 'before-first-apply';

/**
 * Applies a configuration to the live object and returns the result. `live` is undefined if the object does
 * not exist yet. If nothing changes, the result is equal to `live`. Throws ApiError: 400 for a malformed
 * configuration, 409 for conflicts, 422 if the field manager is missing, and 500 if list elements lack unique
 * keys.
 */
export function applyServerSide(
  resource: ServedResource,
  live: KubeObject | undefined,
  patch: unknown,
  options: ApplyOptions,
): Decoded {
  const { object: wanted, unknown } = readApplied(resource, patch, options);
  const { manager, subresource } = options;
  const fields = withinReach(fieldsOf(resource.schema, wanted), resource, subresource);
  const me: OwnerName = { manager, operation: 'Apply', subresource, apiVersion: resource.apiVersion };
  const before = serialized(resource, live ?? {});
  const owners = live === undefined ? [] : ownersOf(resource, live, subresource);
  const mine = owners.find((owner) => isSameOwner(owner, me));
  const others = owners.filter((owner) => owner !== mine);

  const merged = mergeApplied(resource.schema, before, wanted);
  const owned = [fields, ...others.map((owner) => owner.fields)].reduce(union);
  const after = prune(resource.schema, merged, mine?.fields ?? emptySet(), owned);

  const { changed, removed } = changesBetween(resource, before, after, subresource);
  if (!options.force && live !== undefined)
    refuseConflicts(others, difference(changed, appliedByClient(resource, before as KubeObject, manager)));
  const now: Owner = { ...me, time: isSameJson(before, after) ? mine?.time : options.nowText, fields };
  const left = others.map((owner) => ({
    ...owner,
    fields: difference(owner.fields, union(changed, removed)),
  }));
  const object = canonical(resource, after, live ?? wanted);
  updateLastApplied(object, wanted, manager);
  return { object: withEntries(object, writeOwners([now, ...left])), unknown };
}

/**
 * Records the creator as the owner of a new object's fields, if it was not created by an apply. Valid managed
 * fields in `object`, such as those of an object that is restored from a backup, keep the fields that the
 * creator cannot own.
 */
export function trackCreate(
  resource: ServedResource,
  object: KubeObject,
  { manager, subresource, nowText }: Omit<ApplyOptions, 'force'>,
): ManagedFieldsEntry[] {
  const me = {
    manager,
    operation: 'Update',
    subresource,
    apiVersion: resource.apiVersion,
    time: nowText,
  } as const;
  const { managedFields: sent = [] } = object.metadata;
  if (subresource !== '' || areSoundEntries(sent))
    return recordUpdate(sent, changesOfUpdate(resource, {}, object, subresource), me);
  const reset = resetFields(resource, '');
  const fieldsV1 = fieldsV1OfObject(resource.schema, object, (element) => reset.includes(element.slice(2)));
  return Object.keys(fieldsV1).length === 0 ? [] : [entryWith(fieldsV1, me)];
}

/**
 * Records an update that was not an apply: the updater now owns the changed fields. If the object has no
 * managed fields, nothing is recorded until its first apply. Returns `updated`, or a copy with new managed
 * fields.
 */
export function trackUpdate<T extends KubeObject>(
  resource: ServedResource,
  live: KubeObject,
  updated: T,
  { manager, subresource, nowText }: Omit<ApplyOptions, 'force'>,
): T {
  const before = live.metadata.managedFields;
  if (before === undefined || before.length === 0) return updated;
  const changes = changesOfUpdate(resource, live, updated, subresource);
  const me: OwnerName = { manager, operation: 'Update', subresource, apiVersion: resource.apiVersion };
  return withEntries(updated, recordUpdate(before, changes, { ...me, time: nowText }));
}

/**
 * Returns the object as upstream sees it when it compares fields: with Go's zero values, and without managed
 * fields.
 */
function serialized({ schema }: ServedResource, object: Partial<KubeObject>): object {
  const { managedFields: _, ...metadata } = object.metadata ?? {};
  return asSerialized({ type: 'object', ref: schema }, { ...object, metadata }) as object;
}

function changesOfUpdate(
  resource: ServedResource,
  live: Partial<KubeObject>,
  updated: KubeObject,
  subresource: string,
): Comparison {
  // Most updates change only one of the metadata, the spec and the status.
  const before: Record<string, unknown> = { ...live };
  const after: Record<string, unknown> = { ...updated };
  for (const name of ['spec', 'status'])
    if (isSameJson(before[name], after[name])) before[name] = after[name] = undefined;
  return changesBetween(resource, serialized(resource, before), serialized(resource, after), subresource);
}

function changesBetween(
  resource: ServedResource,
  before: object,
  after: object,
  subresource: string,
): Comparison {
  const { changed, removed } = compare(resource.schema, before, after);
  return {
    changed: withinReach(changed, resource, subresource),
    removed: withinReach(removed, resource, subresource),
  };
}

function readApplied(resource: ServedResource, patch: unknown, { manager }: ApplyOptions): Decoded {
  if (manager === '') {
    const problem = required('fieldManager', 'is required for apply patch');
    throw errors.invalid({ group: 'meta.k8s.io', kind: 'PatchOptions' }, '', [problem]);
  }
  if (!isObject(patch)) throw errors.badRequest('error decoding patch: an apply patch must be an object');
  const { apiVersion, kind, metadata } = patch;
  if (apiVersion !== resource.apiVersion || kind !== resource.kind) {
    const [version, name] = [apiVersion, kind].map((part) => (typeof part === 'string' ? part : ''));
    // Print an empty apiVersion as `/`, which is how Go prints an empty GroupVersion.
    throw errors.badRequest(`invalid object type: ${version || '/'}, Kind=${name}`);
  }
  if (
    isObject(metadata) &&
    Array.isArray(metadata['managedFields']) &&
    metadata['managedFields'].length > 0
  ) {
    throw errors.badRequest('metadata.managedFields must be nil');
  }
  try {
    const { unknown } = conform(resource.schema, patch);
    const problems = keyProblems({ type: 'object', ref: resource.schema }, patch);
    if (problems.length > 0) {
      const { name = '', namespace = '' }: Partial<ObjectMeta> = isObject(metadata) ? metadata : {};
      throw invalidApply(resource, { name, namespace }, problems);
    }
    // The values stay as they were sent, because a manager that applies `paused: false`, `args: []` or a null
    // owns that field.
    return { object: typed(patch, resource) as KubeObject, unknown };
  } catch (error) {
    if (error instanceof DecodeError) throw errors.badRequest(`error decoding patch: ${error.message}`);
    throw error;
  }
}

/**
 * Builds the error for a configuration that does not fit its schema, with upstream's wording and status code,
 * which is 500.
 */
export function invalidApply(
  { group, version, kind }: ServedResource,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  problems: readonly string[],
): ApiError {
  const list = problems.length === 1 ? problems : ['errors:', ...problems.map((line) => `  ${line}`)];
  const what = `${namespace}/${name}; ${group}/${version}, Kind=${kind}`;
  return errors.unclassified(`failed to create typed patch object (${what}): ${list.join('\n')}`);
}

/**
 * Returns a copy of the object in canonical form: with its required fields, and with the zero values that
 * `model` has.
 */
function canonical(resource: ServedResource, object: unknown, model: KubeObject): KubeObject {
  const copy = conform(resource.schema, object, { keepsNulls: true }).object;
  keepStoredZeros(resource.schema, copy, model);
  complete(resource.schema, copy);
  return typed(copy, resource) as KubeObject;
}

function ownersOf(resource: ServedResource, live: KubeObject, subresource: string): Owner[] {
  const root = { type: 'object', ref: resource.schema } as const;
  const owners = readOwners(live.metadata.managedFields).map((owner) =>
    owner.apiVersion === resource.apiVersion
      ? { ...owner, fields: adaptToSchema(root, owner.fields) }
      : owner,
  );
  if (owners.length > 0) return owners;
  // The object has no managedFields, so attribute all of its fields to a single manager, as if that manager
  // had written them with an update.
  const fields = changesOfUpdate(resource, {}, live, subresource).changed;
  const { apiVersion } = resource;
  const time = live.metadata.creationTimestamp;
  return [{ manager: BEFORE_FIRST_APPLY, operation: 'Update', subresource, apiVersion, time, fields }];
}

function refuseConflicts(others: readonly Owner[], contested: FieldSet): void {
  const conflicts = others.flatMap((owner) =>
    pathsOf(intersection(owner.fields, contested)).map((path) => ({ owner, path })),
  );
  if (conflicts.length > 0) throw conflictError(conflicts);
}

function withEntries<T extends KubeObject>(object: T, managedFields: ManagedFieldsEntry[]): T {
  return { ...object, metadata: { ...object.metadata, managedFields } };
}
