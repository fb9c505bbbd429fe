/** Finds the fields that an object sets, and those that differ between two objects. */
import { isObject, isSameJson, isSet, isZero, type Place } from '../schema/index.ts';
import { childOf, dropEmpty, emptySet, type FieldSet, inOrder } from './field-set.ts';
import { declaredFields, definitionAt, isGranular, type Part, partsOf } from './shape.ts';

/** Fields that identify an object or belong to the server have no manager. */
const UNOWNED = new Set(['f:apiVersion', 'f:kind']);
const UNOWNED_METADATA = new Set(
  [
    'creationTimestamp',
    'deletionGracePeriodSeconds',
    'deletionTimestamp',
    'generation',
    'managedFields',
    'name',
    'namespace',
    'resourceVersion',
    'selfLink',
    'uid',
  ].map((name) => `f:${name}`),
);

/**
 * Returns the set of fields that an applied configuration specifies, excluding fields that never have a
 * manager.
 */
export function fieldsOf(definitionName: string, object: object): FieldSet {
  const set = emptySet();
  addFields({ type: 'object', ref: definitionName }, object, set);
  return withoutUnowned(set);
}

function addFields(place: Place, value: unknown, set: FieldSet): void {
  const parts = partsOf(place, value);
  // An empty associative list adds nothing to the field set.
  if (parts === undefined || (parts.size === 0 && !Array.isArray(value))) set.isMember = true;
  for (const [element, part] of parts ?? []) {
    const child = childOf(set, element);
    addFields(part.place, part.value, child);
    // A map entry or list element is itself in the set. A declared field only contributes its contents.
    if (!part.isDeclared) child.isMember = true;
  }
}

export interface Comparison {
  /** Fields of the new object that are missing or different in the old one. */
  readonly changed: FieldSet;
  /** Fields that only the old object has. */
  readonly removed: FieldSet;
}

/**
 * Returns the fields that were changed or removed between two objects. A zero value differs from a missing
 * field.
 */
export function compare(definitionName: string, before: unknown, after: unknown): Comparison {
  const found = { changed: emptySet(), removed: emptySet() };
  compareAt({ type: 'object', ref: definitionName }, before, after, found);
  return { changed: withoutUnowned(found.changed), removed: withoutUnowned(found.removed) };
}

const NO_PARTS: ReadonlyMap<string, Part> = new Map();

function compareAt(place: Place, before: unknown, after: unknown, found: Comparison): void {
  const old = partsOf(place, before) ?? NO_PARTS;
  const now = partsOf(place, after) ?? NO_PARTS;
  // A null counts as an empty list or map, unless both values are empty.
  const isLeaf = old.size + now.size === 0 || !isGranular(place, before) || !isGranular(place, after);
  if (isLeaf) found.changed.isMember = true;
  for (const [element, part] of now) {
    const was = old.get(element);
    // The schema types differ if the element has duplicates in only one of the lists.
    if (was?.place !== part.place) addWhole(part, childOf(found.changed, element));
    else if (!isSameJson(was.value, part.value)) {
      const below = { changed: childOf(found.changed, element), removed: childOf(found.removed, element) };
      compareAt(part.place, was.value, part.value, below);
    }
  }
  for (const [element, part] of old)
    if (now.get(element)?.place !== part.place) addWhole(part, childOf(found.removed, element));
}

/** Adds the paths of an added or removed value and all its children to `set`. */
function addWhole({ place, value }: Part, set: FieldSet): void {
  set.isMember = true;
  for (const [element, part] of partsOf(place, value) ?? []) addWhole(part, childOf(set, element));
}

type FieldsV1 = Record<string, unknown>;

/**
 * Returns the fields in which a new object differs from an empty one. This equals the result of `compare`,
 * but builds the FieldsV1 format directly, which is faster. It runs on every create. The creator does not own
 * top-level fields for which `isLeftOut` returns true.
 */
export function fieldsV1OfObject(
  definitionName: string,
  object: object,
  isLeftOut: (element: string) => boolean,
): FieldsV1 {
  const json = fieldsV1Of({ type: 'object', ref: definitionName }, object, true) ?? {};
  for (const element of Object.keys(json))
    if (UNOWNED.has(element) || isLeftOut(element)) delete json[element];
  const metadata = json['f:metadata'] as FieldsV1 | undefined;
  if (metadata === undefined) return json;
  delete metadata['.'];
  for (const element of UNOWNED_METADATA) delete metadata[element];
  if (Object.keys(metadata).length === 0) delete json['f:metadata'];
  return json;
}

/**
 * Converts a value's field set to FieldsV1. Returns undefined for an atomic value. `isPresent` means that the
 * field also exists in an empty object. A field manager then owns only the field's contents, not the field
 * itself.
 */
function fieldsV1Of(place: Place, value: unknown, isPresent: boolean): FieldsV1 | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const json: FieldsV1 = isPresent ? {} : { '.': {} };
  const declared = definitionAt(place)?.zeros === undefined ? undefined : declaredFields(place);
  if (declared === undefined || !isObject(value)) {
    const parts = partsOf(place, value);
    if (parts === undefined || parts.size === 0) return parts && {};
    for (const element of inOrder(parts.keys())) {
      const part = parts.get(element);
      if (part !== undefined) json[element] = fieldsV1Of(part.place, part.value, false) ?? {};
    }
    return json;
  }
  let isEmpty = true;
  for (const [name, { element, place: field, zero }] of declared) {
    const given = value[name];
    const item = given !== undefined && isSet(field, given) ? given : isPresent ? undefined : zero;
    if (item === undefined) continue;
    const isInEmpty = isPresent && zero !== undefined;
    const fields = fieldsV1Of(field, item, isInEmpty);
    if (isInEmpty && (fields === undefined ? isZero(field, item, zero) : Object.keys(fields).length === 0))
      continue;
    json[element] = fields ?? {};
    isEmpty = false;
  }
  return isEmpty ? {} : json;
}

function withoutUnowned(set: FieldSet): FieldSet {
  set.isMember = false;
  for (const element of UNOWNED) set.children.delete(element);
  const metadata = set.children.get('f:metadata');
  if (metadata !== undefined) metadata.isMember = false;
  for (const element of UNOWNED_METADATA) metadata?.children.delete(element);
  return dropEmpty(set);
}
