/** The two steps of server-side apply: merge the applied fields into the live object, and remove fields that are no longer applied. */
import type { FieldSet } from './field-set.ts';
import { elementOf, isAssociative, type Part, partsOf, type Place } from './shape.ts';

/**
 * Merges the applied object into the live object and returns a new object. Applied values replace live values, and associative lists are
 * merged element by element.
 */
export function mergeApplied<T extends object>(definitionName: string, live: object, applied: T): T {
  return mergeAt({ type: 'object', ref: definitionName }, live, applied) as T;
}

function mergeAt(place: Place, live: unknown, applied: unknown): unknown {
  const parts = partsOf(place, applied);
  const old = partsOf(place, live);
  if (parts === undefined || old === undefined) return structuredClone(applied);
  const merged = new Map([...old].map(([element, part]) => [element, part.value]));
  for (const [element, part] of parts)
    merged.set(element, mergeAt(part.place, old.get(element)?.value, part.value));
  return assemble(place, inAppliedOrder(place, merged, [...old.keys()], [...parts.keys()]));
}

/**
 * Returns the merged entries in their final order. Object fields keep their order. As in upstream, the order of list elements depends on
 * both the live and the applied list.
 */
function inAppliedOrder(
  place: Place,
  merged: ReadonlyMap<string, unknown>,
  live: readonly string[],
  applied: readonly string[],
): [string, unknown][] {
  if (!isAssociative(place)) return [...merged];
  return mergedOrder(live, applied).map((element) => [element, merged.get(element)]);
}

/**
 * Merges the order of two lists. Applied elements keep their applied order, and elements that are only in the live list stay after their
 * previous neighbours.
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
 * Returns a copy of the object without the values that the manager applied last time (`last`) and that nobody owns now (`owned`).
 *
 * A list element or map entry is removed with everything in it, including the fields that other managers added (API-4).
 */
export function prune<T extends object>(
  definitionName: string,
  object: T,
  last: FieldSet,
  owned: FieldSet,
): T {
  return (pruneAt({ type: 'object', ref: definitionName }, object, last, owned) ?? {}) as T;
}

function pruneAt(place: Place, value: unknown, last: FieldSet, owned: FieldSet | undefined): unknown {
  const parts = last.children.size === 0 ? undefined : partsOf(place, value);
  if (parts === undefined || parts.size === 0) return value;
  const entries: [string, unknown][] = [];
  for (const [element, part] of parts) {
    const [applied, kept] = [last.children.get(element), owned?.children.get(element)];
    // `metadata` always stays, because every apply includes the object's name.
    if (covers(applied, part) && !covers(kept, part) && part.place.ref !== 'ObjectMeta') continue;
    const left = applied === undefined ? part.value : pruneAt(part.place, part.value, applied, kept);
    if (left !== undefined) entries.push([element, left]);
  }
  return entries.length === 0 ? undefined : assemble(place, entries);
}

/** Whether a node of a field set claims the whole part. Owning anything inside a declared field counts as owning that field. */
function covers(node: FieldSet | undefined, { isDeclared }: Part): boolean {
  return node !== undefined && (node.isMember || isDeclared);
}

/** The reverse of `partsOf`: makes a list or an object from its parts. */
function assemble(place: Place, entries: readonly (readonly [string, unknown])[]): unknown {
  if (place.type === 'array') return entries.map(([, value]) => value);
  return Object.fromEntries(entries.map(([element, value]) => [element.slice('f:'.length), value]));
}

/** Returns the path of the first duplicate element in any associative list within `value`, or undefined if there is none. */
export function duplicateElement(place: Place, value: unknown): readonly string[] | undefined {
  if (isAssociative(place) && Array.isArray(value)) {
    const seen = new Set<string>();
    for (const item of value) {
      const element = elementOf(place, item);
      if (seen.has(element)) return [element];
      seen.add(element);
    }
  }
  for (const [element, part] of partsOf(place, value) ?? []) {
    const found = duplicateElement(part.place, part.value);
    if (found !== undefined) return [element, ...found];
  }
  return undefined;
}
