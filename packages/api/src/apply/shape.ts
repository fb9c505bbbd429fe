/** How server-side apply treats a value: as atomic, as separate fields, or as an associative list. */
import { must, oncePer } from '@kubelab/component-base';
import { ownValue } from '../helpers/own-value.ts';
import { type Definition, definitionOf, type Field, isObject, type Place } from '../schema/index.ts';

export type Fields = Record<string, unknown>;

/** The separately owned parts of a value. Maps each path element to the part's value and type. */
export type Parts = Map<string, Part>;

export interface Part {
  readonly value: unknown;
  readonly place: Place;
  /** True for a declared field, false for a map's key or a list's element. */
  readonly isDeclared: boolean;
}

/** The schema type of a value that is owned as a whole. */
export const ATOMIC: Field = {
  type: 'json',
  ref: undefined,
  items: undefined,
  zeroIsValue: true,
  listType: undefined,
  listMapKeys: [],
  mapType: undefined,
  mergeKey: undefined,
  patchStrategies: [],
};

/** The place of a group of list elements with the same keys. It is told from other places by identity. */
const DUPLICATES: Field = { ...ATOMIC };

/** Splits a value into the parts that can have different owners. Returns undefined if the value is atomic. */
export function partsOf(place: Place, value: unknown): Parts | undefined {
  if (value === null || !isGranular(place, value)) return undefined;
  if (Array.isArray(value)) return isAssociative(place) ? partsOfList(place, value) : undefined;
  const declared = declaredFields(place);
  const parts: Parts = new Map();
  for (const [name, item] of Object.entries(value as Fields)) {
    const field = declared?.get(name);
    const at = field?.place ?? restOf(place);
    if (at !== undefined && item !== undefined)
      parts.set(field?.element ?? `f:${name}`, { value: item, place: at, isDeclared: field !== undefined });
  }
  return parts;
}

/** Whether the value's parts can have different owners. This is also true if such a value is null. */
export function isGranular(place: Place, value: unknown): boolean {
  if (typeof value !== 'object') return false;
  if (place.type === 'array') return isAssociative(place) && !isObject(value);
  const hasFields = place.type === 'object' || place.type === 'map';
  return hasFields && !Array.isArray(value) && !isAtomic(place, definitionAt(place));
}

/**
 * Returns the schema type of a map's values, or of the fields that an object's schema allows without
 * declaring them.
 */
export function restOf(place: Place): Field | undefined {
  return place.type === 'map' ? place.items : definitionAt(place)?.rest;
}

export interface DeclaredField {
  /** The path element, such as `f:name`. */
  readonly element: string;
  readonly place: Field;
  /** The value that Go serializes if the field is not set. */
  readonly zero: unknown;
}

/** Returns an object's declared fields by name, in FieldsV1 order, or undefined if the object is atomic. */
export function declaredFields(place: Place): ReadonlyMap<string, DeclaredField> | undefined {
  const definition = definitionAt(place);
  return definition === undefined || isAtomic(place, definition) ? undefined : declaredBy(definition);
}

const declaredBy = oncePer(({ fields, zeros }: Definition): ReadonlyMap<string, DeclaredField> => {
  const declared = new Map<string, DeclaredField>();
  for (const name of [...fields.keys()].sort())
    declared.set(name, { element: `f:${name}`, place: must(fields.get(name)), zero: zeros?.get(name) });
  return declared;
});

function partsOfList(place: Field, value: readonly unknown[]): Parts {
  const parts: Parts = new Map();
  for (const item of value) {
    const element = elementOf(place, item);
    const earlier = parts.get(element);
    // Elements with the same keys are owned together, as one atomic value.
    if (earlier === undefined)
      parts.set(element, { value: item, place: must(place.items), isDeclared: false });
    else if (earlier.place === DUPLICATES) (earlier.value as unknown[]).push(item);
    else parts.set(element, { value: [earlier.value, item], place: DUPLICATES, isDeclared: false });
  }
  return parts;
}

/** True for sets and for lists with merge keys. All other lists are atomic. */
export function isAssociative(place: Place): place is Field {
  return 'listType' in place && (place.listType === 'map' || place.listType === 'set');
}

/**
 * Returns the path element of a list item: `k:{"name":"web"}` with the keys in alphabetical order, or `v:"x"`
 * if the list is a set.
 */
export function elementOf(place: Field, item: unknown): string {
  if (place.listType === 'set' || !isObject(item)) return `v:${JSON.stringify(item)}`;
  const [first = '', ...others] = place.listMapKeys;
  if (others.length === 0 && typeof item[first] === 'string')
    return `k:{${JSON.stringify(first)}:${JSON.stringify(item[first])}}`;
  const definition = place.items && definitionAt(place.items);
  const defaults = place.keyDefaults ?? definition?.defaults ?? {};
  const keys = place.listMapKeys
    .toSorted()
    .map((key) => [key, item[key] ?? ownValue(defaults, key) ?? definition?.zeros?.get(key) ?? undefined]);
  return `k:${JSON.stringify(Object.fromEntries(keys))}`;
}

/**
 * Returns the paths of the lists, maps and structs that an apply would replace as a whole. As in upstream,
 * map values are not searched.
 */
export function atomicPaths(place: Place, value: unknown, path = ''): string[] {
  if (Array.isArray(value)) {
    const items = 'items' in place ? place.items : undefined;
    const inner =
      items === undefined ? [] : value.flatMap((item, i) => atomicPaths(items, item, `${path}[${i}]`));
    return isAssociative(place) ? inner : [path, ...inner];
  }
  if (!isObject(value)) return [];
  const definition = definitionAt(place);
  const inner = Object.entries(value).flatMap(([name, item]) => {
    const field = definition?.fields.get(name);
    return field === undefined ? [] : atomicPaths(field, item, `${path}.${name}`);
  });
  return isAtomic(place, definition) ? [path, ...inner] : inner;
}

export function definitionAt(place: Place): Definition | undefined {
  return place.ref === undefined ? undefined : definitionOf(place.ref);
}

/** The field's own map type takes precedence over that of its definition. */
function isAtomic(place: Place, definition: Definition | undefined): boolean {
  return (('mapType' in place ? place.mapType : undefined) ?? definition?.mapType) === 'atomic';
}
