import type { KubeObject } from '../../meta.ts';

export const ORPHAN_FINALIZER = 'orphan';
export const FOREGROUND_FINALIZER = 'foregroundDeletion';

/**
 * Adds or removes the `orphan` and `foregroundDeletion` finalizers, preserving the order of the remaining
 * finalizers.
 */
export function withPolicy(
  finalizers: readonly string[],
  { orphans, foreground }: { readonly orphans: boolean; readonly foreground: boolean },
): string[] {
  const wanted = new Map([
    [ORPHAN_FINALIZER, orphans],
    [FOREGROUND_FINALIZER, foreground],
  ]);
  const added = [...wanted.keys()].filter((name) => wanted.get(name) === true && !finalizers.includes(name));
  return [...finalizers.filter((name) => wanted.get(name) !== false), ...added];
}

export function withFinalizers(object: KubeObject, finalizers: string[]): KubeObject {
  const metadata = { ...object.metadata, finalizers };
  if (finalizers.length === 0) delete (metadata as Partial<typeof metadata>).finalizers;
  return { ...object, metadata };
}
