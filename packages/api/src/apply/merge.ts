/**
 * The two steps of server-side apply: merge the applied fields into the live object, and remove fields that
 * are no longer applied.
 */
import { isObject, type Place } from '../schema/index.ts';
import { type FieldSet, pathText } from './field-set.ts';
import {
  declaredFields,
  definitionAt,
  elementOf,
  isAssociative,
  isGranular,
  type Part,
  partsOf,
  restOf,
} from './shape.ts';

/**
 * Merges the applied object into the live object and returns a new object, which shares values with both.
 * Applied values replace live values, and associative lists are merged element by element.
 */
export function mergeApplied<T extends object>(definitionName: string, live: object, applied: T): T {
  return mergeAt({ type: 'object', ref: definitionName }, live, applied) as T;
}

function mergeAt(place: Place, live: unknown, applied: unknown): unknown {
  const old = partsOf(place, live);
  // A null does not replace a list or map that has contents.
  if (applied === null && old !== undefined && old.size > 0) return live;
  const parts = partsOf(place, applied);
  if (parts === undefined || old === undefined) return applied;
  const merged = new Map([...old].map(([element, part]) => [element, part.value]));
  for (const [element, part] of parts) {
    const was = old.get(element);
    merged.set(element, mergeAt(part.place, was?.place === part.place ? was.value : undefined, part.value));
  }
  if (!isAssociative(place) || !Array.isArray(live)) return objectOf([...merged]);
  // Live elements that are not applied get names of their own, so that duplicates keep their positions.
  const names = live.map((item, index) => {
    const element = elementOf(place, item);
    if (parts.has(element)) return element;
    merged.set(`i:${index}`, item);
    return `i:${index}`;
  });
  return mergedOrder(names, [...parts.keys()]).map((element) => merged.get(element));
}

/**
 * Merges the order of two lists. Applied elements keep their applied order, and elements that are only in the
 * live list stay after their previous neighbours.
 */
function mergedOrder(live: readonly string[], applied: readonly string[]): string[] {
  const [isLive, isApplied] = [new Set(live), new Set(applied)];
  const shared = applied.filter((element) => isLive.has(element));
  const order = new Set<string>();
  let [liveAt, appliedAt, sharedAt] = [0, 0, 0];
  while (liveAt < live.length || appliedAt < applied.length) {
    const [left, right] = [live[liveAt], applied[appliedAt]];
    if (left !== undefined && !isApplied.has(left)) {
      order.add(left);
      liveAt++;
      continue;
    }
    // An element that is in both the live list and the applied list takes its position from the applied list.
    const isEarly = right !== undefined && left !== right && sharedAt < shared.length;
    if (left !== undefined && (order.has(left) || (isEarly && shared[sharedAt] !== left))) {
      liveAt++;
      continue;
    }
    if (right === undefined) break;
    order.add(right);
    appliedAt++;
    if (left === right) liveAt++;
    if (shared[sharedAt] === right) sharedAt++;
  }
  return [...order];
}

/**
 * Returns a copy of the object without the values that the manager applied last time (`last`) and that nobody
 * owns now (`owned`).
 *
 * A list element or map entry is removed with everything in it, including the fields that other managers
 * added (API-4).
 */
export function prune<T extends object>(
  definitionName: string,
  object: T,
  last: FieldSet,
  owned: FieldSet,
): T {
  return (pruneAt({ type: 'object', ref: definitionName }, object, last, owned, true) ?? {}) as T;
}

function pruneAt(
  place: Place,
  value: unknown,
  last: FieldSet,
  owned: FieldSet | undefined,
  isRoot = false,
): unknown {
  const parts = last.children.size === 0 ? undefined : partsOf(place, value);
  if (parts === undefined || parts.size === 0) return value;
  const left = new Map<string, unknown>();
  for (const [element, part] of parts) {
    const [applied, kept] = [last.children.get(element), owned?.children.get(element)];
    // `metadata` always stays, because every apply includes the object's name.
    if (covers(applied, part) && !covers(kept, part) && !(isRoot && element === 'f:metadata')) continue;
    left.set(element, applied === undefined ? part.value : pruneAt(part.place, part.value, applied, kept));
  }
  // As in upstream, a list or map that loses all its contents becomes null.
  if (left.size === 0) return null;
  if (!isAssociative(place) || !Array.isArray(value)) return objectOf([...left]);
  return value.flatMap((item) => {
    const element = elementOf(place, item);
    if (!left.has(element)) return [];
    return [parts.get(element)?.place === place.items ? left.get(element) : item];
  });
}

/**
 * Whether a node of a field set claims the whole part. Owning anything inside a declared field counts as
 * owning that field.
 */
function covers(node: FieldSet | undefined, { isDeclared }: Part): boolean {
  return node !== undefined && (node.isMember || isDeclared);
}

function objectOf(entries: readonly (readonly [string, unknown])[]): unknown {
  return Object.fromEntries(entries.map(([element, value]) => [element.slice('f:'.length), value]));
}

/** Upstream declares no type for these fields of a CRD's schema, so it does not check the lists in them. */
const UNTYPED_SCHEMA_FIELDS = ['items', 'additionalItems', 'additionalProperties', 'dependencies'];

/**
 * Returns a message for each element of an associative list within `value` that has no keys, or the same keys
 * as another.
 */
export function keyProblems(place: Place, value: unknown, path = ''): string[] {
  if (isObject(value))
    return Object.entries(value).flatMap(([name, item]) => {
      if (place.ref === 'JSONSchemaProps' && UNTYPED_SCHEMA_FIELDS.includes(name)) return [];
      const at = definitionAt(place)?.fields.get(name) ?? restOf(place);
      return at === undefined ? [] : keyProblems(at, item, `${path}.${name}`);
    });
  if (!Array.isArray(value) || place.type !== 'array' || place.items === undefined) return [];
  const { items, listMapKeys } = place;
  const seen = new Set<string>();
  return value.flatMap((item: unknown, index) => {
    const element = isAssociative(place) ? elementOf(place, item) : `i:${index}`;
    if (element === 'k:{}')
      return [
        `${path}: element ${index}: associative list with keys has an element that omits all key fields ${JSON.stringify(listMapKeys)}`,
      ];
    if (seen.has(element)) return [`${path}: duplicate entries for key ${pathText([element])}`];
    seen.add(element);
    return keyProblems(items, item, path + pathText([element]));
  });
}

/**
 * Adapts a stored field set to the current schema: whoever owned a part of a value that has become atomic now
 * owns all of it.
 */
export function adaptToSchema(place: Place, set: FieldSet): FieldSet {
  if (set.children.size === 0) return set;
  if (!isGranular(place, null)) return { isMember: true, children: new Map() };
  const children = [...set.children].map(([element, child]): [string, FieldSet] => {
    const at = isAssociative(place)
      ? place.items
      : (declaredFields(place)?.get(element.slice(2))?.place ?? restOf(place));
    return [element, at === undefined ? child : adaptToSchema(at, child)];
  });
  return { isMember: set.isMember, children: new Map(children) };
}
