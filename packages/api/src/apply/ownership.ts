/** Finds the fields that an object sets, and those that differ between two objects. */
import { semanticEqual } from '../helpers/index.ts';
import { isObject } from '../schema/index.ts';
import { childOf, dropEmpty, emptySet, type FieldSet, inOrder } from './field-set.ts';
import { declaredFields, type Part, partsOf, type Place, restOf } from './shape.ts';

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

/** Returns the set of fields that an object specifies, excluding fields that never have a manager. */
export function fieldsOf(definitionName: string, object: object): FieldSet {
  const set = emptySet();
  addFields({ type: 'object', ref: definitionName }, object, set);
  set.isMember = false;
  return withoutUnowned(set);
}

function addFields(place: Place, value: unknown, set: FieldSet): void {
  const parts = partsOf(place, value);
  if (parts === undefined || parts.size === 0) {
    // An empty associative list adds nothing to the field set.
    set.isMember = parts === undefined || !Array.isArray(value);
    return;
  }
  for (const [element, part] of parts) addPart(element, part, set);
}

export interface Comparison {
  /** Fields of the new object that are missing or different in the old one. */
  readonly changed: FieldSet;
  /** Fields that only the old object has. */
  readonly removed: FieldSet;
}

/**
 * Returns the fields that were changed or removed between two objects. Only visits subtrees that differ, because most updates change few
 * fields.
 */
export function compare(definitionName: string, before: object, after: object): Comparison {
  const found = { changed: emptySet(), removed: emptySet() };
  compareAt({ type: 'object', ref: definitionName }, before, after, found);
  found.changed.isMember = false;
  found.removed.isMember = false;
  return { changed: withoutUnowned(found.changed), removed: withoutUnowned(found.removed) };
}

function compareAt(place: Place, before: unknown, after: unknown, found: Comparison): void {
  const old = partsOf(place, before);
  const now = partsOf(place, after);
  if (old === undefined || now === undefined) {
    addWhole(place, after, found.changed, true);
    // The old or the new value is atomic, so the whole field counts as changed. If the old value had separately owned parts, mark those as
    // removed.
    if (old !== undefined) addWhole(place, before, found.removed, true);
    return;
  }
  for (const [element, part] of now) {
    const was = old.get(element);
    if (was === undefined)
      addWhole(part.place, part.value, childOf(found.changed, element), part.isAlwaysPresent);
    else if (!semanticEqual(was.value, part.value)) {
      const below = { changed: childOf(found.changed, element), removed: childOf(found.removed, element) };
      compareAt(part.place, was.value, part.value, below);
    }
  }
  for (const [element, part] of old) {
    if (!now.has(element))
      addWhole(part.place, part.value, childOf(found.removed, element), part.isAlwaysPresent);
  }
}

/**
 * Adds the paths of an added or removed value and all its children to `set`. `isPresent` means that the field exists in both compared
 * objects. In that case, the field's own path is only added if the value is atomic.
 */
function addWhole(place: Place, value: unknown, set: FieldSet, isPresent: boolean): void {
  const parts = partsOf(place, value);
  if (parts === undefined || !isPresent) set.isMember = true;
  for (const [element, part] of parts ?? [])
    addWhole(part.place, part.value, childOf(set, element), isPresent && part.isAlwaysPresent);
}

/**
 * Adds the paths below `part` to `set`. The path of `part` itself is added only if `part` is a map entry or a list element, not if it is a
 * field that the schema declares.
 */
function addPart(element: string, part: Part, set: FieldSet): void {
  const child = childOf(set, element);
  addFields(part.place, part.value, child);
  if (!part.isDeclared) child.isMember = true;
}

/**
 * Like `fieldsOf`, but builds the FieldsV1 format directly, which is faster. It runs on every create. The creator does not own top-level
 * fields for which `isLeftOut` returns true.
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
  for (const element of UNOWNED_METADATA) delete metadata[element];
  if (Object.keys(metadata).length === 0) delete json['f:metadata'];
  return json;
}

type FieldsV1 = Record<string, unknown>;

/**
 * Converts a value's field set to FieldsV1. Returns undefined for an atomic value. `isPresent` means that the field exists in every object.
 * A field manager then owns only the field's contents, not the field itself.
 */
function fieldsV1Of(place: Place, value: unknown, isPresent: boolean): FieldsV1 | undefined {
  const json: FieldsV1 = isPresent ? {} : { '.': {} };
  if (place.type === 'object' && isObject(value) && restOf(place) === undefined) {
    const declared = declaredFields(place);
    if (declared === undefined) return undefined;
    let isEmpty = true;
    for (const [name, { element, part }] of declared) {
      const item = value[name];
      if (item === undefined || !Object.hasOwn(value, name)) continue;
      isEmpty = false;
      addFieldsV1(json, element, part.place, item, isPresent && part.isAlwaysPresent);
    }
    return isEmpty ? {} : json;
  }
  const parts = partsOf(place, value);
  if (parts === undefined || parts.size === 0) return parts && {};
  for (const element of inOrder(parts.keys())) {
    const part = parts.get(element);
    if (part !== undefined)
      addFieldsV1(json, element, part.place, part.value, isPresent && part.isAlwaysPresent);
  }
  return json;
}

function addFieldsV1(
  json: FieldsV1,
  element: string,
  place: Place,
  value: unknown,
  isPresent: boolean,
): void {
  const fields = fieldsV1Of(place, value, isPresent);
  if (fields === undefined) json[element] = {};
  else if (!isPresent || Object.keys(fields).length > 0) json[element] = fields;
}

function withoutUnowned(set: FieldSet): FieldSet {
  for (const element of UNOWNED) set.children.delete(element);
  const metadata = set.children.get('f:metadata');
  for (const element of UNOWNED_METADATA) metadata?.children.delete(element);
  if (metadata !== undefined && metadata.children.size === 0) set.children.delete('f:metadata');
  return dropEmpty(set);
}
