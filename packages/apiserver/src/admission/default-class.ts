import type { KubeObject } from '@kubelab/api';
import type { Lookup } from '../objects/lookup.ts';

export interface DefaultClassDeps {
  readonly lookup: Lookup;
  /** Waits for the cache to catch up with etcd, because the class may have just been created through another API server. */
  readonly upToDate: () => Promise<void>;
}

/**
 * Returns the name of the class that one of these annotations marks as the default. If there are several, the newest wins, with ties broken
 * by name.
 */
export function defaultClassName(
  classes: readonly KubeObject[],
  marks: readonly string[],
): string | undefined {
  return classes
    .map(({ metadata }) => metadata)
    .filter(({ annotations }) => marks.some((mark) => annotations?.[mark] === 'true'))
    .toSorted(
      (a, b) =>
        Date.parse(b.creationTimestamp ?? '') - Date.parse(a.creationTimestamp ?? '') ||
        (a.name < b.name ? -1 : 1),
    )[0]?.name;
}
