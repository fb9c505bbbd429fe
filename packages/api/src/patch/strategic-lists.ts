/** Merges lists in a strategic merge patch: sets of scalars, and lists of objects with a merge key. */
import { errors } from '../errors.ts';
import { isObject } from '../schema/index.ts';
import { type Fields, PATCH_DIRECTIVE, withoutDirectives } from './directives.ts';
import { unmergeablePatch } from './patch-error.ts';

/** How the elements of a list are identified and merged. */
export interface Element {
  /** The field that identifies an element, or undefined for a list of scalars. */
  readonly mergeKey: string | undefined;
  merge(original: Fields, patch: Fields): Fields;
}

/**
 * Merges a patch into a list. Elements keep their original order, except where the patch specifies a
 * different one.
 */
export function mergeList(
  original: readonly unknown[],
  patch: readonly unknown[],
  element: Element,
): unknown[] {
  const { mergeKey } = element;
  if (mergeKey === undefined) {
    if ([...original, ...patch].some((item) => typeof item === 'object')) {
      throw unmergeablePatch('cannot merge lists without merge key');
    }
    return orderBy([...new Set([...original, ...patch])], patch, original, undefined);
  }
  const { kept, wanted, replaces } = applyElementDirectives(original, patch, mergeKey);
  if (replaces) return wanted;
  const merged = [...kept];
  const at = positions(merged, (item) => (item as Fields)[mergeKey]);
  for (const item of wanted) {
    const index = at.get(item[mergeKey]);
    const match = index === undefined ? undefined : merged[index];
    if (index !== undefined && match !== undefined) merged[index] = element.merge(match, item);
    else at.set(item[mergeKey], merged.push(withoutDirectives(item) as Fields) - 1);
  }
  return orderBy(merged, wanted, original, mergeKey);
}

interface Selected {
  /** The elements of the original list that are retained. */
  readonly kept: Fields[];
  /** Elements of the patch that are not directives. */
  readonly wanted: Fields[];
  /** True if the patch contains `$patch: replace`, and so replaces the whole list. */
  readonly replaces: boolean;
}

function applyElementDirectives(
  original: readonly unknown[],
  patch: readonly unknown[],
  mergeKey: string,
): Selected {
  const gone = new Set<unknown>();
  const wanted: Fields[] = [];
  let replaces = false;
  for (const item of patch) {
    if (!isObject(item)) throw unmergeablePatch('an element of a merged list is not an object');
    const directive = item[PATCH_DIRECTIVE];
    if (directive === 'replace') replaces = true;
    else if (directive !== undefined && directive !== 'delete') {
      throw errors.badRequest(`unknown patch type: ${JSON.stringify(directive)}`);
    } else if (!Object.hasOwn(item, mergeKey)) {
      throw unmergeablePatch(`map: ${JSON.stringify(item)} does not contain declared merge key: ${mergeKey}`);
    } else if (directive === 'delete') gone.add(item[mergeKey]);
    else wanted.push(item);
  }
  const kept = original.filter(isObject).filter((item) => !gone.has(item[mergeKey]));
  return { kept, wanted, replaces };
}

/**
 * Sorts a merged list. Elements that are listed in `order` are sorted by `order`, and the unlisted ones by
 * `serverOrder`. The two groups are then interleaved: an unlisted element is placed before the first listed
 * element that follows it in `serverOrder`.
 */
export function orderBy(
  merged: readonly unknown[],
  order: readonly unknown[],
  serverOrder: readonly unknown[],
  mergeKey: string | undefined,
): unknown[] {
  const idOf = (item: unknown): unknown => (mergeKey !== undefined && isObject(item) ? item[mergeKey] : item);
  const wantedAt = positions(order, idOf);
  const serverAt = positions(serverOrder, idOf);
  const by = (at: ReadonlyMap<unknown, number>) => (a: unknown, b: unknown) =>
    (at.get(idOf(a)) ?? Infinity) - (at.get(idOf(b)) ?? Infinity) || 0;
  const named = merged.filter((item) => wantedAt.has(idOf(item))).sort(by(wantedAt));
  const others = merged.filter((item) => !wantedAt.has(idOf(item))).sort(by(serverAt));

  const result: unknown[] = [];
  let next = 0;
  for (const item of named) {
    const right = serverAt.get(idOf(item)) ?? -1;
    while (next < others.length && (serverAt.get(idOf(others[next])) ?? Infinity) < right)
      result.push(others[next++]);
    result.push(item);
  }
  return [...result, ...others.slice(next)];
}

/**
 * Returns the order of the stored list after the patch's deletions, for use with `$setElementOrder`. Elements
 * that the patch adds are appended, up to the list's original length.
 */
export function orderAfterDeletions(
  original: readonly unknown[],
  patch: readonly unknown[],
  mergeKey: string | undefined,
): readonly unknown[] {
  if (mergeKey === undefined) return original;
  const idsOf = (list: readonly unknown[]) => new Set(list.map((item) => (item as Fields)[mergeKey]));
  const isDeletion = (item: unknown) => (item as Fields)[PATCH_DIRECTIVE] === 'delete';
  const gone = idsOf(patch.filter(isDeletion));
  const known = idsOf(original);
  const added = patch.filter((item) => !isDeletion(item) && !known.has((item as Fields)[mergeKey]));
  const kept = original.filter((item) => !gone.has((item as Fields)[mergeKey]));
  return [...kept, ...added].slice(0, original.length);
}

/**
 * Whether `order` (from `$setElementOrder`) lists all elements of the patch in the same relative order. An
 * empty `order` is always valid.
 */
export function isInOrder(
  patch: readonly unknown[],
  order: readonly unknown[],
  mergeKey: string | undefined,
): boolean {
  if (order.length === 0) return true;
  const idOf = (item: unknown): unknown => (mergeKey !== undefined && isObject(item) ? item[mergeKey] : item);
  const brought = patch.filter((item) => !isObject(item) || item[PATCH_DIRECTIVE] === undefined).map(idOf);
  let next = 0;
  for (const item of order) if (next < brought.length && brought[next] === idOf(item)) next++;
  return next === brought.length;
}

function positions(list: readonly unknown[], idOf: (item: unknown) => unknown): Map<unknown, number> {
  const at = new Map<unknown, number>();
  for (const [index, item] of list.entries()) if (!at.has(idOf(item))) at.set(idOf(item), index);
  return at;
}
