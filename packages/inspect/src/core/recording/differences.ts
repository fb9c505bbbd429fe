/** Determines which fields a write changed in an object, and which field manager made the write. */
import type { ManagedFieldsEntry } from '@kubelab/api';
import { fieldOf, type Fields, isFields, keysOfBoth } from './delta.ts';
import type { RecordedObject } from './format.ts';

export interface Difference {
  /** Field names, with the names of list items in brackets: `status`, `conditions`, `[Ready]`. */
  readonly path: readonly string[];
  /** `before` is undefined if the field was added, and `after` is undefined if it was removed. */
  readonly before: unknown;
  readonly after: unknown;
}

export function differences(before: unknown, after: unknown, path: readonly string[] = []): Difference[] {
  if (before === after || path.join('.') === 'metadata.managedFields') return [];
  if (Array.isArray(before) && Array.isArray(after)) return differences(byName(before), byName(after), path);
  const keys = keysOfBoth(before, after);
  if (keys === undefined) return [{ path, before, after }];
  return keys.flatMap((key) => differences(fieldOf(before, key), fieldOf(after, key), [...path, key]));
}

/**
 * Keys a list's items by name, so that conditions, containers and endpoints can be compared even if they were
 * reordered.
 */
function byName(list: readonly unknown[]): Fields {
  const names = list.map(
    (item) => fieldOf(item, 'name') ?? fieldOf(item, 'type') ?? fieldOf(fieldOf(item, 'targetRef'), 'name'),
  );
  const isNamed = names.every((name) => typeof name === 'string') && new Set(names).size === names.length;
  return Object.fromEntries(list.map((item, index) => [`[${isNamed ? names[index] : index}]`, item]));
}

/** `status.conditions[Ready].status` */
export function pathText(path: readonly string[]): string {
  return path.join('.').replaceAll('.[', '[');
}

const ENTRY_AGE_MS_MAX = 3000;

/**
 * Returns the field manager that made the write, which is normally the one whose `managedFields` timestamp
 * changed. These timestamps have a resolution of one second, so another write within the same second may
 * leave them unchanged. In that case, returns a manager that owns a changed field.
 *
 * Returns undefined for deletions, bindings and lab resets.
 */
export function managerOf(
  before: RecordedObject | undefined,
  after: RecordedObject | undefined,
  timeMs: number,
): string | undefined {
  const managersOf = (object?: RecordedObject) =>
    (fieldOf(object?.metadata, 'managedFields') ?? []) as readonly ManagedFieldsEntry[];
  const isKnown = ({ manager, subresource, time }: ManagedFieldsEntry) =>
    managersOf(before).some(
      (old) => old.manager === manager && old.subresource === subresource && old.time === time,
    );
  const renewed = managersOf(after).filter((entry) => !isKnown(entry));
  const changed = differences(before, after).filter((difference) => difference.after !== undefined);
  const owners = managersOf(after).filter(({ fieldsV1 }) => changed.some(({ path }) => owns(fieldsV1, path)));
  const found = renewed.length > 0 ? renewed : owners;
  const newest = found.toSorted((a, b) => (a.time ?? '').localeCompare(b.time ?? '')).at(-1);
  return timeMs - Date.parse(newest?.time ?? '') < ENTRY_AGE_MS_MAX ? newest?.manager : undefined;
}

/**
 * Whether a `managedFields` entry owns the field at this path. The keys of list items are not known here, so
 * any item matches.
 */
function owns(fields: unknown, [step, ...rest]: Difference['path']): boolean {
  if (!isFields(fields)) return false;
  if (step === undefined || Object.keys(fields).length === 0) return true;
  if (!step.startsWith('[')) return owns(fieldOf(fields, `f:${step}`), rest);
  return Object.entries(fields).some(([key, inner]) => key !== '.' && owns(inner, rest));
}
