import { type Definition, definitionOf, type Field } from './table.ts';

/**
 * Derives the Go type names that upstream's decode errors contain. Named string types are missing, because
 * OpenAPI does not have them.
 */
const GO_SCALARS: Readonly<Record<string, string>> = {
  any: 'runtime.RawExtension',
  boolean: 'bool',
  bytes: '[]uint8',
  double: 'float64',
  'int-or-string': 'intstr.IntOrString',
  'micro-time': 'v1.MicroTime',
  quantity: 'resource.Quantity',
  time: 'v1.Time',
};

export function goTypeOf(field: Field): string {
  if (field.type === 'array')
    return `[]${field.items === undefined ? 'interface {}' : goTypeOf(field.items)}`;
  if (field.type === 'map')
    return `map[string]${field.items === undefined ? 'string' : goTypeOf(field.items)}`;
  if (field.type === 'object' && field.ref !== undefined) return qualified(definitionOf(field.ref));
  return GO_SCALARS[field.type] ?? field.type;
}

/** Returns a definition's Go struct name, such as `PodSpec` for `io.k8s.api.core.v1.PodSpec`. */
export function goStructOf(definition: Definition): string {
  return definition.id.slice(definition.id.lastIndexOf('.') + 1);
}

function qualified(definition: Definition): string {
  return definition.id.split('.').slice(-2).join('.');
}

/** Returns the type name that Go's JSON decoder uses for this value in error messages. */
export function jsonKindOf(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value === 'bigint') return 'number';
  return value === null ? 'null' : typeof value;
}
