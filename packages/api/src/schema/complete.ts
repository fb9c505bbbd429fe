/**
 * Gives an empty value to each missing field that the TypeScript types require, like the zero values of a Go
 * struct. Code that reads objects then need not check for them. Whether an empty value is allowed is decided
 * by validation (`spec.containers: Required value`).
 *
 * Invariant
 *   API-5  a decoded object has its metadata, its spec, and every required field that is not a pointer
 *          upstream
 */
import { oncePer } from '@kubelab/component-base';
import { type Definition, definitionOf, type Field } from './table.ts';
import { isObject } from './values.ts';

/** Recursively fills in missing required fields, modifying the object in place. */
export function complete(definitionName: string, object: Record<string, unknown>): void {
  const definition = definitionOf(definitionName);
  // Custom resources are skipped: they only have the fields that the client set and the defaults of their
  // schema.
  if (definition.conform !== undefined) return;
  for (const [name, field] of requiredOf(definition))
    if (object[name] === undefined) fill(object, name, field);
  for (const name of Object.keys(object)) {
    const value = object[name];
    const field = typeof value === 'object' ? definition.fields.get(name) : undefined;
    if (field !== undefined) completeValue(field, value);
  }
}

function completeValue(field: Field, value: unknown): void {
  if (field.type === 'object' && field.ref !== undefined && isObject(value)) complete(field.ref, value);
  const { items } = field;
  if (items === undefined || typeof value !== 'object' || value === null) return;
  for (const item of Object.values(value)) completeValue(items, item);
}

const requiredOf = oncePer((definition: Definition): ReadonlyMap<string, Field> => {
  const { fields, gvk } = definition;
  const names = [...definition.required];
  if (fields.get('metadata')?.ref === 'ObjectMeta')
    names.push('spec', ...(gvk === undefined ? [] : ['metadata']));
  const required = new Map<string, Field>();
  for (const name of names) {
    const field = fields.get(name);
    // A struct without a zero value is a pointer upstream, so a missing value differs from an empty one.
    if (field !== undefined && (field.type !== 'object' || isObject(definition.zeros?.get(name))))
      required.set(name, field);
  }
  return required;
});

function fill(object: Record<string, unknown>, name: string, field: Field): void {
  const empty = emptyOf(field);
  if (empty !== undefined) object[name] = empty;
}

function emptyOf(field: Field): unknown {
  switch (field.type) {
    case 'object':
    case 'map':
      return {};
    case 'array':
      return [];
    case 'string':
      return field.zeroIsValue ? undefined : '';
    case 'boolean':
      return field.zeroIsValue ? undefined : false;
    case 'quantity':
      return field.zeroIsValue ? undefined : '0';
    case 'int32':
    case 'int64':
      return field.zeroIsValue ? undefined : 0;
    default:
      return undefined;
  }
}
