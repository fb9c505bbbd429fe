/**
 * Supports `matchPolicy: Equivalent` by converting a write to another version or group of the same resource.
 */
import type { KubeObject } from '@kubelab/api';
import { applyDefaults, conformObject, type ServedResource } from '@kubelab/api/server';
import { oncePer } from '@kubelab/component-base';
import type { Attributes } from '../contracts/admission.ts';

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

/**
 * Replaces the object in the original request with `patched`, converted back to that request's API version.
 */
export async function changeThrough(view: Attributes, patched: KubeObject): Promise<void> {
  const { requested } = view;
  if (requested === undefined) return changeTo(view, patched);
  changeTo(requested, (await converted(view, patched, requested.resource)) ?? patched);
}

/**
 * Converts an object to the version `to`. Subresource bodies such as Scale are returned unchanged, because
 * they are the same in every version.
 */
async function converted(
  attributes: Attributes,
  object: KubeObject | undefined,
  to: ServedResource,
): Promise<KubeObject | undefined> {
  const from = attributes.resource;
  if (object === undefined || !hasOwnKind(attributes)) return object;
  const copy = structuredClone(object);
  const stored = from.conversion === undefined ? copy : await from.conversion.toStored(copy);
  return to.conversion === undefined ? stored : (await to.conversion.fromStored([stored]))[0];
}

/**
 * Canonicalizes the object that a webhook or policy returned and applies defaults. Then overwrites the
 * request's object with it, in place.
 */
function changeTo(attributes: Attributes, patched: KubeObject): void {
  const { object, resource } = attributes;
  if (object === undefined) return;
  const shaped = hasOwnKind(attributes) ? conformObject(resource, patched).object : patched;
  if (hasOwnKind(attributes)) applyDefaults(resource, shaped);
  for (const key of Object.keys(object)) delete (object as unknown as Record<string, unknown>)[key];
  Object.assign(object, shaped);
}

/**
 * Whether the request's body is an object of the resource's kind, as opposed to a Scale or the options of a
 * connection.
 */
function hasOwnKind({ resource, subresource, operation }: Attributes): boolean {
  const view = resource.subresources.find(({ name }) => name === subresource);
  return operation !== 'CONNECT' && (view === undefined || view.schema === resource.schema);
}
