/** Supports `matchPolicy: Equivalent` by converting a write to another version or group of the same resource. */
import type { KubeObject } from '@kubelab/api';
import { applyDefaults, conformObject, type ServedResource } from '@kubelab/api/server';
import { oncePer } from '@kubelab/component-base';
import type { Attributes } from './plugin.ts';

/** Resources with the same storage prefix are versions of each other. */
const byStoragePrefix = oncePer((kinds: readonly ServedResource[]) => {
  const stored = kinds.filter(({ isStored }) => isStored);
  return Map.groupBy(stored, ({ storagePrefix }) => storagePrefix);
});

/** Returns the other served versions of the resource. */
export function equivalentsOf(
  resource: ServedResource,
  kinds: readonly ServedResource[],
): readonly ServedResource[] {
  const all = byStoragePrefix(kinds).get(resource.storagePrefix) ?? [];
  return all.length < 2 ? [] : all.filter((one) => one.apiVersion !== resource.apiVersion);
}

export async function viewAs(attributes: Attributes, resource: ServedResource): Promise<Attributes> {
  if (resource === attributes.resource) return attributes;
  const [object, old] = await Promise.all([
    converted(attributes, attributes.object, resource),
    converted(attributes, attributes.old, resource),
  ]);
  return { ...attributes, resource, object, old, requested: attributes };
}

/** Replaces the object in the original request with `patched`, converted back to that request's API version. */
export async function changeThrough(view: Attributes, patched: KubeObject): Promise<void> {
  const { requested } = view;
  if (requested === undefined) return changeTo(view, patched);
  changeTo(requested, (await converted(view, patched, requested.resource)) ?? patched);
}

/**
 * Converts an object to the version `to`. Subresource bodies such as Scale are returned unchanged, because they are the same in every
 * version.
 */
async function converted(
  { resource: from, subresource, operation }: Attributes,
  object: KubeObject | undefined,
  to: ServedResource,
): Promise<KubeObject | undefined> {
  const view = from.subresources.find(({ name }) => name === subresource);
  const isOwnKind = operation !== 'CONNECT' && (view === undefined || view.schema === from.schema);
  if (object === undefined || !isOwnKind) return object;
  const copy = structuredClone(object);
  const stored = from.conversion === undefined ? copy : await from.conversion.toStored(copy);
  return to.conversion === undefined ? stored : (await to.conversion.fromStored([stored]))[0];
}

/**
 * Canonicalizes the object that a webhook or policy returned and applies defaults. Then overwrites the request's object with it, in place.
 */
function changeTo({ object, resource, subresource }: Attributes, patched: KubeObject): void {
  if (object === undefined) return;
  const view = resource.subresources.find(({ name }) => name === subresource);
  const isOwnKind = view?.schema === undefined || view.schema === resource.schema;
  const shaped = isOwnKind ? conformObject(resource, patched).object : patched;
  if (isOwnKind) applyDefaults(resource, shaped);
  for (const key of Object.keys(object)) delete (object as unknown as Record<string, unknown>)[key];
  Object.assign(object, shaped);
}
