/** The two steps of server-side apply: merge the applied fields into the live object, and remove fields that are no longer applied. */
import type { FieldSet } from './field-set.ts';
import { isObject } from '../schema/index.ts';
import { elementOf, isAssociative, partsOf, type Place } from './shape.ts';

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

/** Returns a copy of the object without the paths in `gone`. A value is not removed if its path, or a path below it, is in `kept`. */
export function prune<T extends object>(
  definitionName: string,
  object: T,
  gone: FieldSet,
  kept: FieldSet,
): T {
  return (pruneAt({ type: 'object', ref: definitionName }, object, gone, kept) ?? {}) as T;
}

function pruneAt(place: Place, value: unknown, gone: FieldSet, kept: FieldSet | undefined): unknown {
  if (gone.isMember && kept === undefined) return undefined;
  const parts = partsOf(place, value);
  if (parts === undefined || gone.children.size === 0) return value;
  const entries: [string, unknown][] = [];
  for (const [element, part] of parts) {
    const below = gone.children.get(element);
    const left =
      below === undefined ? part.value : pruneAt(part.place, part.value, below, kept?.children.get(element));
    // As in upstream, a field that is declared in the schema is removed when it loses its last owner. This also removes any of its children
    // that never had an owner.
    const isAbandoned = below !== undefined && part.isDeclared && !hasOwner(kept, element);
    const isEmptied = isContainer(left) && Object.keys(left).length === 0;
    // Keep `metadata` even if it has lost its last owner, because an applied object always has a name.
    if (left !== undefined && !(isAbandoned && (element !== 'f:metadata' || isEmptied)))
      entries.push([element, left]);
  }
  return assemble(place, entries);
}

const isContainer = (value: unknown): value is object => isObject(value) || Array.isArray(value);

function hasOwner(kept: FieldSet | undefined, element: string): boolean {
  return kept?.children.has(element) === true;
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
