/**
 * Supports migrating from client-side to server-side apply. Client-side `kubectl apply` records the applied
 * fields in the last-applied-configuration annotation. The first `kubectl apply --server-side` may change
 * those fields without a conflict. Server-side apply also updates the annotation, so that both methods keep
 * working.
 */
import { attempt } from '@kubelab/component-base';
import type { KubeObject } from '../meta.ts';
import type { ServedResource } from '../scheme.ts';
import { conform, isObject } from '../schema/index.ts';
import { difference, emptySet, type FieldSet, union } from './field-set.ts';
import { compare, fieldsOf } from './ownership.ts';

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
/** The last-applied-configuration annotation is only handled for requests from this field manager. */
const KUBECTL = 'kubectl';

/** Returns the fields that client-side apply set and that have not changed since. */
export function appliedByClient(resource: ServedResource, live: KubeObject, manager: string): FieldSet {
  const text = live.metadata.annotations?.[LAST_APPLIED];
  const applied = manager === KUBECTL && text ? read(resource, text) : undefined;
  if (applied === undefined) return emptySet();
  const { changed, removed } = compare(resource.schema, applied, live);
  return difference(fieldsOf(resource.schema, applied), union(changed, removed));
}

function read(resource: ServedResource, text: string): object | undefined {
  // Any client can write annotations, so an invalid one is ignored.
  const value = attempt<unknown>(() => JSON.parse(text));
  if (!isObject(value) || value['apiVersion'] !== resource.apiVersion) return undefined;
  return attempt(() => conform(resource.schema, value)) === undefined ? undefined : value;
}

/**
 * If the object has a last-applied-configuration annotation and the manager is kubectl, updates the
 * annotation in place from `patch`.
 */
export function updateLastApplied(object: KubeObject, patch: KubeObject, manager: string): void {
  const { annotations } = object.metadata;
  if (manager !== KUBECTL || !annotations?.[LAST_APPLIED]) return;
  const { [LAST_APPLIED]: _, ...others } = patch.metadata.annotations ?? {};
  const { annotations: __, ...metadata } = patch.metadata;
  const kept = Object.keys(others).length === 0 ? {} : { annotations: others };
  const applied = { ...patch, metadata: { ...metadata, ...kept } };
  annotations[LAST_APPLIED] = `${JSON.stringify(applied)}\n`;
}
