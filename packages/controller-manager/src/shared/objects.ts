import type { DeepReadonly, ObjectRef } from '@kubelab/client';
import type { ObjectMeta } from '@kubelab/api';
import { compareText } from '@kubelab/component-base/text';

/** An object from an informer cache. It is shared by all readers, so it is deeply read-only. */
export type Cached<T> = DeepReadonly<T>;

/** The fields that identify an object. */
export type Named = { readonly metadata: Pick<Cached<ObjectMeta>, 'name' | 'namespace'> };

/** Returns a mutable copy of a cached object. */
export function copyOf<T>(value: Cached<T>): T {
  return structuredClone(value) as T;
}

export function refOf({ metadata }: Named): ObjectRef {
  return { name: metadata.name, namespace: metadata.namespace };
}

/** Converts an API timestamp to milliseconds since the epoch. Returns 0 if the timestamp is missing. */
export function timeMs(text: string | undefined): number {
  return text === undefined ? 0 : Date.parse(text);
}

/** Sorts objects oldest first. Ties are broken by name, so that every pass sees the same order. */
export function byCreation(
  a: { readonly metadata: Cached<ObjectMeta> },
  b: { readonly metadata: Cached<ObjectMeta> },
): number {
  return (
    timeMs(a.metadata.creationTimestamp) - timeMs(b.metadata.creationTimestamp) ||
    compareText(a.metadata.name, b.metadata.name)
  );
}

export function sum<T>(items: readonly T[], of: (item: T) => number): number {
  return items.reduce((total, item) => total + of(item), 0);
}

/**
 * Returns the existing conditions of a status, including those of other writers, so that the next status can
 * keep them.
 */
export function conditionsOf<C>(owner: {
  readonly status?: { readonly conditions?: readonly Cached<C>[] | undefined } | undefined;
}): { conditions?: C[] } {
  const { conditions } = owner.status ?? {};
  return conditions === undefined ? {} : { conditions: conditions.map((condition) => copyOf<C>(condition)) };
}

/** Removes counts of zero, because upstream omits them. */
export function withoutZeros<T extends Record<string, number>>(counts: T): Partial<T> {
  return Object.fromEntries(Object.entries(counts).filter(([, count]) => count !== 0)) as Partial<T>;
}

const NAME_LENGTH_MAX = 253;

/** Returns the name for one revision of a workload. A long name is shortened to make room for the hash. */
export function revisionName(workload: string, hash: string): string {
  return `${workload.slice(0, NAME_LENGTH_MAX - hash.length - 1).replace(/\.$/, '')}-${hash}`;
}
