import { CLIENT_METADATA } from '../../kind-rules.ts';
import type { KubeObject } from '../../meta.ts';

/** Replaces all fields of `object` by those of `source`. */
export function replaceAll(object: KubeObject, source: object): void {
  for (const key of Object.keys(object))
    if (!(key in source)) delete (object as unknown as Record<string, unknown>)[key];
  Object.assign(object, source);
}

/**
 * Whether the subresource only reports an object's state. Such subresources never change the desired state.
 */
export function isReport(subresource: string | undefined): subresource is 'status' | 'approval' {
  return subresource === 'status' || subresource === 'approval';
}

/**
 * Discards the client's changes to the metadata. As in upstream, the client is still recorded as the field
 * manager of the fields that it tried to change. To prevent that too, use `statusIgnores`.
 */
export function keepMetadata({ metadata }: KubeObject, old: KubeObject): void {
  for (const field of CLIENT_METADATA) Object.assign(metadata, { [field]: old.metadata[field] });
}
