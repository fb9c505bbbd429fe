/**
 * Upstream works on Go structs, and kubelab on JSON. The two differ in their zero values: a struct has some
 * fields even when nobody set them, such as a container's `resources: {}`, and lacks others that are set to
 * an empty value.
 */
import { must } from '@kubelab/component-base';
import { isOmitted } from './conform.ts';
import { definitionOf, type Field, type Place } from './table.ts';
import { copyJson, isObject, isSameJson } from './values.ts';

/** Whether Go serializes the value. Otherwise it writes the field's zero value, or omits the field. */
export function isSet(field: Field, value: unknown): boolean {
  return value !== undefined && value !== null && !isOmitted(field, value);
}

/**
 * Returns the value with exactly the fields that Go would serialize. A custom resource stays as it is,
 * because it is JSON upstream too.
 */
export function asSerialized(place: Place, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const items = 'items' in place ? place.items : undefined;
  if (items !== undefined) {
    if (items.type !== 'object') return value;
    if (Array.isArray(value)) return value.map((item) => asSerialized(items, item));
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, asSerialized(items, item)]));
  }
  const definition = place.ref === undefined ? undefined : definitionOf(place.ref);
  if (definition?.zeros === undefined || !isObject(value)) return value;
  const copy: Record<string, unknown> = {};
  for (const name in value) {
    const [field, item] = [definition.fields.get(name), value[name]];
    if (field !== undefined && isSet(field, item)) copy[name] = asSerialized(field, item);
  }
  for (const [name, zero] of definition.zeros)
    copy[name] ??= zero === null ? null : asSerialized(must(definition.fields.get(name)), zero);
  return copy;
}

/** Whether Go serializes `value` in the same way as the zero value of its field. */
export function isZero(place: Place, value: unknown, zero: unknown): boolean {
  return isSameJson(asSerialized(place, value), asSerialized(place, zero));
}

/**
 * Changes an updated object in place to represent zero values as the stored one does. A Go client that reads
 * and writes back an object adds fields such as `resources: {}`. That must not count as a change, which would
 * increment the generation or start a rollout.
 */
export function keepStoredZeros(definitionName: string, object: unknown, stored: unknown): void {
  const { fields, zeros } = definitionOf(definitionName);
  if (zeros === undefined || !isObject(object) || !isObject(stored)) return;
  for (const [name, zero] of zeros) {
    const [field, now, before] = [fields.get(name), object[name], stored[name]];
    if (field === undefined || (now === undefined) === (before === undefined)) continue;
    if (!isZero(field, now ?? before, zero)) continue;
    if (before === undefined) delete object[name];
    else object[name] = copyJson(before);
  }
  for (const name of Object.keys(object)) {
    const now = object[name];
    const before = stored[name];
    const field = typeof now === 'object' && typeof before === 'object' ? fields.get(name) : undefined;
    if (field === undefined || isSameJson(now, before)) continue;
    if (field.type === 'object' && field.ref !== undefined) keepStoredZeros(field.ref, now, before);
    else if (field.items?.ref !== undefined && Array.isArray(now) && Array.isArray(before))
      for (const [index, item] of now.entries()) keepStoredZeros(field.items.ref, item, before[index]);
  }
}
