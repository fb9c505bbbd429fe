import { errors, type FieldError, invalid, type KubeObject, semanticEqual } from '@kubelab/api';
import {
  applyDefaults,
  copyJson,
  isReadyToRemove,
  isSameJson,
  keepStoredZeros,
  prepareForUpdate,
  sameButForTimes,
  stampTimes,
} from '@kubelab/api/server';
import { rfc3339 } from '@kubelab/component-base';
import { CacheEntry, encodeForStore } from '../cache/entry.ts';
import { type Change, isOutdated, type RelatedKeys, withAmendments } from '../objects/objects.ts';
import type { Outcome } from '../request/messages.ts';
import { withAllocation } from './allocator.ts';
import { isDryRun } from './body.ts';
import { type Call, keyOfCall } from './call.ts';
import { addWarnings, attributesOf, defaultTimes, rejectIfInvalid } from './create.ts';
import { dropDuplicateOwnerReferences } from './duplicate-owners.ts';
import { refuseDeletionMarks } from './identity.ts';
import {
  isTooLarge,
  ownersAfterUpdate,
  exposeManagedFields,
  takeManagedFields,
  trackingOf,
  withManagedFields,
} from './ownership.ts';
import type { Registry } from './registry.ts';

/**
 * How a write's managed fields are tracked. With `applied`, the new object already contains them. With
 * `dropped`, they are removed.
 */
type Tracking = 'updated' | 'applied' | 'dropped';

/**
 * Builds the updated object. `old` is a copy of the stored object without managed fields. `current` is the
 * stored object's cache entry, including managed fields.
 */
type Make = (old: KubeObject, current: CacheEntry) => KubeObject;

/**
 * Replaces the stored object with the result of `make`, and retries if another write changed the object in
 * between.
 */
export async function replace(
  call: Call,
  registry: Registry,
  make: Make,
  tracking: Tracking = 'updated',
): Promise<Extract<Outcome, { kind: 'entry' }>> {
  try {
    return await write(call, registry, make, tracking);
  } catch (error) {
    if (tracking !== 'updated' || !isTooLarge(error)) throw error;
    return write(call, registry, make, 'dropped');
  }
}

async function write(
  call: Call,
  registry: Registry,
  make: Make,
  tracking: Tracking,
): Promise<Extract<Outcome, { kind: 'entry' }>> {
  const allocator =
    call.subresource === undefined
      ? registry.allocators.find((candidate) => candidate.handles(call.resource))
      : undefined;
  const dryRun = isDryRun(call.query.getAll('dryRun'));
  let asked: KubeObject | undefined;
  /** The object to return to the client if the update does not write anything to etcd. */
  let answer: KubeObject | undefined;
  let stored: [object: KubeObject, old: KubeObject] | undefined;
  const changed = await withAllocation(
    allocator,
    () => asked ?? { metadata: {} as KubeObject['metadata'] },
    (allocate) =>
      registry.objects.updateFor(call, call.resource, keyOfCall(call), async (current) => {
        if (current === undefined) throw errors.notFound(call.resource, call.info.name);
        const object = make(copyJson(current.object), current);
        const change = await decide(call, registry, {
          object,
          current,
          allocate: (object) => {
            if (allocator === undefined) return undefined;
            asked = structuredClone(object);
            return allocate(object, current.copy());
          },
          tracking,
        });
        if (dryRun && change.type === 'put') await registry.objects.checkClaims(change.with);
        // Respond with the updated object even if it is not stored, because clients use the response for
        // their next steps. This applies to a dry run, and to an update that deletes the object by removing
        // its last finalizer.
        if (change.type === 'delete') answer = object;
        else answer = dryRun && change.type === 'put' ? change.object : undefined;
        stored = !dryRun && change.type === 'put' ? [object, current.object] : undefined;
        if (!dryRun) return change;
        return { type: 'none' };
      }),
  );
  if (stored !== undefined) registry.certificates.observe(call.resource, ...stored);
  // After a deletion, the response has the resourceVersion of that deletion.
  const entry = answer === undefined ? changed.entry : unstored(answer, changed.entry);
  return { kind: 'entry', code: 200, entry };
}

export function unstored(object: KubeObject, current: CacheEntry): CacheEntry {
  return CacheEntry.fromStored(current.key, current.revision, encodeForStore(object, current), 'MODIFIED');
}

interface Replacement {
  readonly object: KubeObject;
  readonly current: CacheEntry;
  readonly allocate: (object: KubeObject) => RelatedKeys | undefined;
  readonly tracking: Tracking;
}

async function decide(
  call: Call,
  registry: Registry,
  { object, current, allocate, tracking }: Replacement,
): Promise<Change> {
  const { resource } = call;
  const old = current.object;
  checkPreconditions(call, object, current);
  const sent = takeManagedFields(object);
  applyDefaults(resource, object);
  defaultTimes(registry, resource, object);
  keepStoredZeros(resource.schema, object, old);
  const track = () =>
    ownersAfterUpdate(resource, object, current, {
      sent,
      tracking: trackingOf(call, registry.objects.clock),
    });
  const attributes = attributesOf(call, 'UPDATE', object, old);
  const managers = exposeManagedFields(attributes, tracking === 'applied' ? sent : track(), current);
  await registry.admission.admit(attributes);
  const managedFields = tracking === 'dropped' ? [] : managers();
  dropDuplicateOwnerReferences(call, object, 'admitted');
  // Drop fields whose feature gate is disabled before `prepareForUpdate` runs. Otherwise they would count as
  // a change and increment the generation.
  const { countsDroppedFields = false } = resource.rules;
  if (!countsDroppedFields) registry.gated.dropDisabled(resource, object, old);
  prepareForUpdate(resource, object, copyJson(old), call.subresource?.name);
  if (countsDroppedFields) registry.gated.dropDisabled(resource, object, old);
  stampTimes(resource, object, rfc3339(registry.objects.clock.now()), old);
  const relatedKeys = allocate(object);
  const forbidden: FieldError[] = [];
  for (const guard of registry.guards) forbidden.push(...((await guard.forbiddenFields?.(attributes)) ?? []));
  rejectIfInvalid(registry, attributes, object, forbidden);
  addWarnings(call, registry, object, old);
  await registry.admission.validate(attributes);
  for (const guard of registry.guards) await guard.validate?.(attributes);
  if (isReadyToRemove(resource, object)) return { type: 'delete', with: releaseOf(call, registry, old) };
  object.metadata.resourceVersion = old.metadata.resourceVersion;
  const areOwnersSame = () => managedFields === undefined || sameButForTimes(managedFields, current.owners());
  // In a custom resource, an empty list or a null differs from a missing field.
  const isSame = resource.rules.isCustom === true ? isSameJson(object, old) : semanticEqual(object, old);
  if (isSame && areOwnersSame() && !isOutdated(current)) return { type: 'none' };
  const charge = await registry.admission.charge(attributes);
  charge?.settle();
  const all = withAmendments(relatedKeys, charge?.amend);
  return { type: 'put', object: withManagedFields(object, managedFields), with: all };
}

function releaseOf(call: Call, registry: Registry, object: KubeObject): RelatedKeys | undefined {
  return registry.allocators.find((candidate) => candidate.handles(call.resource))?.release(object);
}

/**
 * Checks the resourceVersion and uid preconditions. The resourceVersion is checked first, so that a client
 * with a stale object always gets a Conflict and retries, even if other fields differ too.
 */
function checkPreconditions(call: Call, object: KubeObject, current: CacheEntry): void {
  const { resource, info } = call;
  const { resourceVersion, uid } = object.metadata;
  if (resourceVersion && resourceVersion !== String(current.revision))
    throw errors.conflict(resource, info.name);
  // A different uid means that the name now belongs to another object. In a patch, upstream reports that as a
  // change of the field. kubelab's own components get a Conflict in both cases.
  if (uid && uid !== current.object.metadata.uid) {
    if (info.verb === 'patch' && call.request.omitsManagedFields !== true)
      throw errors.invalid(resource, info.name, [invalid('metadata.uid', null, 'field is immutable')]);
    const why = `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${current.object.metadata.uid}`;
    throw errors.conflict(resource, info.name, why);
  }
  // A status write may contain any metadata. Its deletion fields are ignored.
  if (call.subresource?.name !== 'status') refuseDeletionMarks(call, object, current.object);
}
