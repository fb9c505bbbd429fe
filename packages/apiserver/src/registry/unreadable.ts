/**
 * Handles objects whose stored value cannot be decrypted or decoded, for example after a key was lost. Lists
 * name them, and an administrator can delete them without reading them.
 *
 * In Kubernetes: corrupt_obj_deleter.go, in the packages `storage/etcd3` and `registry/generic/registry`.
 */
import {
  ApiError,
  type DeleteOptions,
  errors,
  invalid,
  isStatus,
  qualifiedResource,
  successStatus,
} from '@kubelab/api';
import type { ServedResource } from '@kubelab/api/server';
import type { ResourceCache } from '../cache/resource-cache.ts';
import type { Selection } from '../objects/selection.ts';
import type { Outcome } from '../request/messages.ts';
import { isDryRun } from './body.ts';
import { type Call, keyOfCall } from './call.ts';
import type { Registry } from './registry.ts';

const OPTION = 'ignoreStoreReadErrorWithClusterBreakingPotential';
const VERB = 'unsafe-delete-ignore-read-errors';
const EXCLUDED_OPTIONS = [
  'propagationPolicy',
  'orphanDependents',
  'gracePeriodSeconds',
  'preconditions',
] as const;
const CAUSES_MAX = 100;

/** Throws ApiError 500 if a selected object is unreadable, so that it is not mistaken for a missing one. */
export function refuseUnreadable(resource: ServedResource, cache: ResourceCache, selection: Selection): void {
  const found = cache.unreadable
    .entries()
    .filter(([key]) =>
      selection.key === undefined ? key.startsWith(selection.keyPrefix) : key === selection.key,
    )
    .take(CAUSES_MAX)
    .map(([key, message]) => ({
      reason: 'UnexpectedServerResponse',
      message,
      field: `${resource.storagePrefix}/${key}`,
    }))
    .toArray();
  if (found[0] === undefined) return;

  const more = found.length > 1 ? ` (and ${found.length - 1} more)` : '';
  const causes =
    found.length < CAUSES_MAX
      ? found
      : [...found, { reason: 'FieldValueTooMany', message: 'too many errors, the list is truncated' }];
  throw new ApiError({
    ...errors.internalError('').status,
    reason: 'StorageReadError',
    message: `failed to read one or more ${qualifiedResource(resource)} from the storage: ${found[0].message}${more}`,
    details: {
      name: 'list',
      ...(resource.group && { group: resource.group }),
      kind: resource.resource,
      causes,
    },
  });
}

/** Whether the request asks to delete an unreadable object. Throws ApiError 422 if it cannot do that. */
export function isUnsafeDeletion({ info }: Call, options: DeleteOptions, { gated }: Registry): boolean {
  if (options[OPTION] !== true || !gated.features.enabled('AllowUnsafeMalformedObjectDeletion')) return false;

  const problems = EXCLUDED_OPTIONS.filter((name) => options[name] !== undefined).map(
    (name) => `cannot be set together with .${name}`,
  );
  if (problems.length === 0 && info.verb === 'deletecollection')
    problems.push('is not allowed with DELETECOLLECTION, try again after removing the option');
  if (problems.length === 0) return true;
  throw errors.invalid(
    { group: 'meta.k8s.io', kind: 'DeleteOptions' },
    '',
    problems.map((why) => invalid(OPTION, true, why)),
  );
}

/** Skips admission, finalizers and grace periods, because they all depend on the object. */
export async function deleteUnreadable(
  call: Call,
  options: DeleteOptions,
  { objects }: Registry,
): Promise<Outcome> {
  const { resource, info } = call;
  call.annotations.set('apiserver.k8s.io/unsafe-delete-ignore-read-error', '');
  await call.mayAlso(VERB).catch((error: unknown) => {
    if (!isStatus(error, 'Forbidden')) throw error;
    throw errors.forbidden(resource, info.name, `not permitted to do "${VERB}", reason: ${error.message}`);
  });

  const isDry = isDryRun([...(options.dryRun ?? []), ...call.query.getAll('dryRun')], 'DeleteOptions');
  await objects.deleteUnreadable(resource, keyOfCall(call), isDry);
  return { kind: 'object', code: 200, object: successStatus({ name: info.name, kind: resource.kind }) };
}
