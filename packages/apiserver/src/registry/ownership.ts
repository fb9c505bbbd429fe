/**
 * Tracks field ownership during a write. While a write is processed, `metadata.managedFields` is kept
 * separate from the object.
 */
import type { KubeObject } from '@kubelab/api';
import { type ApplyOptions, areSoundEntries, type ServedResource, trackUpdate } from '@kubelab/api/server';
import { type Clock, rfc3339 } from '@kubelab/component-base';
import type { CacheEntry } from '../cache/entry.ts';
import type { Attributes } from '../contracts/admission.ts';
import { StoreError } from '../store/store.ts';
import { fieldManagerOf } from './body.ts';
import type { Call } from './call.ts';

export type ManagedFields = KubeObject['metadata']['managedFields'];

/** Removes the managed fields from an object and returns them. */
export function takeManagedFields(object: KubeObject): ManagedFields {
  const { managedFields } = object.metadata;
  delete object.metadata.managedFields;
  return managedFields;
}

/**
 * Returns a shallow copy of the object with these managed fields. Pass `undefined` to retain the stored
 * managed fields.
 */
export function withManagedFields(object: KubeObject, managedFields: ManagedFields): KubeObject {
  if (managedFields === undefined) return object;
  return { ...object, metadata: { ...object.metadata, managedFields } };
}

/**
 * Lets admission read and replace a write's managed fields. `found` is undefined if those of `current` stay
 * as they are. The returned function gives the result in the same form.
 */
export function exposeManagedFields(
  attributes: Attributes,
  found: ManagedFields,
  current?: CacheEntry,
): () => ManagedFields {
  let managers = found;
  attributes.owners = {
    entries: () => managers ?? current?.owners(),
    replace: (entries) => {
      managers = entries ?? [];
    },
  };
  return () => managers;
}

export function trackingOf(call: Call, clock: Clock): Omit<ApplyOptions, 'force'> {
  const subresource = call.subresource?.name ?? '';
  return { manager: fieldManagerOf(call), subresource, nowText: rfc3339(clock.now()) };
}

/**
 * Computes the managed fields for an update from `current` to `object`, before admission and strategies run.
 * Returns undefined if the managed fields are unchanged.
 *
 * `sent` is the `managedFields` list in the request. A valid list replaces the stored one, which is how
 * kubectl migrates to server-side apply. An empty list resets the managed fields. Any other value is ignored.
 */
export function ownersAfterUpdate(
  resource: ServedResource,
  object: KubeObject,
  current: CacheEntry,
  { sent, tracking }: { readonly sent: ManagedFields; readonly tracking: Omit<ApplyOptions, 'force'> },
): ManagedFields {
  const isMain = tracking.subresource === '';
  if (isMain && isReset(sent)) return [];
  const hasManagedFields = isMain && areSoundEntries(sent);
  if (!hasManagedFields && current.managedFields === undefined) return undefined;
  const base = hasManagedFields ? sent : current.owners();
  const live = withManagedFields(current.object, base);
  return trackUpdate(resource, live, object, tracking).metadata.managedFields;
}

/** Whether etcd rejected a write for its size. The object may still fit without its managed fields. */
export function isTooLarge(error: unknown): boolean {
  return error instanceof StoreError && /request is too large|larger than max/.test(error.message);
}

function isReset(sent: ManagedFields): boolean {
  return sent !== undefined && sent.length <= 1 && sent.every((entry) => Object.keys(entry).length === 0);
}
