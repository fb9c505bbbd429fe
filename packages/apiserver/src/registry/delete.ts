import {
  type DeleteOptions,
  errors,
  isStatus,
  type KubeObject,
  queryBoolean,
  type Status,
  successStatus,
} from '@kubelab/api';
import {
  checkDeletable,
  checkDeletionOptions,
  decodeAs,
  deletionWarnings,
  planDeletion,
} from '@kubelab/api/server';
import type { CacheEntry } from '../cache/entry.ts';
import { listOptions } from '../core/list-options.ts';
import { type Change, type Changed, nameOf } from '../objects/objects.ts';
import type { Outcome } from '../request/messages.ts';
import { isDryRun } from './body.ts';
import { type Call, keyOfCall } from './call.ts';
import { attributesOf } from './create.ts';
import { listObjects } from './read.ts';
import type { Registry } from './registry.ts';
import { unstored } from './replace.ts';
import { deleteUnreadable, isUnsafeDeletion } from './unreadable.ts';

const OPTIONS_DEFINITION = 'DeleteOptions';

export async function deleteObject(call: Call, registry: Registry): Promise<Outcome> {
  const options = await deleteOptions(call);
  if (isUnsafeDeletion(call, options, registry)) return deleteUnreadable(call, options, registry);
  checkDeletable(call.resource, call.info.name);
  for (const text of deletionWarnings(call.resource, options)) call.warnings.add(text);
  const { entry, type } = await deleteByKey(call, registry, keyOfCall(call), options);
  // As in upstream, return 202 only if the object still exists and the client sent the deprecated
  // `orphanDependents: false`.
  if (type !== 'delete' && options.orphanDependents === false) return { kind: 'entry', code: 202, entry };
  if (type !== 'delete' || call.resource.rules.deletion?.answersWithObject === true)
    return { kind: 'entry', code: 200, entry };
  const { group, resource } = call.resource;
  const details = {
    name: entry.name,
    ...(group && { group }),
    kind: resource,
    uid: entry.object.metadata.uid,
  };
  // Omit `code` from the Status that a deletion returns.
  const { code: _, ...status } = successStatus(details);
  return { kind: 'object', code: 200, object: { ...status, metadata: versionOf(entry) } };
}

/** Returns the metadata of a Status that reports a write, so that clients can wait for their caches. */
export function versionOf({ revision }: CacheEntry): Status['metadata'] {
  return { resourceVersion: String(revision) };
}

/** DELETE of a collection: deletes each matching object separately. */
export async function deleteCollection(call: Call, registry: Registry): Promise<Outcome> {
  const options = await deleteOptions(call);
  checkDeletionOptions(options);
  isUnsafeDeletion(call, options, registry);
  listOptions(call.query, 'list');
  for (const text of deletionWarnings(call.resource, options)) call.warnings.add(text);
  const found = await listObjects(call, registry);
  if (found.kind !== 'list') throw errors.internalError('a list was expected');
  for (const { key } of found.entries) {
    try {
      await deleteByKey(call, registry, key, options);
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }
  // As in upstream, the response is the list as it was before the deletion.
  return found;
}

export async function deleteByKey(
  call: Call,
  registry: Registry,
  key: string,
  options: DeleteOptions,
): Promise<Changed> {
  const { resource } = call;
  const { objects, admission } = registry;
  const dryRun = isDryRun([...(options.dryRun ?? []), ...call.query.getAll('dryRun')], OPTIONS_DEFINITION);
  const removal = (object: KubeObject): Change => ({
    type: 'delete',
    with: registry.allocators.find((one) => one.handles(resource))?.release(object),
  });
  let dry: Changed | undefined;
  let isRemovedNext = false;
  const changed = await objects.updateFor(call, resource, key, async (current) => {
    if (current === undefined) throw errors.notFound(resource, nameOf(key));
    const { object } = current;
    checkPreconditions(call, object, options);
    const attributes = {
      ...attributesOf(call, 'DELETE', undefined, object),
      name: object.metadata.name,
      isDryRun: dryRun,
      options: () => ({ ...options, kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/v1' }),
    };
    await admission.admit(attributes);
    await admission.validate(attributes);
    const plan = planDeletion(resource, object, options, objects.clock.now());
    const marked = plan.action === 'none' ? undefined : plan.object;
    if (dryRun) {
      const entry = marked === undefined ? current : unstored(marked, current);
      dry = { type: plan.action === 'remove' ? 'delete' : 'put', entry };
      return { type: 'none' };
    }
    isRemovedNext = plan.action === 'remove' && marked !== undefined;
    if (marked !== undefined) return { type: 'put', object: marked };
    return plan.action === 'remove' ? removal(object) : { type: 'none' };
  });
  if (!isRemovedNext) return dry ?? changed;
  try {
    const { uid } = changed.entry.object.metadata;
    return await objects.updateFor(
      { tracer: call.tracer, known: changed.entry },
      resource,
      key,
      (current) => {
        if (current?.object.metadata.uid !== uid) throw errors.notFound(resource, nameOf(key));
        return removal(changed.entry.object);
      },
    );
  } catch (error) {
    // Another client has seen the deletionTimestamp and removed the object first.
    if (isStatus(error, 'NotFound')) return { type: 'delete', entry: changed.entry };
    throw error;
  }
}

export function checkPreconditions(
  { resource }: Call,
  object: KubeObject,
  { preconditions }: DeleteOptions,
): void {
  const { name, uid, resourceVersion } = object.metadata;
  const refuse = (field: string, asked: string, found: string | undefined, why: string) => {
    const difference = `the ${field} in the precondition (${asked}) does not match the ${field} in record (${found})`;
    // Upstream's error message contains the kind, not the resource name.
    const kind = { group: resource.group, resource: resource.kind };
    return errors.conflict(kind, name, `${difference}. The object might have been ${why}`);
  };
  if (preconditions?.uid !== undefined && preconditions.uid !== uid)
    throw refuse('UID', preconditions.uid, uid, 'deleted and then recreated');
  const asked = preconditions?.resourceVersion;
  if (asked !== undefined && asked !== resourceVersion)
    throw refuse('ResourceVersion', asked, resourceVersion, 'modified');
}

/** Reads the options from the body, or from the query if there is no body. */
export async function deleteOptions(call: Call): Promise<DeleteOptions> {
  const body = await call.request.body();
  if (body.length > 0) {
    return decodeAs<DeleteOptions>(OPTIONS_DEFINITION, body, call.request.headers['content-type']).object;
  }
  const { query } = call;
  const options: DeleteOptions = {};
  const seconds = query.get('gracePeriodSeconds');
  if (seconds !== null) {
    if (!/^-?\d{1,10}$/.test(seconds))
      throw errors.badRequest(
        `invalid value "${seconds.slice(0, 40)}" for query parameter "gracePeriodSeconds"`,
      );
    options.gracePeriodSeconds = Number(seconds);
  }
  const policy = query.get('propagationPolicy');
  if (policy !== null) options.propagationPolicy = policy;
  const orphan = query.get('orphanDependents');
  if (orphan !== null) options.orphanDependents = queryBoolean(orphan);
  if (queryBoolean(query.get('ignoreStoreReadErrorWithClusterBreakingPotential')))
    options.ignoreStoreReadErrorWithClusterBreakingPotential = true;
  return options;
}
