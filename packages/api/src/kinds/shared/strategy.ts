import type { KubeObject } from '../../meta.ts';

export type Fields = Record<string, unknown>;

/** Replaces all fields of `object` by those of `source`. */
export function replaceAll(object: KubeObject, source: object): void {
  for (const key of Object.keys(object)) if (!(key in source)) delete (object as unknown as Fields)[key];
  Object.assign(object, source);
}
