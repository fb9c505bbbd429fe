/**
 * Webhooks see `metadata.managedFields` and may change them, although the server keeps them separate from the
 * object during a write.
 */
import { type KubeObject, semanticEqual } from '@kubelab/api';
import { areSoundEntries, isObject } from '@kubelab/api/server';
import type { Attributes } from '../../contracts/admission.ts';
import { withManagedFields } from '../../registry/ownership.ts';

const INVALID =
  '.metadata.managedFields was in an invalid state after admission; ' +
  'this could be caused by an outdated mutating admission controller; ' +
  'please fix your requests: an entry is incomplete or malformed';

/**
 * Returns the object as a webhook sees it. A body of another kind, such as a Scale, has no managed fields.
 */
export function wholeObject({ object, resource, owners }: Attributes): KubeObject | undefined {
  return object?.kind === resource.kind ? withManagedFields(object, owners?.entries()) : object;
}

/**
 * Removes the managed fields from a webhook's result, and keeps them for the write unless they are invalid.
 */
export function takeBackManagedFields(
  { owners, resource, warn }: Attributes,
  patched: KubeObject,
): KubeObject {
  if (owners === undefined || patched.kind !== resource.kind) return patched;
  const { managedFields = [], ...metadata } = patched.metadata ?? {};
  if (!semanticEqual(managedFields, owners.entries() ?? [])) {
    const isList = Array.isArray(managedFields) && managedFields.every(isObject);
    if (isList && (managedFields.length === 0 || areSoundEntries(managedFields)))
      owners.replace(managedFields);
    else warn(INVALID);
  }
  return { ...patched, metadata };
}
