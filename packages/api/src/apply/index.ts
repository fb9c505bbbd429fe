/**
 * Server-side apply: each manager sends the fields that it wants to set. The server records which manager owns which fields. It merges the
 * request into the object, reports a conflict if another manager has set a field to a different value, and removes fields that no manager
 * wants any more.
 *
 * Invariants
 *   API-3  after an apply the applier owns exactly the fields it applied
 *   API-4  an apply removes a field that another manager owns only together with the list element or map entry that contains it
 *
 * Upstream: `sigs.k8s.io/structured-merge-diff` and `k8s.io/apimachinery/pkg/util/managedfields`.
 */
import { type Decoded, typed } from '../codec/index.ts';
import { errors } from '../errors.ts';
import { required } from '../field-errors.ts';
import type { ManagedFieldsEntry, ObjectMeta } from '../generated/types.ts';
import type { KubeObject } from '../meta.ts';
import { complete, conform, DecodeError, definitionOf, isObject } from '../schema/index.ts';
import type { ServedResource } from '../scheme.ts';
import { conflictError } from './conflicts.ts';
import {
  difference,
  emptySet,
  type FieldSet,
  intersection,
  isEmpty,
  isEqual,
  pathsOf,
  pathText,
  union,
} from './field-set.ts';
import { appliedByClient, updateLastApplied } from './last-applied.ts';
import {
  entryWith,
  isSameOwner,
  type Owner,
  type OwnerName,
  readOwners,
  recordUpdate,
  writeOwners,
} from './managed-fields.ts';
import { duplicateElement, mergeApplied, prune } from './merge.ts';
import { compare, fieldsOf, fieldsV1OfObject } from './ownership.ts';
import { withinReach } from './reach.ts';

export { areSoundEntries, sameButForTimes } from './managed-fields.ts';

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
 * The manager name for fields that were set before an object's first apply. It owns them until another manager takes them over with a
 * forced apply.
 */
const BEFORE_FIRST_APPLY = 'before-first-apply';

/**
 * Applies a configuration to the live object and returns the result. `live` is undefined if the object does not exist yet. If nothing
 * changes, the result is equal to `live`. Throws ApiError: 400 for a malformed configuration, 409 for conflicts, and 422 if the field
 * manager is missing.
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
  const owners = live === undefined ? [] : ownersOf(resource, live);
  const mine = owners.find((owner) => isSameOwner(owner, me));
  const others = owners.filter((owner) => owner !== mine);

  const merged = live === undefined ? wanted : mergeApplied(resource.schema, live, wanted);
  const gone = difference(mine?.fields ?? emptySet(), fields);
  const kept = [fields, ...others.map((owner) => owner.fields)].reduce(union);
  const object = prune(resource.schema, merged, mine?.fields ?? emptySet(), kept);

  const { changed, removed } = compare(resource.schema, live ?? object, object);
  const contested = intersection(changed, fields);
  if (!options.force && live !== undefined)
    refuseConflicts(others, difference(contested, appliedByClient(resource, live, manager)));
  const isSame = mine !== undefined && isEqual(mine.fields, fields) && isEmpty(contested) && isEmpty(gone);
  const now: Owner = { ...me, time: isSame ? mine.time : options.nowText, fields };
  const left = others.map((owner) => ({
    ...owner,
    fields: difference(owner.fields, union(contested, removed)),
  }));
  const completed = canonical(resource, object);
  updateLastApplied(completed, patch as KubeObject, manager);
  return { object: withEntries(completed, writeOwners([now, ...left])), unknown };
}

/** Records the creator as the owner of a new object's fields, if it was not created by an apply. */
export function trackCreate(
  resource: ServedResource,
  object: KubeObject,
  { manager, subresource, nowText }: Omit<ApplyOptions, 'force'>,
): ManagedFieldsEntry[] {
  const me: OwnerName = { manager, operation: 'Update', subresource, apiVersion: resource.apiVersion };
  if (subresource !== '')
    return writeOwners([
      { ...me, time: nowText, fields: withinReach(fieldsOf(resource.schema, object), resource, subresource) },
    ]);
  const isReported = (element: string) => resource.hasStatus && element === 'f:status';
  const fieldsV1 = fieldsV1OfObject(resource.schema, object, isReported);
  return Object.keys(fieldsV1).length === 0 ? [] : [entryWith(fieldsV1, { ...me, time: nowText })];
}

/**
 * Records an update that was not an apply: the updater now owns the changed fields. If the object has no managed fields, nothing is
 * recorded until its first apply. Returns `updated`, or a copy with new managed fields.
 */
export function trackUpdate<T extends KubeObject>(
  resource: ServedResource,
  live: KubeObject,
  updated: T,
  { manager, subresource, nowText }: Omit<ApplyOptions, 'force'>,
): T {
  const before = live.metadata.managedFields;
  if (before === undefined || before.length === 0) return updated;
  const found = compare(resource.schema, live, updated);
  const reached = {
    changed: withinReach(found.changed, resource, subresource),
    removed: withinReach(found.removed, resource, subresource),
  };
  const me: OwnerName = { manager, operation: 'Update', subresource, apiVersion: resource.apiVersion };
  return withEntries(updated, recordUpdate(before, reached, { ...me, time: nowText }));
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
    // Zero values are kept, because a manager that applies `paused: false` or `args: []` owns that field.
    const { object, unknown } = conform(resource.schema, patch, { keepsZeros: true });
    const twice = duplicateElement({ type: 'object', ref: resource.schema }, object);
    if (twice !== undefined) {
      const { name = '', namespace = '' }: Partial<ObjectMeta> = isObject(metadata) ? metadata : {};
      const what = `${namespace}/${name}; ${resource.apiVersion}, Kind=${resource.kind}`;
      const [list, key] = [twice.slice(0, -1), twice.slice(-1)].map(pathText);
      throw errors.badRequest(
        `failed to create typed patch object (${what}): ${list}: duplicate entries for key ${key}`,
      );
    }
    return { object: typed(object, resource) as KubeObject, unknown };
  } catch (error) {
    if (error instanceof DecodeError) throw errors.badRequest(`error decoding patch: ${error.message}`);
    throw error;
  }
}

/**
 * Returns a copy of the object in canonical form. Zero values that the apply request contained are removed, and required fields are filled
 * in.
 */
function canonical({ schema }: ServedResource, object: KubeObject): KubeObject {
  const isCustom = definitionOf(schema).conform !== undefined;
  const copy = isCustom ? { ...structuredClone(object) } : conform(schema, object).object;
  complete(schema, copy);
  return copy as unknown as KubeObject;
}

function ownersOf(resource: ServedResource, live: KubeObject): Owner[] {
  const owners = readOwners(live.metadata.managedFields);
  if (owners.length > 0) return owners;
  // The object has no managedFields, so attribute all of its fields to a single manager, as if that manager had written them with an
  // update.
  const made = compare(resource.schema, {}, live).changed;
  const fields = withinReach(made, resource, '');
  const { apiVersion } = resource;
  const time = live.metadata.creationTimestamp;
  return [{ manager: BEFORE_FIRST_APPLY, operation: 'Update', subresource: '', apiVersion, time, fields }];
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
