import type { ObjectMeta, StorageClass } from '../generated/types.ts';
import type { DeepReadonly } from './deep-readonly.ts';

/** The deprecated way to name the StorageClass of a claim or a volume. */
export const STORAGE_CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

type ClaimOrVolume = DeepReadonly<{
  metadata: Pick<ObjectMeta, 'annotations'>;
  spec?: { storageClassName?: string | undefined } | undefined;
}>;

/** Returns the class name, or '' for none. The annotation takes precedence over `storageClassName`. */
export function storageClassOf({ metadata, spec }: ClaimOrVolume): string {
  return metadata.annotations?.[STORAGE_CLASS_ANNOTATION] ?? spec?.storageClassName ?? '';
}

/** Whether the claim leaves its class unset. An empty name does not count, because it requests no class. */
export function wantsDefaultClass({ metadata, spec }: ClaimOrVolume): boolean {
  return (metadata.annotations?.[STORAGE_CLASS_ANNOTATION] ?? spec?.storageClassName) === undefined;
}

/** Whether the class may provision volumes for a node with these labels. */
export function allowsTopology(
  { allowedTopologies: terms = [] }: DeepReadonly<StorageClass>,
  labels: Readonly<Record<string, string>> = {},
): boolean {
  return (
    terms.length === 0 ||
    terms.some(({ matchLabelExpressions = [] }) =>
      matchLabelExpressions.every(({ key, values }) => values.includes(labels[key] ?? '')),
    )
  );
}

/** The annotations that mark a StorageClass as the default. Older charts still use the second one. */
const DEFAULT_MARKS = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

type Class = DeepReadonly<{ metadata: Pick<ObjectMeta, 'name' | 'annotations' | 'creationTimestamp'> }>;

export function isDefaultClass({ metadata }: Class, marks: readonly string[] = DEFAULT_MARKS): boolean {
  return marks.some((mark) => metadata.annotations?.[mark] === 'true');
}

/**
 * Returns the name of the default class. If there are several, the newest wins, with ties broken by name.
 * `marks` are the annotations for a kind of class other than StorageClass.
 */
export function defaultClassName(classes: readonly Class[], marks?: readonly string[]): string | undefined {
  return classes
    .filter((one) => isDefaultClass(one, marks))
    .map(({ metadata }) => metadata)
    .toSorted(
      (a, b) =>
        Date.parse(b.creationTimestamp ?? '') - Date.parse(a.creationTimestamp ?? '') ||
        (a.name < b.name ? -1 : 1),
    )[0]?.name;
}
