import type { KubeObject } from '@kubelab/api';
import { applyDefaults, conformObject } from '@kubelab/api/server';
import type { Attributes } from './plugin.ts';

/** Applies the result of a webhook or policy to the object in place, in the canonical form of its kind and with defaults. */
export function changeTo({ object, resource, subresource }: Attributes, patched: KubeObject): void {
  if (object === undefined) return;
  const view = resource.subresources.find(({ name }) => name === subresource);
  const isOwnKind = view?.schema === undefined || view.schema === resource.schema;
  const shaped = isOwnKind ? conformObject(resource, patched).object : patched;
  if (isOwnKind) applyDefaults(resource, shaped);
  for (const key of Object.keys(object)) delete (object as unknown as Record<string, unknown>)[key];
  Object.assign(object, shaped);
}
