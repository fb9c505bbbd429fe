/** How server-side apply treats a value: as atomic, as separate fields, or as an associative list. */
import { must, oncePer } from '@kubelab/component-base';
import { isAlwaysPresent } from './always-present.ts';
import { type Definition, definitionOf, type Field, isObject } from '../schema/index.ts';

export type Fields = Record<string, unknown>;

/** The schema type of a value within an object: either a field, or the root object, which only has a definition name. */
export type Place = Field | { readonly type: 'object'; readonly ref: string };

/** The separately owned parts of a value. Maps each path element to the part's value and type. */
export type Parts = Map<string, Part>;

export interface Part {
  readonly value: unknown;
  readonly place: Place;
  /** True for a declared field, false for a map's key or a list's element. */
  readonly isDeclared: boolean;
  /** Whether upstream always serializes this field. Managers can own the contents of such a field, but not the field itself. */
  readonly isAlwaysPresent: boolean;
}

/** Splits a value into the parts that can have different owners. Returns undefined if the value is atomic. */
export function partsOf(place: Place, value: unknown): Parts | undefined {
  if (place.type === 'object' && isObject(value)) return partsOfObject(place, value);
  if (place.type === 'map' && isObject(value)) return partsOfMap(place, value);
  if (place.type === 'array' && Array.isArray(value)) return partsOfList(place, value);
  return undefined;
}

function partsOfObject(place: Place, value: Fields): Parts | undefined {
  const declared = declaredFields(place);
  if (declared === undefined) return undefined;
  const rest = restOf(place);
  const parts: Parts = new Map();
  for (const [name, item] of Object.entries(value)) {
    const field = declared.get(name);
    if (field !== undefined) parts.set(field.element, { ...field.part, value: item });
    else if (rest !== undefined)
      parts.set(`f:${name}`, { value: item, place: rest, isDeclared: false, isAlwaysPresent: false });
  }
  return parts;
}

/** Returns the schema type of additional fields, which the schema allows without declaring them. */
export function restOf(place: Place): Field | undefined {
  return definitionAt(place)?.rest;
}

export interface DeclaredField {
  /** The path element, such as `f:name`. */
  readonly element: string;
  readonly part: Omit<Part, 'value'>;
}

/** Returns an object's declared fields by name, in FieldsV1 order, or undefined if the object is atomic. */
export function declaredFields(place: Place): ReadonlyMap<string, DeclaredField> | undefined {
  const definition = definitionAt(place);
  return definition === undefined || isAtomic(place, definition) ? undefined : declaredBy(definition);
}

const declaredBy = oncePer((definition: Definition): ReadonlyMap<string, DeclaredField> => {
  const declared = new Map<string, DeclaredField>();
  for (const name of [...definition.fields.keys()].sort()) {
    const place = must(definition.fields.get(name));
    const part = { place, isDeclared: true, isAlwaysPresent: isAlwaysPresent(definition, name) };
    declared.set(name, { element: `f:${name}`, part });
  }
  return declared;
});

function partsOfMap(place: Place, value: Fields): Parts | undefined {
  if (!('items' in place) || place.items === undefined || isAtomic(place, undefined)) return undefined;
  const { items } = place;
  return new Map(
    Object.entries(value).map(([key, item]) => [
      `f:${key}`,
      { value: item, place: items, isDeclared: false, isAlwaysPresent: false },
    ]),
  );
}

function partsOfList(place: Place, value: readonly unknown[]): Parts | undefined {
  if (!('items' in place) || place.items === undefined || !isAssociative(place)) return undefined;
  const { items } = place;
  const parts: Parts = new Map();
  for (const item of value) {
    const element = elementOf(place, item);
    // If two elements have the same keys, use the first, as strategic merge patch does.
    if (!parts.has(element))
      parts.set(element, { value: item, place: items, isDeclared: false, isAlwaysPresent: false });
  }
  return parts;
}

/** True for sets and for lists with merge keys. All other lists are atomic. */
export function isAssociative(place: Place): place is Field {
  return 'listType' in place && (place.listType === 'map' || place.listType === 'set');
}

/** Default values for the merge keys of list items, as in upstream's schema. */
const KEY_DEFAULTS: Readonly<Record<string, unknown>> = { protocol: 'TCP' };

/** Returns the path element of a list item: `k:{"name":"web"}` with the keys in alphabetical order, or `v:"x"` if the list is a set. */
export function elementOf(place: Field, item: unknown): string {
  if (place.listType === 'set' || !isObject(item)) return `v:${JSON.stringify(item)}`;
  const [first = '', ...others] = place.listMapKeys;
  if (others.length === 0 && typeof item[first] === 'string')
    return `k:{${JSON.stringify(first)}:${JSON.stringify(item[first])}}`;
  const keys = [...place.listMapKeys]
    .sort()
    .map((key) => [key, item[key] ?? (place.keyDefaults ?? KEY_DEFAULTS)[key]]);
  return `k:${JSON.stringify(Object.fromEntries(keys))}`;
}

/** Returns the paths of the lists, maps and structs that an apply would replace as a whole. As in upstream, map values are not searched. */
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

function definitionAt(place: Place): Definition | undefined {
  return place.ref === undefined ? undefined : definitionOf(place.ref);
}

function isAtomic(place: Place, definition: Definition | undefined): boolean {
  return definition?.mapType === 'atomic' || ('mapType' in place && place.mapType === 'atomic');
}
