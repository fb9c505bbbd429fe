/** The OpenAPI schema of a custom resource, interpreted like upstream's structural schemas. */
import { type CustomResourceDefinitionVersion, type JSONSchemaProps, ownValue } from '@kubelab/api';
import { isObject } from '@kubelab/api/server';

export type Schema = JSONSchemaProps;
export type Json = Record<string, unknown>;

export function schemaOf(version: CustomResourceDefinitionVersion): Schema {
  return version.schema?.openAPIV3Schema ?? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
}

export function itemsOf({ items }: Schema): Schema | undefined {
  return isObject(items) ? items : undefined;
}

/** Returns the schema of a map's values. */
export function valuesOf({ additionalProperties }: Schema): Schema | undefined {
  return isObject(additionalProperties) ? additionalProperties : undefined;
}

export function propertyOf(schema: Schema, name: string): Schema | undefined {
  return ownValue(schema.properties, name);
}

export const preservesUnknown = (schema: Schema): boolean =>
  schema['x-kubernetes-preserve-unknown-fields'] === true;
export const isEmbedded = (schema: Schema): boolean => schema['x-kubernetes-embedded-resource'] === true;
export const isIntOrString = (schema: Schema): boolean => schema['x-kubernetes-int-or-string'] === true;

/**
 * Appends a field name to a path. Paths look like `spec.containers[0].image`, or `spec.labels[app]` for a map
 * key.
 */
export function childPath(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`;
}
export const indexPath = (path: string, index: number): string => `${path}[${index}]`;
export const keyPath = (path: string, key: string): string => `${path}[${key}]`;
/** Formats a path for error messages. As in upstream, the root path is shown as `<nil>`. */
export const shownPath = (path: string): string => (path === '' ? '<nil>' : path);
