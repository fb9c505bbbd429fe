/** Converts `metadata.managedFields` between its stored form and field sets. */
import { compareText } from '@kubelab/component-base/text';
import type { ManagedFieldsEntry } from '../generated/types.ts';
import {
  difference,
  emptySet,
  type FieldSet,
  fromFieldsV1,
  holds,
  isEmpty,
  overlaps,
  toFieldsV1,
  union,
} from './field-set.ts';
import type { Comparison } from './ownership.ts';

/** A field manager and the fields that it owns. */
export interface Owner {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly subresource: string;
  readonly apiVersion: string;
  /** RFC 3339. */
  readonly time: string | undefined;
  readonly fields: FieldSet;
}

export type OwnerName = Pick<Owner, 'manager' | 'operation' | 'subresource' | 'apiVersion'>;

/**
 * Reports whether two entries belong to the same manager. For Update operations, each API version counts as a
 * separate manager; for Apply, the version is ignored.
 */
export function isSameOwner(a: OwnerName, b: OwnerName): boolean {
  return (
    a.manager === b.manager &&
    a.operation === b.operation &&
    a.subresource === b.subresource &&
    (a.operation === 'Apply' || a.apiVersion === b.apiVersion)
  );
}

/** If several entries have the same name, only the last one counts. */
function withoutRepeats(entries: readonly ManagedFieldsEntry[]): ManagedFieldsEntry[] {
  const byName = new Map<string, ManagedFieldsEntry>();
  for (const entry of entries) {
    const { manager, operation, subresource, apiVersion } = nameOf(entry);
    byName.set(JSON.stringify([manager, subresource, operation === 'Update' && apiVersion]), entry);
  }
  return [...byName.values()];
}

export function readOwners(entries: readonly ManagedFieldsEntry[] | undefined): Owner[] {
  return withoutRepeats(entries ?? []).map((entry) => ({
    ...nameOf(entry),
    time: entry.time,
    fields: entry.fieldsV1 === undefined ? emptySet() : fromFieldsV1(entry.fieldsV1),
  }));
}

function nameOf(entry: ManagedFieldsEntry): OwnerName {
  return {
    manager: entry.manager ?? '',
    operation: entry.operation === 'Apply' ? 'Apply' : 'Update',
    subresource: entry.subresource ?? '',
    apiVersion: entry.apiVersion ?? '',
  };
}

/** Converts owners to sorted `managedFields` entries, dropping managers that own no fields. */
export function writeOwners(owners: readonly Owner[]): ManagedFieldsEntry[] {
  return inOrder(owners.filter((owner) => !isEmpty(owner.fields)).map(entryOf));
}

function entryOf({ fields, ...owner }: Owner): ManagedFieldsEntry {
  return entryWith(toFieldsV1(fields), owner);
}

export function entryWith(
  fieldsV1: Record<string, unknown>,
  { manager, operation, subresource, apiVersion, time }: Omit<Owner, 'fields'>,
): ManagedFieldsEntry {
  return {
    manager,
    operation,
    apiVersion,
    ...(time === undefined ? {} : { time }),
    fieldsType: 'FieldsV1',
    fieldsV1,
    ...(subresource === '' ? {} : { subresource }),
  };
}

/** Sorts Apply entries first, then by time and manager name. */
function inOrder(entries: ManagedFieldsEntry[]): ManagedFieldsEntry[] {
  return entries.sort(
    (a, b) =>
      compareText(a.operation, b.operation) ||
      compareText(a.time, b.time) ||
      compareText(a.manager, b.manager) ||
      compareText(a.apiVersion, b.apiVersion) ||
      compareText(a.subresource, b.subresource),
  );
}

/**
 * Reports whether the `managedFields` entries that a client sent are valid. Invalid entries are not stored.
 */
export function areSoundEntries(entries: readonly ManagedFieldsEntry[] | undefined): boolean {
  return (
    Array.isArray(entries) &&
    entries.length > 0 &&
    entries.every(
      ({ operation, apiVersion, fieldsType, fieldsV1 }) =>
        (operation === 'Apply' || operation === 'Update') &&
        Boolean(apiVersion) &&
        fieldsType === 'FieldsV1' &&
        (fieldsV1 === undefined || (typeof fieldsV1 === 'object' && fieldsV1 !== null)),
    )
  );
}

/** If there are more Update entries than this, the oldest are merged into one. */
const UPDATERS_MAX = 10;
const OLD_UPDATERS = 'ancient-changes';

/**
 * Returns the entries after an update by `me`: `me` now owns the changed fields, and removed fields have no
 * owner. Other entries are returned unchanged.
 */
export function recordUpdate(
  entries: readonly ManagedFieldsEntry[],
  { changed, removed }: Comparison,
  me: OwnerName & { readonly time: string },
): ManagedFieldsEntry[] {
  const taken = union(changed, removed);
  const left: ManagedFieldsEntry[] = [];
  let mine: ManagedFieldsEntry | undefined;
  for (const entry of withoutRepeats(entries)) {
    if (Object.keys(entry.fieldsV1 ?? {}).length === 0) continue;
    if (isSameOwner(nameOf(entry), me)) mine = entry;
    else if (!overlaps(entry.fieldsV1, taken)) left.push(entry);
    else {
      const fields = difference(fromFieldsV1(entry.fieldsV1), taken);
      if (!isEmpty(fields)) left.push({ ...entry, fieldsV1: toFieldsV1(fields) });
    }
  }
  const own = recordOwn(mine, { changed, removed }, me);
  return inOrder(capUpdaters(own === undefined ? left : [...left, own]));
}

function recordOwn(
  mine: ManagedFieldsEntry | undefined,
  { changed, removed }: Comparison,
  me: OwnerName & { readonly time: string },
): ManagedFieldsEntry | undefined {
  const isSame = mine !== undefined && !overlaps(mine.fieldsV1, removed) && holds(mine.fieldsV1, changed);
  if (isSame) return isEmpty(changed) ? mine : { ...mine, time: me.time };
  const fields = union(difference(fromFieldsV1(mine?.fieldsV1), removed), changed);
  if (isEmpty(fields)) return undefined;
  return entryOf({ ...me, time: isEmpty(changed) ? (mine?.time ?? me.time) : me.time, fields });
}

/** If there are too many Update entries, merges the oldest ones of each API version. */
function capUpdaters(entries: ManagedFieldsEntry[]): ManagedFieldsEntry[] {
  const updaters = entries.filter(({ operation }) => operation === 'Update');
  const surplus = updaters.length - UPDATERS_MAX;
  if (surplus <= 0) return entries;
  const oldest = inOrder([...updaters]).slice(0, surplus + 1);
  const merged = [...Map.groupBy(oldest, ({ apiVersion }) => apiVersion ?? '')].map(([apiVersion, group]) => {
    const [first] = group;
    if (group.length === 1 && first !== undefined) return first;
    const fields = group.map(({ fieldsV1 }) => fromFieldsV1(fieldsV1)).reduce(union);
    const time = group.at(-1)?.time;
    return entryOf({ manager: OLD_UPDATERS, operation: 'Update', subresource: '', apiVersion, time, fields });
  });
  return [...entries.filter((entry) => !oldest.includes(entry)), ...merged];
}

/** Whether two lists of managed fields entries are equal except for their timestamps. */
export function sameButForTimes(
  a: readonly ManagedFieldsEntry[] | undefined,
  b: readonly ManagedFieldsEntry[] | undefined,
): boolean {
  const timeless = (entries: readonly ManagedFieldsEntry[] | undefined) =>
    JSON.stringify((entries ?? []).map(({ time: _, ...entry }) => entry));
  return timeless(a) === timeless(b);
}
