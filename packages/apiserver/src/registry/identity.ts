/**
 * Checks that a written object's name, resourceVersion and deletion fields are consistent with the path and
 * the stored object.
 */
import { errors, type FieldError, invalid, type KubeObject } from '@kubelab/api';
import { allowsUnconditionalUpdate } from '@kubelab/api/server';
import type { Call } from './call.ts';

/** Throws ApiError 400 unless the object's name matches the name in the request path. */
export function checkName({ info }: Pick<Call, 'info'>, name: string | undefined): void {
  if (!name) {
    const what = `the name of the object (${info.name} based on URL) was undeterminable`;
    throw errors.badRequest(`${what}: name must be provided`);
  }
  if (name === info.name) return;
  const what = `the name of the object (${name}) does not match the name on the URL (${info.name})`;
  throw errors.badRequest(what);
}

/**
 * If an update omits the resourceVersion or sets it to 0, fills in the stored one. If the kind does not allow
 * such unconditional updates, throws 422.
 */
export function settleVersion({ resource, info }: Call, { metadata }: KubeObject, old: KubeObject): void {
  if (metadata.resourceVersion && metadata.resourceVersion !== '0') return;
  if (!allowsUnconditionalUpdate(resource)) {
    const detail = 'must be specified for an update';
    throw errors.invalid(resource, info.name, [invalid('metadata.resourceVersion', 0, detail)]);
  }
  metadata.resourceVersion = old.metadata.resourceVersion;
}

/**
 * Throws ApiError 422 if an update sets or changes the deletion timestamp or grace period. Omitting them
 * changes nothing.
 */
export function refuseDeletionMarks(
  { resource, info }: Call,
  { metadata }: KubeObject,
  old: KubeObject,
): void {
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata;
  const problems: FieldError[] = [];
  const refuse = (field: string) => problems.push(invalid(`metadata.${field}`, null, 'field is immutable'));
  if (deletionTimestamp && old.metadata.deletionTimestamp === undefined) refuse('deletionTimestamp');
  if (
    (deletionGracePeriodSeconds ?? old.metadata.deletionGracePeriodSeconds) !==
    old.metadata.deletionGracePeriodSeconds
  )
    refuse('deletionGracePeriodSeconds');
  if (problems.length > 0) throw errors.invalid(resource, info.name, problems);
}

/** Returns the error message for an update that specifies a uid when the object no longer exists. */
export function noSuchUid(uid: string): string {
  return `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
}
