import { IMAGE_PULLS_ANNOTATION } from '@kubelab/api/image-pulls';
import { differences } from '@kubelab/inspect/differences';
import { keyOf, type Meta } from '@kubelab/inspect/objects';

/** How an object differs between two points in time. */
export interface Change {
  readonly what: 'added' | 'removed' | 'changed';
  readonly metadata: Meta;
  /** Paths of the fields that differ; empty for an object that was added or removed. */
  readonly fields: readonly string[];
}

interface Comparable {
  readonly metadata: Meta;
}

const FIELDS_MAX = 6;
/** Fields that change with every write and are of no interest to users. */
const IGNORED_FIELDS = new Set([
  'resourceVersion',
  'managedFields',
  'generation',
  'observedGeneration',
  IMAGE_PULLS_ANNOTATION,
]);

export function changesBetween(before: readonly Comparable[], after: readonly Comparable[]): Change[] {
  const old = new Map(before.map((object) => [keyOf(object), object]));
  const now = new Set(after.map(keyOf));
  const changes: Change[] = before
    .filter((object) => !now.has(keyOf(object)))
    .map(({ metadata }) => ({ what: 'removed', metadata, fields: [] }));
  for (const object of after) {
    const earlier = old.get(keyOf(object));
    if (earlier === undefined) changes.push({ what: 'added', metadata: object.metadata, fields: [] });
    else if (earlier.metadata.resourceVersion !== object.metadata.resourceVersion) {
      const fields = differingFields(earlier, object);
      if (fields.length > 0) changes.push({ what: 'changed', metadata: object.metadata, fields });
    }
  }
  return changes;
}

/**
 * Returns the first few field paths at which two values differ. Paths are cut off at the first list index to
 * keep them short.
 */
export function differingFields(a: unknown, b: unknown): string[] {
  const paths = differences(a, b).flatMap(({ path }) => {
    const end = path.findIndex((step) => step.startsWith('['));
    const fields = end < 0 ? path : path.slice(0, end);
    return fields.some((field) => IGNORED_FIELDS.has(field)) ? [] : [fields.join('.')];
  });
  const all = [...new Set(paths)];
  return all.length > FIELDS_MAX ? [...all.slice(0, FIELDS_MAX), `and ${all.length - FIELDS_MAX} more`] : all;
}
