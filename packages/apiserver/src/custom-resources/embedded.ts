/**
 * Validates the type and metadata of objects embedded in a custom resource
 * (`x-kubernetes-embedded-resource`).
 */
import {
  dns1035LabelErrors,
  type FieldError,
  invalid,
  type ObjectMeta,
  pathSegmentErrors,
  required,
} from '@kubelab/api';
import { conform, isObject, validate } from '@kubelab/api/server';
import { errorMessage } from '@kubelab/component-base';
import {
  childPath,
  indexPath,
  isEmbedded,
  itemsOf,
  type Json,
  keyPath,
  propertyOf,
  type Schema,
  valuesOf,
} from './schema.ts';

export function* embeddedErrors(schema: Schema, value: unknown, path: string): Generator<FieldError> {
  if (Array.isArray(value)) {
    const items = itemsOf(schema);
    if (items === undefined) return;
    for (const [i, item] of value.entries()) yield* embeddedErrors(items, item, indexPath(path, i));
  } else if (isObject(value)) {
    if (isEmbedded(schema)) yield* objectErrors(value, path);
    const values = valuesOf(schema);
    for (const [name, item] of Object.entries(value)) {
      const property = propertyOf(schema, name);
      if (property !== undefined) yield* embeddedErrors(property, item, childPath(path, name));
      else if (values !== undefined) yield* embeddedErrors(values, item, keyPath(path, name));
    }
  }
}

/**
 * Validates an embedded object as upstream does. If a value has the wrong type, no other errors are reported.
 */
export function* objectErrors(value: Json, path: string): Generator<FieldError> {
  const typeFields = ['apiVersion', 'kind'] as const;
  for (const name of typeFields) {
    const text = value[name];
    if (text === undefined || typeof text === 'string') continue;
    yield invalid(childPath(path, name), text, 'must be a string');
    return;
  }
  const metadata = metadataOf(value, childPath(path, 'metadata'));
  if (metadata !== undefined && 'problem' in metadata) {
    yield metadata.problem;
    return;
  }
  for (const name of typeFields) {
    const [at, text] = [childPath(path, name), value[name]];
    if (typeof text !== 'string') yield required(at);
    else if (text === '') yield invalid(at, text, 'must not be empty');
    else if (name === 'apiVersion') {
      if (text.split('/').length > 2) yield invalid(at, text, `unexpected GroupVersion string: ${text}`);
    } else {
      const found = dns1035LabelErrors(text.toLowerCase());
      const head = 'may have mixed case, but should otherwise match: ';
      if (found.length > 0) yield invalid(at, text, `${head}${found.join(',')}`);
    }
  }
  if (metadata === undefined) return;
  // An embedded object needs no name, and may have any name that fits into a URL path.
  const { read } = metadata;
  const rules = { nameErrors: pathSegmentErrors, acceptsAnyFinalizer: true };
  const resource = { group: '', resource: '', namespaced: Boolean(read.namespace), rules };
  for (const error of validate(resource, { metadata: { ...read, name: read.name || 'unnamed' } }))
    yield { ...error, field: childPath(path, error.field) };
}

function metadataOf(
  { metadata }: Json,
  at: string,
): { readonly read: ObjectMeta } | { readonly problem: FieldError } | undefined {
  if (metadata === undefined) return undefined;
  if (!isObject(metadata)) {
    const detail = `json: cannot unmarshal ${typeof metadata} into Go value of type v1.ObjectMeta`;
    return { problem: invalid(at, metadata, detail) };
  }
  try {
    return { read: conform('ObjectMeta', metadata).object as unknown as ObjectMeta };
  } catch (error) {
    return { problem: invalid(at, metadata, errorMessage(error)) };
  }
}
