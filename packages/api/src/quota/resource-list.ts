import { ownValue } from '../helpers/own-value.ts';
import { addQuantities, compareQuantities, parseQuantity, subtractQuantities } from '../quantity.ts';

/** Resource name → quantity, like `status.used` of a ResourceQuota. */
export type ResourceList = Readonly<Record<string, string | number>>;
export type MutableResourceList = Record<string, string>;

export function addLists(a: ResourceList | undefined, b: ResourceList | undefined): MutableResourceList {
  const sum: MutableResourceList = {};
  for (const [name, quantity] of Object.entries(a ?? {})) sum[name] = String(quantity);
  for (const [name, quantity] of Object.entries(b ?? {})) {
    const before = ownValue(sum, name);
    sum[name] = before === undefined ? String(quantity) : addQuantities(before, quantity);
  }
  return sum;
}

/** Merges two resource lists, taking the larger quantity for each resource. */
export function maxOfLists(a: ResourceList | undefined, b: ResourceList | undefined): MutableResourceList {
  const highest: MutableResourceList = {};
  for (const [name, quantity] of Object.entries({ ...b, ...a })) {
    const other = ownValue(b, name);
    highest[name] = String(other !== undefined && compareQuantities(other, quantity) > 0 ? other : quantity);
  }
  return highest;
}

/**
 * Returns the increase from `before` to `now` for each resource. Resources that did not increase are omitted.
 */
export function growth(now: ResourceList, before: ResourceList): MutableResourceList {
  const more: MutableResourceList = {};
  for (const [name, quantity] of Object.entries(now)) {
    const rest = subtractQuantities(quantity, ownValue(before, name) ?? '0');
    if (parseQuantity(rest).nanos > 0n) more[name] = rest;
  }
  return more;
}

/** Returns a copy of the list that contains only the given resource names. */
export function maskList(list: ResourceList | undefined, names: Iterable<string>): MutableResourceList {
  const wanted = new Set(names);
  const kept: MutableResourceList = {};
  for (const [name, quantity] of Object.entries(list ?? {}))
    if (wanted.has(name)) kept[name] = String(quantity);
  return kept;
}

/** Formats a list for error messages: `cpu=1,memory=2Gi`, sorted. */
export function resourceListText(list: ResourceList): string {
  return Object.keys(list)
    .toSorted()
    .map((name) => `${name}=${list[name]}`)
    .join(',');
}
